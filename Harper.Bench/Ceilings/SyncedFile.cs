using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Harper.Bench.Ceilings;

/// <summary>A temporary file whose every write is synced. It begins again at its start after a megabyte. Any thread may write.</summary>
internal sealed partial class SyncedFile : IDisposable
{
    private const int Bytes = 1 << 20;

    private readonly SafeFileHandle _file;
    private long _written;

    /// <param name="overwriting">The file has its length beforehand. That is the fastest way to a disk, because the file's own entry does not change.</param>
    public SyncedFile(string folder, bool overwriting = true)
    {
        _file = File.OpenHandle(Path.Combine(folder, "sync-" + Guid.NewGuid().ToString("N")), FileMode.CreateNew, FileAccess.Write, FileShare.None, FileOptions.DeleteOnClose);
        var page = new byte[4096];
        for (var at = 0; overwriting && at <= Bytes; at += page.Length) RandomAccess.Write(_file, page, at);
        RandomAccess.FlushToDisk(_file);
    }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        RandomAccess.Write(_file, bytes, (Interlocked.Add(ref _written, bytes.Length) - bytes.Length) % Bytes);
        if (SyncData(_file) != 0) throw new BenchFailure("a file in the folder of the run cannot be synced");
    }

    public void Dispose() => _file.Dispose();

    [LibraryImport("libc", EntryPoint = "fdatasync")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SyncData(SafeFileHandle file);
}
