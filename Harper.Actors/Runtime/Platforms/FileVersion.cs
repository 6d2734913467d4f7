namespace Harper.Actors.Platforms;

/// <summary>The length and modification time of the file that a path leads to. <see cref="FileInfo"/> would describe a symbolic link itself.</summary>
internal readonly record struct FileVersion(long Length, DateTime WrittenUtc)
{
    /// <summary>Null: the file is missing, empty or unreadable, or it is a pipe.</summary>
    public static FileVersion? Of(string path)
    {
        try
        {
            // Opening a pipe would block.
            if (Platform.Current.KindOf(path) != FileKind.Plain) return null;
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            return new FileVersion(RandomAccess.GetLength(file), File.GetLastWriteTimeUtc(file));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
