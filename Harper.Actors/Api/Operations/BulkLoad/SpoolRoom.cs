using Harper.Core.Operations;
using Harper.Core.Storage;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>Keeps a file that a client sends or fetches from taking the room that the databases need.</summary>
internal sealed class SpoolRoom(string folder)
{
    private const int LookEveryBytes = 4 << 20;

    private long _looked = -LookEveryBytes;

    /// <param name="written">The size of the file so far.</param>
    public void Watch(long written)
    {
        if (written - _looked < LookEveryBytes) return;
        _looked = written;
        Require(LookEveryBytes);
    }

    /// <exception cref="OperationError">507: the bytes would leave too little.</exception>
    public void Require(long bytes)
    {
        var disk = new DriveInfo(folder);
        if (new StoreRoom(disk.AvailableFreeSpace - bytes, disk.TotalSize).IsFull(wasFull: true))
            throw new OperationError(507, $"The node's disk has no room for the file: {disk.AvailableFreeSpace >> 20} MiB are free, which its databases need");
    }
}
