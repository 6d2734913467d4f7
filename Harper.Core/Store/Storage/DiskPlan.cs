using Harper.Core.TransactionLog;

namespace Harper.Core.Storage;

/// <summary>How a node divides a disk between its records and all that it may delete by itself, where no key says otherwise.</summary>
internal static class DiskPlan
{
    /// <summary>With this much free, a disk has room for the files that the store merges, and for the writes between two looks.</summary>
    public const long MostHeadroom = 1L << 30;

    private const long MostKeptBytes = 64L << 20;

    public static long AnalyticsBytes(StoreRoom disk) => Math.Max(1L << 20, disk.Total / 50);

    public static long RotatedLogBytes(StoreRoom disk) => disk.Total / 20;

    /// <summary>
    /// The transaction logs on a disk share a fifth of it, and two fifths while members lack their entries. They give way as the disk fills up, but only with
    /// what the members have. A little always stays for subscribers, because trimming that would not save a write.
    /// </summary>
    /// <param name="logs">The bytes of each log on the disk.</param>
    /// <returns>Null: there is room for all.</returns>
    public static LogAllowance? ForLogs(StoreRoom disk, IReadOnlyCollection<long> logs)
    {
        if (disk.Total <= 0) return null;
        var (used, share, spare) = (logs.Sum(), disk.Total / 5, disk.Free - Math.Min(MostHeadroom, disk.Total / 3));
        if (used <= share && spare >= 0) return null;
        var budget = Math.Clamp(used + spare, Math.Min(MostKeptBytes, disk.Total / 50), share);
        return new LogAllowance(CapWithin(budget, logs), CapWithin(2 * share, logs));
    }

    /// <summary>The largest logs give way first, so a busy database does not cost a quiet one its history. An eighth more goes, so trims are rare.</summary>
    private static long CapWithin(long budget, IReadOnlyCollection<long> logs)
    {
        if (logs.Sum() <= budget) return long.MaxValue;
        var (left, count) = (budget / 8 * 7, logs.Count);
        foreach (var bytes in logs.Order())
        {
            if (bytes > left / count) break;
            (left, count) = (left - bytes, count - 1);
        }

        return left / count;
    }
}
