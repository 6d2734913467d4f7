using Harper.Core.Records;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Running;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Sharing;

/// <summary>Adds up the blocks of one page on a holder, and writes the groups as <see cref="PartialGroups"/> reads them.</summary>
internal static class ShareGroups
{
    /// <summary>Merging a group costs the asker as much as taking in so many rows. The first groups are free, since most rows still begin one.</summary>
    private const int RowsOfGroup = 8, FreeGroups = 2048;

    private const int MostBytes = 1 << 20;

    /// <summary>Null: the groups need single rows.</summary>
    public static SharePage? Of(StatementPart part, ShareBlocks blocks, SqlRun run)
    {
        var (formulas, flow, width) = (new Formulas(run), blocks.Flow(), blocks.RowSlot + 1);
        var (row, records, areMany) = (new Cell[width + part.Aggregates.Length + 1], 0, false);
        var plan = new GroupPlan(RowFormula.Of(part.Keys, formulas), [.. part.Aggregates.Select((call, place) =>
            new AggregatePlan(width + place, RowFormula.Of(call.Arguments[0], formulas), Aggregates.Of(call, run)) { Call = call })], Having: null);
        var key = RowFormula.CellsOf(plan.Key);
        var grouped = new GroupedRows(key, plan.Aggregates, row, run) { AnyOrder = true, Shown = blocks.Slots[..^1], GivesStates = true };
        flow.Add(block =>
        {
            areMany |= Threshold.KeysOfHolder.IsExceeded(grouped.Count - (records / RowsOfGroup), FreeGroups);
            (blocks.IsFull, records) = (areMany || grouped.Bytes >= MostBytes, records + block.Count);
            return [block];
        });
        if (grouped.Taking(flow, plan) is not { } taking) return null;
        var written = new ByteBuilder(1024);
        foreach (var _ in grouped.Of(taking))
        {
            if (areMany) return new SharePage([], null, []) { HasManyGroups = true };
            new StoredWriter(written).Counted(row[blocks.KeySlot].Text);
            PartialGroups.Write(
                new StoredWriter(written), key.Select(each => each.Of(row).AsStored()).Concat(part.Fields.Select(field => row[field.Slot])),
                plan.Aggregates.Select(aggregate => ((object? Value, long Count))row[aggregate.Slot].Box()!));
        }

        return new SharePage([], blocks.Horizon, []) { Records = records, Groups = written.WrittenMemory };
    }
}
