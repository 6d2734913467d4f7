using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.TransactionLog;

/// <summary>What decides how far a log is trimmed. Times are milliseconds since 1970, as positions are.</summary>
/// <param name="Oldest">Position of the oldest entry; equal to <paramref name="Head"/> or above when the log is empty.</param>
/// <param name="LogBytes">The approximate size of the log.</param>
/// <param name="RetentionMs">The age from which entries may be removed.</param>
/// <param name="MaxBytes">Above this size the oldest entries are removed, whatever their age.</param>
/// <param name="AwayGraceMs">How long the log keeps entries for a member that is away.</param>
/// <param name="CapGraceMs">The same while the log is above <paramref name="MaxBytes"/>.</param>
public sealed record LogState(
    double Now, double Oldest, double Head, long LogBytes, double RetentionMs, long MaxBytes, double AwayGraceMs, double CapGraceMs);

/// <summary>A member of the cluster as retention sees it.</summary>
/// <param name="Confirmed">The highest position of this log that the member confirmed; null when it never confirmed any.</param>
/// <param name="AwaySinceMs">Null while the member is connected.</param>
public readonly record struct LogReader(NodeName Name, double? Confirmed, double? AwaySinceMs);

/// <summary>The bytes that a disk has for one log.</summary>
/// <param name="Cap">Above it the oldest entries go, as far as the members have them.</param>
/// <param name="Limit">Above it they go although a member lacks them.</param>
internal sealed record LogAllowance(long Cap, long Limit);

/// <summary>Why entries are removed.</summary>
public enum TrimCause
{
    /// <summary>They are older than the retention.</summary>
    Age,

    /// <summary>The log is larger than its cap.</summary>
    Size,

    /// <summary>The log is twice as large as its cap, so it keeps entries for no member any more.</summary>
    DiskInDanger,
}

/// <param name="UpTo">Entries up to this position are removed.</param>
/// <param name="CutOff">Members that have not confirmed all of these entries. They get a copy when they come back.</param>
public sealed record LogTrim(double UpTo, TrimCause Cause, ImmutableArray<LogReader> CutOff);

/// <summary>
/// Decides up to which position a log is trimmed (rules 13, 21; R-SYN-12). Entries are removed by age. They stay while a member has not confirmed them that is
/// connected or was away for less than the grace time, and while a copy that this node serves needs them. Above the byte cap the oldest entries are removed
/// too, whatever their age, and the log waits only for members that are connected or were away briefly. Above twice the cap it waits for no member, because a
/// full disk would stop every client; a member that comes back too late gets a copy.
/// </summary>
public static class RetentionPolicy
{
    /// <param name="held">Positions after which copies that this node serves need the log.</param>
    /// <returns>Null when no entry is removed.</returns>
    public static LogTrim? Decide(LogState log, IReadOnlyList<LogReader> readers, IEnumerable<double> held)
    {
        var trimTo = WaitFor(log, readers, Math.Min(log.Now - log.RetentionMs, log.Head), log.AwayGraceMs);
        var cause = TrimCause.Age;
        if (OverCap(log) is { } over)
        {
            var inDanger = log.LogBytes > 2 * log.MaxBytes;
            if (!inDanger) over = WaitFor(log, readers, over, log.CapGraceMs);
            if (over > trimTo) (trimTo, cause) = (over, inDanger ? TrimCause.DiskInDanger : TrimCause.Size);
        }
        return TrimTo(trimTo, cause, log, readers, held);
    }

    /// <summary>Decides by the room on the disk alone.</summary>
    internal static LogTrim? MakeRoom(LogState log, LogAllowance room, IReadOnlyList<LogReader> readers, IEnumerable<double> held)
    {
        // Without some slack, the writes during each trim would call for the next one.
        double? Over(long bytes) => log.LogBytes - bytes > bytes / 16 ? OverCap(log with { MaxBytes = bytes }) : null;
        if (Over(room.Cap) is not { } over) return null;
        var confirmed = WaitFor(log, readers, over, log.AwayGraceMs);
        return Over(room.Limit) is { } forced && forced > confirmed
            ? TrimTo(forced, TrimCause.DiskInDanger, log, readers, held)
            : TrimTo(confirmed, TrimCause.Size, log, readers, held);
    }

    private static LogTrim? TrimTo(double trimTo, TrimCause cause, LogState log, IReadOnlyList<LogReader> readers, IEnumerable<double> held)
    {
        foreach (var after in held) trimTo = Math.Min(trimTo, after);
        return trimTo >= log.Oldest ? new LogTrim(trimTo, cause, [.. readers.Where(reader => reader.Confirmed < trimTo)]) : null;
    }

    /// <summary>
    /// Does not trim past what a member has confirmed. A member that never confirmed anything begins with a copy, and needs no entry from before it.
    /// </summary>
    private static double WaitFor(LogState log, IReadOnlyList<LogReader> readers, double trimTo, double graceMs)
    {
        foreach (var reader in readers)
        {
            var waitedFor = reader.AwaySinceMs is not { } since || log.Now - since <= graceMs;
            if (waitedFor && reader.Confirmed is { } confirmed) trimTo = Math.Min(trimTo, confirmed);
        }
        return trimTo;
    }

    // Assumes that the entries are spread evenly over the log's time. Where they are not, a few rounds reach the cap all the same.
    private static double? OverCap(LogState log)
    {
        if (log.LogBytes <= log.MaxBytes || log.Head <= log.Oldest) return null;
        var excess = (log.LogBytes - log.MaxBytes) / (double)log.LogBytes;
        return log.Oldest + ((log.Head - log.Oldest) * excess);
    }
}
