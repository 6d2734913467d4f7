using System.Security.Cryptography;
using System.Text.Json;
using Harper.Core.Operations;
using Harper.Host.Components.Packages;

namespace Harper.Host.Components.Parts;

/// <summary>A file of a running version, which never changes.</summary>
internal sealed class StaticFile(string path)
{
    private string? _digest;

    public string Path { get; } = path;

    /// <summary>A digest of the content, so that caches hold over deployments and behind a load balancer.</summary>
    public async ValueTask<string> DigestAsync(Stream content, CancellationToken cancellation) =>
        _digest ??= Convert.ToHexStringLower(await SHA256.HashDataAsync(content, cancellation).ConfigureAwait(false), 0, 12);
}

/// <summary>The <c>static</c> files of a component by their URLs. A request is only ever looked up here, and never becomes a path on the disk.</summary>
internal sealed class StaticSite
{
    private const string Index = "index.html";

    private readonly Dictionary<string, StaticFile?> _byUrl = new(StringComparer.Ordinal);

    public StaticSite(string component, ComponentManifest manifest)
    {
        var options = manifest.Options(ComponentManifest.Static);
        var written = options.Member("urlPath").Text() ?? options.Member("path").Text() ?? "";
        if (written is "." or ['.', '/', ..]) written = component + written[1..];
        Prefix = written.Trim('/') is { Length: > 0 } prefix ? $"/{prefix}/" : "/";
        var root = options.Member("root").Text()?.Trim('/') + "/";
        var (urls, hidden) = (new HashSet<string>(StringComparer.Ordinal), (string?)null);
        foreach (var (path, stem) in manifest.Files(ComponentManifest.Static))
        {
            if (stem.Split('/').Any(name => name is ['.', ..] and not ".well-known")) continue;
            var url = Prefix + (path.StartsWith(root, StringComparison.Ordinal) ? path[root.Length..] : stem);
            if (!urls.Add(url)) hidden ??= $"{path} hides another file at {url}: 'static.root' keeps the folders below it in the URLs";
            Add(url, new StaticFile(Path.Combine(manifest.Folder, path)), options);
        }
        if (hidden is not null) manifest.Warnings.Add(hidden);
        if (options.Member("fallthrough").ValueKind == JsonValueKind.False) NotFound = NotFoundOf(options.Member("notFound"), manifest.Folder);
    }

    /// <summary>Begins and ends with a slash.</summary>
    public string Prefix { get; }

    /// <summary>A null stands for a folder whose URL lacks its last slash.</summary>
    public IReadOnlyDictionary<string, StaticFile?> ByUrl => _byUrl;

    /// <summary>The answer to other URLs below the prefix; null: the site leaves them to others.</summary>
    public (StaticFile? File, int Status)? NotFound { get; }

    private void Add(string url, StaticFile file, JsonElement options)
    {
        _byUrl[url] = file;
        foreach (var ending in options.Member("extensions").Texts().Where(ending => url.EndsWith("." + ending, StringComparison.Ordinal)))
            _byUrl.TryAdd(url[..^(ending.Length + 1)], file);
        if (options.Member("index").ValueKind == JsonValueKind.False || !url.EndsWith("/" + Index, StringComparison.Ordinal)) return;
        _byUrl[url[..^Index.Length]] = file;
        _byUrl.TryAdd(url[..^(Index.Length + 1)], null);
    }

    private static (StaticFile?, int) NotFoundOf(JsonElement option, string folder)
    {
        if ((option.Text() ?? option.Member("file").Text()) is not { } name) return (null, 404);
        if (ComponentArchive.Below(folder, name) is not { } path || !File.Exists(path))
            throw OperationError.Bad($"{ComponentManifest.FileName}: 'static.notFound' names {name}, which the component does not have");
        return (new StaticFile(path), int.TryParse(option.Member("statusCode").ToString(), out var status) && status is >= 200 and < 600 ? status : 404);
    }
}
