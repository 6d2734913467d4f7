using System.Text.Json;
using Harper.Core.Operations;
using Harper.Host.JavaScript.Engine;

namespace Harper.Host.JavaScript.Calls;

/// <summary>Reads the application's files. The code sees its folder, which holds no links, as <c>/app</c>, and nothing beside it.</summary>
internal sealed class FileCalls(string folder, ScriptSettings settings) : IHostCalls
{
    private const string Root = "/app";
    private const double IsFolder = -1;

    public void AddTo(Dictionary<string, HostCall> host)
    {
        host["fileSize"] = (in a) => Place(a.GetString(0)) is not { } path ? null : File.Exists(path) ? new FileInfo(path).Length : Directory.Exists(path) ? IsFolder : null;
        host["fileText"] = (in a) => File.ReadAllText(Readable(a.GetString(0)));
        host["needs"] = (in a) => Reading.ScriptNeeds.Of(a.GetString(0));
        host["fileBytes"] = (in a) => File.ReadAllBytes(Readable(a.GetString(0)));
        host["fileNames"] = (in a) => JsonSerializer.Serialize(Directory.EnumerateFileSystemEntries(Existing(a.GetString(0), Directory.Exists)).Select(Path.GetFileName).Order(StringComparer.Ordinal));
    }

    /// <summary>Where a path of the code is on the disk; null: outside the folder.</summary>
    private string? Place(string path)
    {
        var full = Path.GetFullPath(path, Root);
        return full == Root || full.StartsWith(Root + "/", StringComparison.Ordinal) ? folder + full[Root.Length..] : null;
    }

    private string Existing(string path, Func<string, bool> exists) => Place(path) is not { } place
        ? throw new OperationError(500, $"EACCES: '{path}' is outside the application's folder, {Root}") { Kind = "Error" }
        : exists(place) ? place : throw new OperationError(500, $"ENOENT: no such file or directory, '{path}'") { Kind = "Error" };

    private string Readable(string path) => Existing(path, File.Exists) is var place && new FileInfo(place).Length <= settings.MaxBodyBytes
        ? place : throw new OperationError(500, $"EFBIG: '{path}' has more than {settings.MaxBodyBytes} bytes, an eighth of javascript.maxMemory") { Kind = "Error" };
}
