using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.TransactionLog;

namespace Harper.Core.Rest;

/// <summary>
/// Makes dates of whole seconds fit to guard a write (RFC 9110, 8.8.2.2). A date stands for all changes before it, and for the first one within its second.
/// All times are milliseconds since 1970.
/// </summary>
internal static class RecordDates
{
    public const double Second = 1000;

    /// <summary>The time for <c>Last-Modified</c>: the second of the version, and its end once no further change can fall into it.</summary>
    public static double Of(double version, double now)
    {
        var start = Math.Floor(Math.Min(version, now) / Second) * Second;
        // A change is seen a moment after its version was taken, so one more second must have passed.
        return now >= start + (2 * Second) ? start + Second : start;
    }

    /// <summary>The version of the record's first change from the date on; null: these entries have none.</summary>
    public static double? FirstChange(IEnumerable<LoggedTransaction> entries, TableName table, RecordKey key, double date) =>
        entries.FirstOrDefault(entry => entry.Stamp.Version >= date
            && entry.Changes.Any(logged => logged.IsApplied && logged.Change.Key == key && logged.Change.Table == table))?.Stamp.Version;
}
