using System.Text.Json;
using Harper.Core.Components;
using Harper.Core.Operations;
using Harper.Host.Components.Packages;
using Harper.Host.Configuration;
using Microsoft.Extensions.FileSystemGlobbing;

namespace Harper.Host.Components.Parts;

/// <summary>A file that a part names.</summary>
/// <param name="Path">Relative to the component.</param>
/// <param name="Stem">The path without the folders with which its pattern begins.</param>
internal readonly record struct PartFile(string Path, string Stem);

/// <summary>The <c>config.yaml</c> of a component: which parts it has, and which files belong to each.</summary>
internal sealed class ComponentManifest
{
    public const string FileName = "config.yaml";
    public const string Schemas = "graphqlSchema", Roles = "roles", Static = "static", Data = "dataLoader", Variables = "loadEnv", JavaScript = "jsResource", DotNet = "dotnetResource";

    private const int MaxPatterns = 256;
    private const string Usual = """{"roles": {"files": "roles.yaml"}, "jsResource": {"files": "resources.js"}, "static": {"files": "web/**"}}""";

    private static readonly Dictionary<string, string[]> KnownOptions = new()
    {
        [Schemas] = [], [Roles] = [], [Data] = [], [JavaScript] = [], [DotNet] = [], [Variables] = ["override"],
        [Static] = ["urlPath", "path", "root", "index", "extensions", "fallthrough", "notFound"],
    };

    /// <summary>The names by which a reader expects files to be found, each with its part. One with a slash is a folder.</summary>
    private static readonly (string Name, string Part)[] WellKnown =
    [
        ("roles.yaml", Roles), ("roles.yml", Roles), ("resources.js", JavaScript), ("resources.ts", JavaScript), ("web/", Static), (".env", Variables),
    ];

    private readonly JsonElement _parts;
    private readonly Dictionary<string, PartFile[]> _files = [];

    /// <exception cref="OperationError">400: the file cannot be understood.</exception>
    public ComponentManifest(string folder)
    {
        Folder = folder;
        var isWritten = File.Exists(Path.Combine(folder, FileName));
        var code = File.Exists(Path.Combine(folder, "resources.js")) ? "resources.js" : "resources.ts";
        _parts = isWritten ? ComponentDocument.Read(folder, FileName) : JsonElement.Parse(Usual.Replace("resources.js", code, StringComparison.Ordinal));
        if (!isWritten && Directory.Exists(Path.Combine(folder, "routes"))) Warnings.Add("routes: routes of Fastify are not served by this node");
        if (ServesGraphQl && !ServesRest)
            Warnings.Add($"{FileName}: 'graphql' serves what REST serves, so 'rest: false' hides the component's tables from it too");
        foreach (var part in _parts.Members(FileName))
        {
            if (part.Name is "rest" or "REST" or "graphql" || part.Value.ValueKind is JsonValueKind.False or JsonValueKind.Null) continue;
            if (!KnownOptions.TryGetValue(part.Name, out var known))
            {
                var hint = NearestName.Find(part.Name, KnownOptions.Keys) is { } near ? $"; did you mean {near}?" : "";
                Warnings.Add($"{FileName}: '{part.Name}' is not served by this node{hint}");
                continue;
            }
            if ((_files[part.Name] = Match(part)).Length == 0 && isWritten) Warnings.Add($"{FileName}: '{part.Name}.files' matches no file");
            foreach (var option in part.Value.EnumerateObject().Where(option => option.Name != "files" && !known.Contains(option.Name)))
                Warnings.Add($"{FileName}: '{part.Name}.{option.Name}' is not served by this node");
        }
        Warnings.AddRange(Unused(isWritten));
        Warnings.AddRange(IneffectiveOptions.In(this));
    }

    public string Folder { get; }

    /// <summary>What the component asks for and does not get. Each begins with its file.</summary>
    public List<string> Warnings { get; } = [];

    public bool ServesRest => Options("rest").ValueKind != JsonValueKind.False && Options("REST").ValueKind != JsonValueKind.False;

