using System.Formats.Tar;
using System.Text;
using Harper.Actors.Databases;
using Harper.Actors.Platforms;
using Harper.Core.Identity;
using Harper.Core.Positions;

namespace Harper.Actors.Operations.Backup;

/// <summary>
/// A backup as a tar archive. It has a folder for each database, as it lies in the storage folder, and ends with a list of the databases. An archive without
/// the list was cut off.
/// </summary>
public static class BackupArchive
{
    public const string End = "COMPLETE";

    /// <summary>A file in a database's folder. It marks files that were restored from a backup.</summary>
    public const string RestoredMark = "RESTORED";

    /// <param name="databases">Each database is saved when its turn comes, so that its old files are kept no longer than necessary.</param>
    public static Task WriteAsync(IEnumerable<IDatabaseHandle> databases, Stream to, CancellationToken cancellation) =>
        WriteSavedAsync(databases.Select(SaveComplete), to, cancellation);

    /// <summary>A backup of an incomplete replica would replace good ones as they rotate.</summary>
    private static SavedDatabase SaveComplete(IDatabaseHandle database)
    {
        database.RequireReplica(ReplicaUse.Copy);
        return database.Save();
    }

    /// <summary>Removes the saved files when they are written.</summary>
    internal static async Task WriteSavedAsync(IEnumerable<SavedDatabase> databases, Stream to, CancellationToken cancellation)
    {
        var written = new List<DatabaseName>();
        var archive = new TarWriter(to, new TarWriterOptions { HardLinkMode = TarHardLinkMode.CopyContents }, leaveOpen: true);
        await using (archive.ConfigureAwait(false))
        {
            foreach (var database in databases)
            {
                using var saved = database;
                var folder = DatabaseFolders.Encode(database.Name);
                foreach (var file in Directory.EnumerateFiles(saved.Folder).Order(StringComparer.Ordinal))
                    await archive.WriteEntryAsync(file, $"{folder}/{Path.GetFileName(file)}", cancellation).ConfigureAwait(false);
                await WriteTextAsync(archive, $"{folder}/{RestoredMark}", "", cancellation).ConfigureAwait(false);
                written.Add(database.Name);
            }

            await WriteTextAsync(archive, End, string.Join('\n', written.Select(DatabaseFolders.Encode)), cancellation).ConfigureAwait(false);
        }
    }

    /// <param name="folderOf">Called where a database begins: the folder for its files; null: they are passed over.</param>
    /// <param name="ended">Called where a database ends.</param>
    /// <exception cref="InvalidDataException">The archive is cut off, or is no backup.</exception>
    public static async Task UnpackAsync(Stream archive, Func<DatabaseName, string?> folderOf, Action<DatabaseName> ended, CancellationToken cancellation)
    {
        var reader = new TarReader(archive, leaveOpen: true);
        await using var closing = reader.ConfigureAwait(false);
        (DatabaseName? Name, string? Folder) current = default;
        try
        {
            while (await reader.GetNextEntryAsync(cancellationToken: cancellation).ConfigureAwait(false) is { } entry)
            {
                var (name, file) = entry.Name == End ? default : PlaceOf(entry);
                if (current.Name is { } before && before != name) ended(before);
                if (name is null) return;
                if (current.Name != name) current = (name, folderOf(name.Value));
                if (current.Folder is null) continue;
                Directory.CreateDirectory(current.Folder);
                var path = Path.Combine(current.Folder, file);
                await entry.ExtractToFileAsync(path, overwrite: false, cancellation).ConfigureAwait(false);
                using var extracted = File.OpenHandle(path, FileMode.Open, FileAccess.Write);
                RandomAccess.FlushToDisk(extracted);
            }
        }
        catch (EndOfStreamException)
        {
            // The archive ends within an entry, which is no different from an end between two.
        }
        throw new InvalidDataException("the backup is not whole: its end is missing");
    }

    /// <summary>Only plain names of files are accepted: a backup may come from anywhere, and its names must not lead out of their folder.</summary>
    private static (DatabaseName? Name, string File) PlaceOf(TarEntry entry) =>
        entry.EntryType is TarEntryType.RegularFile or TarEntryType.V7RegularFile
        && entry.Name.Split('/') is [var place, not ("" or "." or "..") and var file] && DatabaseFolders.Decode(place) is { } name
        && Platform.Current.ProblemOfName(file) is null
            ? (name, file)
            : throw new InvalidDataException($"'{entry.Name}' is nothing that a backup holds");

    private static async Task WriteTextAsync(TarWriter archive, string name, string text, CancellationToken cancellation)
    {
        using var content = new MemoryStream(Encoding.UTF8.GetBytes(text));
        await archive.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = content }, cancellation).ConfigureAwait(false);
    }
}
