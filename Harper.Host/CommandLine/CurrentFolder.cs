using System.Text.Json;
using Harper.Core.Operations;
using Harper.Host.Components.Packages;

namespace Harper.Host.CommandLine;

/// <summary><c>harper deploy</c> without a package sends the folder that it is given, or the one in which it is called.</summary>
internal static class CurrentFolder
{
    public static void AddTo(Dictionary<string, JsonElement> body, string? given)
    {
        if (body["operation"].ToString() is not ("deploy" or "deploy_component")) return;
        body["operation"] = JsonSerializer.SerializeToElement("deploy_component");
        var hasFiles = body.ContainsKey("package") || body.ContainsKey("payload");
        if (given is not null && hasFiles) throw new CommandFailure($"give either the folder {given}, or package or payload");
        if (hasFiles) return;
        var folder = Path.TrimEndingDirectorySeparator(Path.GetFullPath(given is null or "" ? "." : given));
        if (!Directory.Exists(folder)) throw new CommandFailure($"there is no folder {given}. An npm package or a git URL is given as package={given}");
        var withModules = body.Remove("skip_node_modules", out var skips) && skips.ValueKind == JsonValueKind.False;
        body.TryAdd("project", JsonSerializer.SerializeToElement(Path.GetFileName(folder)));
        try
        {
            body["payload"] = JsonSerializer.SerializeToElement(ComponentArchive.Pack(FileTree.Of(folder, followsLinks: true, withModules)));
        }
        catch (Exception failure) when (failure is OperationError or IOException or UnauthorizedAccessException)
        {
            throw new CommandFailure($"{folder} cannot be packed: {failure.Message}");
        }
    }
}
