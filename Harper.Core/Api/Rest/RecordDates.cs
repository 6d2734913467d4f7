using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;
using Harper.Core.Values;

namespace Harper.Core.Rest;

/// <summary>
/// Makes dates of whole seconds fit to guard a read or a write (RFC 9110, 8.8.2.2). A date stands for all changes before it, and for the first one within
/// its second. All times are milliseconds since 1970.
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

    /// <summary>
    /// Whether the row's version has risen with each change of its values. A late change of another node merges below a newer patch, and a settled addition
    /// leaves no stamp, unless it has set a time of update.
    /// </summary>
    public static bool ShowsEveryChange(Row row, TableDefinition table, ReplicationPositions positions) =>
        (row.Latest == row.Base || positions.Through.Keys.Union(positions.Seen.Keys).Union(positions.Cursors.Keys).All(origin => origin == row.Base.Origin))
        && (row.Base.Version > positions.SettledTo || table.Attributes.Any(attribute => attribute.Assigned == AssignedTime.Updated) || !MayHaveSum(row, table));

    /// <summary>The version of the record's first change from the date on; null: these entries have none.</summary>
    public static double? FirstChange(IEnumerable<LoggedTransaction> entries, TableName table, RecordKey key, double date) =>
        entries.FirstOrDefault(entry => entry.Stamp.Version >= date
            && entry.Changes.Any(logged => logged.IsApplied && logged.Change.Key == key && logged.Change.Table == table))?.Stamp.Version;

    private static bool MayHaveSum(Row row, TableDefinition table)
    {
        for (var reader = new RecordReader(row.Value); reader.MoveNext();)
        {
            if (new ValueReader(reader.Value).Kind is ValueKind.Number or ValueKind.BigInteger
                && table.Find(reader.Name) is null or { IsPrimaryKey: false, Assigned: AssignedTime.None }) return true;
        }

        return false;
    }
}
