using Harper.Core.Residency;
using Harper.Core.Search;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Running;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Sharing;

/// <summary>
/// Sums up what a statement reads of a table that every node has. A holder joins its own copy only if that has the digest of the asker's, so a copy that lags
/// or is ahead changes no answer (ADR 38).
/// </summary>
internal static class ColumnDigest
{
    public static async Task<ulong> OfAsync(BoundTable table, SqlRun run)
    {
        int[] slots = [.. table.Slots.Values.Order()];
        var (row, bytes, sum) = (new Cell[slots.DefaultIfEmpty().Max() + 2], new ByteBuilder(), 0UL);
        var whole = new TablePlan(table, new SearchQuery(null) { AnyOrder = true, PrefersBlocks = true }, null) { Run = run };
        foreach (var wait in new TableRows(whole, row, run).Rows())
        {
            if (wait is not null) await wait.ConfigureAwait(false);
            else sum += StableHash.Of(CellCodec.Write(row, slots, bytes.Clear()).Written);
        }

        return sum;
    }
}
