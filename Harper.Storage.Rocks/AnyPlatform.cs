using Harper.Core.Storage;

namespace Harper.Storage.Rocks;

/// <summary>What works on every system, for a program that opens stores without a node. Where a log cannot be padded, the attempt fails harmlessly.</summary>
internal sealed class AnyPlatform : IStorePlatform
{
    public static readonly AnyPlatform Instance = new();

    public bool PadsLogs => true;

    public bool TryLink(string file, string name) => false;

    public void MoveFolder(string folder, string to) => Directory.Move(folder, to);

    public void SyncFolder(string folder)
    {
        // .NET has no portable way to open a folder.
    }

    public void DeleteFolder(string folder)
    {
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
    }
}
