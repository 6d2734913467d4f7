using Harper.Core.Storage;

namespace Harper.Storage.Rocks;

/// <summary>Opens databases on disk; owns the block cache and the write-buffer manager that all of them share. One per process.</summary>
public sealed class RocksStoreFactory(RocksSettings settings) : IStoreFactory, IDisposable
{
    private const string ReserveFile = "RESERVE";

    private readonly RocksSharedMemory _memory = new(settings);

    public RocksSettings Settings { get; } = settings;

    public IReadOnlyList<string> FindFolders(string root) => !Directory.Exists(root) ? []
        : [.. Directory.EnumerateDirectories(root).Where(MayExist).Select(folder => Path.GetFileName(folder)).Order(StringComparer.Ordinal)];

    public bool Exists(string folder) => StoreFiles.Any(folder);

    public IOrderedStore Open(string folder) => RocksStore.Open(folder, Settings, _memory);

    public StoreRemains OpenRemains(string folder, string into) => RocksRemains.Open(folder, into, Settings, _memory);

    public StoreRoom? RoomOf(string folder) => Measure(folder);

    /// <summary>The room on the disk of a folder; null if it cannot be told.</summary>
    public static StoreRoom? Measure(string folder)
    {
        try
        {
            var disk = new DriveInfo(folder);
            return new StoreRoom(disk.AvailableFreeSpace, disk.TotalSize);
        }
        catch (Exception unknown) when (unknown is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    public void Reserve(string folder, long bytes)
    {
        var file = Path.Combine(folder, ReserveFile);
        try
        {
            if (bytes == 0) File.Delete(file);
            else if (!File.Exists(file) || new FileInfo(file).Length != bytes)
            {
                using var reserve = File.OpenHandle(file, FileMode.Create, FileAccess.Write, preallocationSize: bytes);
                RandomAccess.SetLength(reserve, bytes);
            }
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // The node can do less on a full disk without a reserve. Until the disk is full, it makes no difference.
        }
    }

    public void Move(string folder, string to) => Settings.Platform.MoveFolder(folder, to);

    public void Remove(string folder) => Settings.Platform.DeleteFolder(folder);

    /// <summary>Loads the native library, which the first factory would otherwise wait for.</summary>
    internal static void LoadLibrary() => GC.KeepAlive(RocksDbSharp.Native.Instance);

    internal void TrimCache() => _memory.Trim();

    /// <summary>Must be called after the last store is disposed.</summary>
    public void Dispose() => _memory.Dispose();

    /// <summary>A folder that cannot be read counts, and its name decides: <c>lost+found</c> is no database, and a database must not vanish unseen.</summary>
    private bool MayExist(string folder)
    {
        try
        {
            return Exists(folder);
        }
        catch (UnauthorizedAccessException)
        {
            return true;
        }
    }
}
