using Harper.Core.Records;
using Harper.Core.Sessions;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Removes an expired row in three steps (rule 10): it leaves the count and the indexes, it loses its values when no renewal can be on its way, and at last its
/// tombstone goes.
/// </summary>
internal static class Eviction
{
    /// <summary>A node whose clock is behind may still renew a record for this long. Clocks differ by a minute at most, in either direction (rule 8).</summary>
    public const double RenewalMs = 120_000;

    /// <summary>The tombstone makes a later patch a put while other nodes, which settle in their own time, may still have the values.</summary>
    private const double TombstoneMs = 3_600_000;

    /// <summary>No renewal comes for a row that stays on its node, so it becomes a plain tombstone, which needs no newer format.</summary>
    public static Row Evict(CommitGroup group, TableState table, Row row) =>
        table.Definition.Replicate == false || LocalTables.IsLocal(group.State.Name, table.Name) ? Tombstone(row, group.Now) : row with { IsEvicted = true };

    /// <summary>How long an expired row stays.</summary>
    public static double GraceMs(TableState table) =>
        table.Guards.Aggregate(Math.Max(0, (table.Definition.EvictionSeconds ?? 0) * 1000), static (grace, guard) => Math.Max(grace, guard.GraceMs));

    /// <summary>The time up to which everything must be settled before an evicted row takes its next step.</summary>
    public static double NextStepAt(Row row) => Math.Max(row.Latest.Version, row.ExpiresAt ?? 0) + (row.HasValues ? RenewalMs : TombstoneMs);

    /// <summary>Null: nothing is left.</summary>
    public static Row? NextStep(Row row, double now) => row.HasValues ? Tombstone(row, now) with { IsEvicted = true } : null;

    /// <summary>Whether the table has rows to evict. Any thread may ask; a table without times is looked at only once.</summary>
    public static bool IsDue(IOrderedStore store, TableState table, double now)
    {
        if (table.HadNoTimes && !table.GotTimes) return false;
        var prefix = StoreKeys.Attribute(table.Id, StoreKeys.ExpiryAttribute);
        using var cursor = store.Cursor(Family.Index);
        cursor.SeekPrefix(prefix);
        if (cursor.Valid && cursor.Key.StartsWith(prefix)) return StoreKeys.TimeOf(cursor.Key) + GraceMs(table) <= now;
        table.HadNoTimes = true;
        return false;
    }

    /// <summary>The tombstone has a time that has passed, so that digests and copies leave it out like the expired row.</summary>
    private static Row Tombstone(Row row, double now) => new(row.Latest, false, EncodedRecord.Empty, [], [], now);
}
