using System.Formats.Tar;
using System.IO.Compression;
using System.IO.Pipelines;
using Harper.Core.Operations;

namespace Harper.Host.Components.Packages;

/// <summary>The form in which components travel: tar, with or without gzip.</summary>
internal static class ComponentArchive
{
    /// <summary>As base64 an archive must fit into one message between nodes.</summary>
    public const int MaxPackedBytes = 64 << 20;

    public static byte[] Pack(FileTree tree)
    {
        using var packed = new MemoryStream();
        using (var tar = new TarWriter(new GZipStream(packed, CompressionLevel.Optimal, leaveOpen: true)))
        {
            tar.WriteEntry(new GnuTarEntry(TarEntryType.Directory, "."));
            foreach (var (path, info) in tree.Entries)
            {
                using var content = info is FileInfo file ? FileTree.Open(file) : null;
                var entry = new GnuTarEntry(content is null ? TarEntryType.Directory : TarEntryType.RegularFile, path);
                if (content is not null) entry.DataStream = content;
                if (!OperatingSystem.IsWindows()) entry.Mode |= info.UnixFileMode & UnixFileMode.UserExecute;
                tar.WriteEntry(entry);
                if (packed.Length > MaxPackedBytes)
                    throw new OperationError(413, $"A packed component has {MaxPackedBytes >> 20} MiB at most: leave out node_modules, which each node installs by itself");
            }
        }
        return packed.ToArray();
    }

    /// <summary>Writes the files below a new folder, and returns the folder of the component: a single folder at the top is only its wrapping.</summary>
    /// <exception cref="OperationError">400: it is no archive, or a name in it leads out of the folder. 413: it holds too much.</exception>
    public static string Unpack(Stream archive, string folder, List<string> warnings)
    {
        var isZipped = archive.ReadByte() == 0x1f && archive.ReadByte() == 0x8b;
        archive.Position = 0;
        Directory.CreateDirectory(folder);
        try
        {
            // In a stream that can seek, the reader takes a cut between two files for the end.
            using var tar = new TarReader(isZipped ? new GZipStream(archive, CompressionMode.Decompress) : PipeReader.Create(archive).AsStream());
            long count = 0, bytes = 0;
            while (tar.GetNextEntry() is { } entry)
            {
                if (++count > FileTree.MaxEntries || entry.Length > FileTree.MaxBytes - bytes) throw FileTree.TooLarge;
                bytes += entry.Length;
                Write(entry, folder, warnings);
            }
        }
        catch (Exception failure) when (failure is InvalidDataException or EndOfStreamException or FormatException or OverflowException or NotSupportedException or InvalidOperationException)
        {
            throw OperationError.Bad($"The component is not a whole tar or tar.gz archive: {failure.Message}");
        }
        return Directory.GetFileSystemEntries(folder) is [var only] && Directory.Exists(only) && Path.GetFileName(only) != "web" ? only : folder;
    }

    /// <summary>The path of a name below a folder; null: the name leads elsewhere. Build tools write names with signs such as ~ and %, so those are allowed.</summary>
    public static string? Below(string folder, string name)
    {
        var parts = name.Split('/', '\\').Where(part => part is not ("" or ".")).ToArray();
        var leaves = Path.IsPathRooted(name) || name.Any(char.IsControl) || (OperatingSystem.IsWindows() && name.Contains(':'));
        return leaves || parts.Any(part => part.TrimEnd('.', ' ').Length == 0 || part.Length > 255) ? null : Path.Combine([folder, .. parts]);
    }

    private static void Write(TarEntry entry, string folder, List<string> warnings)
    {
        // The tar of macOS adds a file ._NAME for the attributes of each file.
        if (entry.EntryType == TarEntryType.GlobalExtendedAttributes || Path.GetFileName(entry.Name).StartsWith("._", StringComparison.Ordinal)) return;
        var path = Below(folder, entry.Name) ?? throw OperationError.Bad($"The archive holds '{entry.Name}', which is no path within a component");
        if (entry.EntryType == TarEntryType.Directory)
        {
            Directory.CreateDirectory(path);
        }
        else if (entry.EntryType is TarEntryType.RegularFile or TarEntryType.V7RegularFile)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            using var file = File.Create(path);
            entry.DataStream?.CopyTo(file);
            if (file.Length != entry.Length) throw new EndOfStreamException($"it ends within {entry.Name}");
            if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(path, File.GetUnixFileMode(path) | (entry.Mode & UnixFileMode.UserExecute));
        }
        else if (!entry.Name.Contains(FileTree.Modules + "/", StringComparison.Ordinal))
        {
            warnings.Add($"{entry.Name}: links and devices are left out");
        }
    }
}
