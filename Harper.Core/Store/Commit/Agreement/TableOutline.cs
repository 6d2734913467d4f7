using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Schema;

namespace Harper.Core.Agreement;

/// <summary>
/// Hashes which records a table has, and with which attributes. That shows what a drop has taken, also where an update has brought a part back. Two nodes can
/// compare it while the table is written: it ignores values, and a new record changes only one of its parts.
/// </summary>
internal static class TableOutline
{
    public const int Parts = 1024;

    public static uint[] Of(IReadView view, TableDefinition table)
    {
        var parts = new uint[Parts];
        using var rows = view.ScanRows(table, null);
        while (rows.MoveNext())
        {
            if (rows.Row is var row && !row.IsSeen(view.Now)) continue;
            var key = StableHash.Of(rows.Key.Span);
            var names = Records.Counter.Visible(row).Shape.Names.Aggregate(row.Alive ? 1UL : 0, static (sum, name) => sum + StableHash.Of(name));
            parts[key % Parts] += (uint)StableHash.Mix(key ^ names);
        }

        return parts;
    }
}
