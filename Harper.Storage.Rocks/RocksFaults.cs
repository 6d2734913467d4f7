using System.Globalization;
using System.Text.RegularExpressions;
using Harper.Core.Storage;
using RocksDbSharp;

namespace Harper.Storage.Rocks;

/// <summary>Translates the error texts of RocksDB into faults, with messages that tell an operator what to do.</summary>
internal static partial class RocksFaults
{
    public static StoreException Damaged(string folder, IReadOnlyList<StoreDamage> damage, Exception? cause = null) =>
        new(StoreFault.Corrupt, $"Files in {folder} are damaged. {string.Join("; ", damage)}.", cause) { Damage = damage };

    public static StoreException Map(RocksDbException exception, string folder)
    {
        var message = exception.Message;
        if (message.Contains("lock hold by current process", StringComparison.OrdinalIgnoreCase) || IsHeldLock(message))
            return new(StoreFault.Locked, $"The database folder {folder} is in use by another process (its LOCK file is held). Stop the other node, or give this one another root folder.", exception);
        if (message.Contains("Read-only file system", StringComparison.OrdinalIgnoreCase))
            return new(StoreFault.NoPermission, $"The disk with the database folder {folder} is read-only: {message}", exception);
        if (message.Contains("Permission denied", StringComparison.OrdinalIgnoreCase))
            return new(StoreFault.NoPermission, $"No permission to read and write the database folder {folder}: {message}", exception);
        if (message.Contains("No space left", StringComparison.OrdinalIgnoreCase) || message.Contains("Disk quota", StringComparison.OrdinalIgnoreCase))
            return new(StoreFault.DiskFull, $"The disk with the database folder {folder} is full: {message}", exception);
        if (message.Contains("Corruption", StringComparison.OrdinalIgnoreCase) || message.Contains("checksum", StringComparison.OrdinalIgnoreCase) || IsMissingFile(message))
            return Damaged(folder, [Named(message)], exception);
        return new(StoreFault.Failed, $"The store in {folder} failed: {message}", exception);
    }

    private static bool IsHeldLock(string message) =>
        message.Contains("lock", StringComparison.OrdinalIgnoreCase)
        && (message.Contains("Resource temporarily unavailable", StringComparison.OrdinalIgnoreCase) || message.Contains("already held", StringComparison.OrdinalIgnoreCase));

    private static bool IsMissingFile(string message) => message.Contains("No such file", StringComparison.OrdinalIgnoreCase) && File().IsMatch(message);

    /// <summary>Finds the damaged file in the text of an error.</summary>
    private static StoreDamage Named(string message)
    {
        // When a table file contradicts the manifest, RocksDB adds that the manifest may be damaged. That part is cut off, because the manifest was checked
        // before the store was opened.
        var stated = message.Split("  The file ", 2)[0];
        var unnamed = stated.Contains("blob", StringComparison.OrdinalIgnoreCase) ? "a blob file (.blob)" : "a table file (.sst) or a blob file (.blob)";
        var file = File().Match(stated) is { Success: true } named ? named.Value : unnamed;
        if (IsMissingFile(message)) return new(file, "it is missing");
        if (message.Contains("file size mismatch", StringComparison.OrdinalIgnoreCase)) return new(file, "it is not as long as it was written");
        if (Block().Match(message) is { Success: true } block)
        {
            var (from, bytes) = (long.Parse(block.Groups[1].ValueSpan, CultureInfo.InvariantCulture), long.Parse(block.Groups[2].ValueSpan, CultureInfo.InvariantCulture));
            return new(file, string.Create(CultureInfo.InvariantCulture, $"bytes {from} to {from + bytes} are not what was written"));
        }

        return new(file, stated);
    }

    [GeneratedRegex(@"\d{6,}\.(?:sst|log|blob)|MANIFEST-\d+|CURRENT")]
    private static partial Regex File();

    [GeneratedRegex(@"checksum mismatch.* offset (\d+) size (\d+)")]
    private static partial Regex Block();
}