    public bool ServesGraphQl => Options("graphql").ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null or JsonValueKind.False);

    public bool NamesFiles => _files.Values.Any(files => files.Length > 0);

    public JsonElement Options(string part) => _parts.Member(part);

    public PartFile[] Files(string part) => _files.GetValueOrDefault(part, []);

    /// <summary>A new config.yaml replaces the default parts, so the advice repeats those that are in use.</summary>
    public string AdviceOnOwnPath(string component)
    {
        var aim = $"To serve '{component}' below /{component}/,";
        if (File.Exists(Path.Combine(Folder, FileName))) return $"{aim} set 'urlPath: {component}' below 'static' in its {FileName}, and deploy it again";
        var others = _files.Where(part => part.Key != Static && part.Value.Length > 0).Select(part => $"{part.Key}: {{files: {part.Value[0].Path}}}, ");
        return $"{aim} deploy it with a new file {FileName} that holds this line: {{{string.Concat(others)}static: {{files: web/**, urlPath: .}}}}";
    }

    /// <summary>The variables of the <c>loadEnv</c> files. The first file that sets one wins, or with <c>override</c> the last.</summary>
    public Dictionary<string, string> ReadVariables()
    {
        var overrides = Options(Variables).Member("override").ValueKind == JsonValueKind.True;
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in Files(Variables).SelectMany(file => EnvFile.Parse(ComponentDocument.ReadText(Folder, file.Path))))
            if (overrides || !variables.ContainsKey(name)) variables[name] = value;
        return variables;
    }

    /// <summary>Names the well-known files that no part uses. A part that config.yaml names, if only as <c>roles: false</c>, is meant as it is.</summary>
    private IEnumerable<string> Unused(bool isWritten)
    {
        if (!isWritten && File.Exists(Path.Combine(Folder, "config.yml"))) yield return $"config.yml is not read: rename it to {FileName}";
        foreach (var (name, part) in WellKnown)
        {
            var isFolder = name.EndsWith('/');
            var isMeant = isWritten ? Options(part).ValueKind != JsonValueKind.Undefined : isFolder || Files(part).Length > 0;
            var exists = isFolder ? Directory.Exists(Path.Combine(Folder, name)) : File.Exists(Path.Combine(Folder, name));
            if (isMeant || !exists || _files.Values.Any(files => files.Any(file => file.Path.StartsWith(name, StringComparison.Ordinal)))) continue;
            yield return $"{name} is not used: add '{part}: {{files: {name}{(isFolder ? "**" : "")}}}' to {FileName}, or '{part}: false' if that is meant";
        }
    }

    private PartFile[] Match(JsonProperty part)
    {
        var files = part.Value.Member("files");
        var patterns = Patterns(files.ValueKind == JsonValueKind.Object ? files.Member("source") : files);
        if (patterns.Length == 0) throw OperationError.Bad($"{FileName}: '{part.Name}' needs 'files' below it, with a pattern or a list of patterns");
        foreach (var option in files.ValueKind == JsonValueKind.Object ? files.Members(FileName) : [])
            if (option.Name is not ("source" or "ignore" or "only")) Warnings.Add($"{FileName}: '{part.Name}.files.{option.Name}' is not served by this node");
        var ignored = Patterns(files.Member("ignore"));
        return [.. patterns.SelectMany(pattern => Match(pattern, ignored)).DistinctBy(file => file.Path)];
    }

    private IEnumerable<PartFile> Match(string pattern, string[] ignored)
    {
        if (Directory.Exists(Path.Combine(Folder, pattern))) pattern = (pattern + "/**").TrimStart('/');
        var matcher = new Matcher(StringComparison.Ordinal).AddInclude(pattern);
        matcher.AddExcludePatterns(ignored, pattern.Contains(FileTree.Modules, StringComparison.Ordinal) ? [] : [$"**/{FileTree.Modules}/**"]);
        var fixedLength = pattern.Split('*')[0].LastIndexOf('/') + 1;
        return matcher.GetResultsInFullPath(Folder).Select(path => Path.GetRelativePath(Folder, path).Replace(Path.DirectorySeparatorChar, '/'))
            .Order(StringComparer.Ordinal).Select(path => new PartFile(path, path[fixedLength..]));
    }

    /// <summary>The patterns with their alternatives, such as <c>*.{json,yaml}</c>, spelled out.</summary>
    private static string[] Patterns(JsonElement written)
    {
        var (open, patterns) = (new Stack<string>(Enumerable.Reverse(written.Texts())), new List<string>());
        while (open.TryPop(out var pattern))
        {
            if (open.Count + patterns.Count > MaxPatterns || pattern.Length > MaxPatterns)
                throw OperationError.Bad($"{FileName}: a part has {MaxPatterns} patterns of {MaxPatterns} characters at most");
            if (pattern.IndexOf('}') is > 0 and var end && pattern.LastIndexOf('{', end) is >= 0 and var start)
                foreach (var choice in Enumerable.Reverse(pattern[(start + 1)..end].Split(','))) open.Push(pattern[..start] + choice + pattern[(end + 1)..]);
            else if (pattern.Contains("..", StringComparison.Ordinal)) throw OperationError.Bad($"{FileName}: the pattern '{pattern}' leads out of the component");
            else patterns.Add(string.Join('/', pattern.Split('/', '\\').Where(name => name is not ("" or "."))));
        }
        return [.. patterns];
    }
}
