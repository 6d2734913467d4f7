using Microsoft.ClearScript;
using Microsoft.ClearScript.JavaScript;

namespace Harper.Host.JavaScript.Engine;

/// <summary>Gives V8 the module that an <c>import</c> names. <c>modules.js</c> finds it, as it does for <c>require</c>.</summary>
internal sealed class ModuleDocuments(Func<object?[], object> ask) : DocumentLoader
{
    /// <summary>V8 evaluates a module once only if it gets the same document each time.</summary>
    private readonly Dictionary<string, Document> _known = [];

    public static Uri UriOf(string path) => new("file://" + string.Join('/', path.Split('/').Select(Uri.EscapeDataString)));

    public override Document LoadDocument(DocumentSettings settings, DocumentInfo? sourceInfo, string specifier, DocumentCategory category, DocumentContextCallback contextCallback)
    {
        var path = (string)ask(["resolve", specifier, sourceInfo?.Uri?.LocalPath]);
        if (_known.TryGetValue(path, out var known)) return known;
        var uri = UriOf(path);
        var info = new DocumentInfo(uri)
        {
            Category = ModuleCategory.Standard,
            ContextCallback = _ => new Dictionary<string, object> { ["url"] = uri.AbsoluteUri, ["filename"] = path, ["dirname"] = path[..path.LastIndexOf('/')] },
        };
        return _known[path] = new StringDocument(info, (string)ask(["moduleText", path]));
    }

    public override Task<Document> LoadDocumentAsync(DocumentSettings settings, DocumentInfo? sourceInfo, string specifier, DocumentCategory category, DocumentContextCallback contextCallback) =>
        Task.FromResult(LoadDocument(settings, sourceInfo, specifier, category, contextCallback));
}
