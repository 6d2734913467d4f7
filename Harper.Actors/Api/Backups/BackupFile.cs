using System.Globalization;

namespace Harper.Actors.Backups;

/// <summary>A backup of all databases, known by the name that it was given when it was written.</summary>
/// <param name="Begun">In UTC, rounded down to seconds.</param>
public sealed record BackupFile(string Path, string Node, DateTime Begun)
{
    private const string All = "-all-";

    /// <summary>Oldest first. Files with other names are passed over.</summary>
    public static List<BackupFile> In(string folder, SearchOption depth = SearchOption.TopDirectoryOnly)
    {
        // Below a disk of its own lies lost+found, which only root can read.
        var isDeep = depth == SearchOption.AllDirectories;
        var options = new EnumerationOptions { RecurseSubdirectories = isDeep, IgnoreInaccessible = isDeep, AttributesToSkip = FileAttributes.None };
        return [.. Directory.EnumerateFiles(folder, $"*{All}*.tar", options).Select(Of).OfType<BackupFile>().OrderBy(file => file.Begun)];
    }

    private static BackupFile? Of(string path)
    {
        const DateTimeStyles utc = DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal;
        var name = System.IO.Path.GetFileNameWithoutExtension(path);
        var mark = name.LastIndexOf(All, StringComparison.Ordinal);
        return DateTime.TryParseExact(name[(mark + All.Length)..], "yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture, utc, out var begun)
            ? new BackupFile(path, name[..mark], begun)
            : null;
    }
}
