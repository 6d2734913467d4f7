using System.Runtime.InteropServices;
using Harper.Core.Operations;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>
/// Opens files of this machine that a caller named, and only plain ones: opening a pipe blocks until another process writes to it, a device has no end, and no
/// deadline ends either. A file whose size is 0 is read as empty without opening it. This leaves out the files that the kernel makes up below <c>/proc</c>.
/// </summary>
internal static partial class LocalFile
{
    private const int CurrentFolder = -100;
    private const uint TypeAndSize = 0x201;
    private const int ModeAt = 28, SizeAt = 40, StatusBytes = 256;
    private const int NoSuchFile = 2, NoSuchFolder = 20;
    private const int TypeBits = 0xF000, PlainFile = 0x8000, Folder = 0x4000;

    /// <summary>Checks the file before the job starts, so that the caller gets the error as the answer.</summary>
    /// <param name="keys">The folder whose files no operation reads (R-SEC-12).</param>
    /// <exception cref="OperationError">400: the file is not there, is not a plain file, or may not be read.</exception>
    public static void Require(string path, string keys)
    {
        try
        {
            if (IsBelow(path, keys)) throw OperationError.Bad($"{path} lies in the folder of keys, which never leave it");
            Open(path).Dispose();
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            throw OperationError.Bad($"No such file or directory {path}");
        }
        catch (Exception refused) when (refused is UnauthorizedAccessException or IOException)
        {
            throw OperationError.Bad(Directory.Exists(path) ? $"{path} is a directory, not a file" : $"Permission denied {path}");
        }
    }

    /// <exception cref="OperationError">400: the path does not lead to a plain file.</exception>
    /// <exception cref="IOException">The file is missing or cannot be read.</exception>
    public static Stream Open(string path)
    {
        if (!OperatingSystem.IsLinux()) return File.OpenRead(path);
        var (type, size) = Look(path);
        if (type is not (PlainFile or Folder)) throw OperationError.Bad($"{path} is not a plain file but a pipe, a device or a socket");
        return size == 0 ? Stream.Null : File.OpenRead(path);
    }

    /// <summary>
    /// The type and size of the file that the path leads to, links followed. Throws when they cannot be read, so that such a file is not opened.
    /// </summary>
    private static (int Type, long Size) Look(string path)
    {
        Span<byte> status = stackalloc byte[StatusBytes];
        if (Statx(CurrentFolder, path, 0, TypeAndSize, status) == 0)
            return (MemoryMarshal.Read<ushort>(status[ModeAt..]) & TypeBits, MemoryMarshal.Read<long>(status[SizeAt..]));
        throw Marshal.GetLastPInvokeError() is NoSuchFile or NoSuchFolder ? new FileNotFoundException(null, path) : new UnauthorizedAccessException(path);
    }

    /// <summary>Whether the path is the folder or lies below it, links followed.</summary>
    public static bool IsWithin(string path, string folder)
    {
        path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        return RealOf(path) == RealOf(folder) || IsBelow(path, folder);
    }

    private static bool IsBelow(string path, string folder)
    {
        var real = RealOf(path);
        return real.StartsWith(RealOf(folder) + Path.DirectorySeparatorChar, StringComparison.Ordinal);
    }

    /// <summary>The full path with all links resolved, of the file and of the folders above it. Throws when the file is missing.</summary>
    private static string RealOf(string path)
    {
        var full = Path.GetFullPath(path);
        if (File.ResolveLinkTarget(full, returnFinalTarget: true) is { } target) full = target.FullName;
        return Path.GetDirectoryName(full) is { } above && above != full ? Path.Combine(RealOf(above), Path.GetFileName(full)) : full;
    }

    /// <summary>Calls statx(2), whose layout is the same on every processor.</summary>
    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Statx(int folder, string path, int flags, uint mask, Span<byte> status);
}
