using System.Text.RegularExpressions;
using Harper.Client;
using Harper.Host.CommandLine;

namespace Harper.Host.Development;

/// <summary><c>harper new</c>: writes the files of <c>Templates</c>.</summary>
internal sealed partial record NewApplication(string Folder, string Language, ServedTable Table)
{
    private const string Templates = "new/";

    /// <summary>The folder of the templates that holds the package of the TypeScript client.</summary>
    private const string Client = "bundle";

    /// <summary>The ending of templates that this repository's build or git would take for their own files.</summary>
    private const string Disguise = ".txt";

    /// <exception cref="CommandFailure">The wish is wrong, or the folder is taken. Nothing is written then.</exception>
    public void Write(TextWriter output)
    {
        var language = Language.ToLowerInvariant() switch
        {
            "javascript" or "js" => "javascript",
            "typescript" or "ts" => "typescript",
            "csharp" or "cs" or "c#" => "csharp",
            _ => throw new CommandFailure($"there is no template for '{Language}': the languages are javascript, typescript and csharp"),
        };
        var folder = Path.TrimEndingDirectorySeparator(Path.GetFullPath(Folder));
        var name = Path.GetFileName(folder);
        if (!ProjectName().IsMatch(name)) throw new CommandFailure($"'{name}' cannot name an application: use letters, digits, '-' and '_'");
        try
        {
            if (File.Exists(folder) || (Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any(Counts)))
                throw new CommandFailure($"{folder} exists and is no empty folder: choose another name");
            foreach (var (path, text) in Files(language, name)) File.WriteAllText(Place(folder, path), text);
            if (language == "csharp") CopyClient(folder);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailure($"{folder} cannot be written: {failure.Message}");
        }
        output.WriteLine($"The application {name} is in {folder}. In that folder:");
        output.WriteLine("  harper dev .                    runs it here, and loads it anew at each save");
        output.WriteLine($"  harper deploy --replicated      runs it on every node of a cluster{(language == "csharp" ? ", after dotnet build" : "")}");

        static bool Counts(string entry) => Path.GetFileName(entry) != ".git";
    }

    private IEnumerable<(string Path, string Text)> Files(string language, string name)
    {
        var assembly = typeof(NewApplication).Assembly;
        var words = new Dictionary<string, string>
        {
            ["APP_NAME"] = name,
            ["TABLE_NAME"] = Table.Name,
            ["KEY_NAME"] = Table.Key,
            ["TABLE_FIELDS"] = string.Join("\n  ", Table.Fields),
            ["FORM_FIELDS"] = Table.Asked,
        };
        foreach (var resource in assembly.GetManifestResourceNames())
        {
            var parts = resource.Replace('\\', '/').Split('/', 3);
            if (!resource.StartsWith(Templates, StringComparison.Ordinal) || (parts[1] is not ("common" or Client) && parts[1] != language)) continue;
            using var reader = new StreamReader(assembly.GetManifestResourceStream(resource)!);
            var path = parts[2].EndsWith(Disguise, StringComparison.Ordinal) ? parts[2][..^Disguise.Length] : parts[2];
            if (parts[1] == Client) yield return ("web/harper/" + path, reader.ReadToEnd());
            else yield return (path == "gitignore" ? ".gitignore" : path, Placeholder().Replace(reader.ReadToEnd(), found => words[found.Value]));
        }
    }

    /// <summary>The library of this very node lets the application build without any source of packages.</summary>
    private static void CopyClient(string folder)
    {
        foreach (var ending in (string[])[".dll", ".xml"])
        {
            var file = Path.ChangeExtension(typeof(ResourceAttribute).Assembly.Location, ending);
            if (ending == ".dll" || File.Exists(file)) File.Copy(file, Place(folder, "lib/" + Path.GetFileName(file)));
        }
    }

    private static string Place(string folder, string path)
    {
        var place = Path.Combine(folder, path);
        Directory.CreateDirectory(Path.GetDirectoryName(place)!);
        return place;
    }

    [GeneratedRegex(@"^[A-Za-z0-9_-]+\z")]
    private static partial Regex ProjectName();

    [GeneratedRegex("APP_NAME|TABLE_NAME|KEY_NAME|TABLE_FIELDS|FORM_FIELDS")]
    private static partial Regex Placeholder();
}
