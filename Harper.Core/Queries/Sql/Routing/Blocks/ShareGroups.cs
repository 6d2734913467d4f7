namespace Harper.Core.Sql.Sharing;

/// <summary>Adds up the blocks of one page on a holder.</summary>
internal static class ShareGroups
{
    /// <summary>Merging a group costs the asker as much as taking in so many rows. The first groups are free, since most rows still begin one.</summary>
    private const int RowsOfGroup = 8, FreeGroups = 2048;

    private const int MostBytes = 1 << 20;

    /// <summary>Null: the groups need single rows.</summary>
    public static SharePage? Of(StatementPart part, ShareBlocks blocks, SqlRun run)
    {
        var groups = new HolderGroups(part, blocks.RowSlot + 1, [blocks.KeySlot], run);
        var (grouped, flow, records, areMany) = (groups.Grouped, blocks.Flow(), 0, false);
        flow.Add(block =>
        {
            areMany |= Threshold.KeysOfHolder.IsExceeded(grouped.Count - (records / RowsOfGroup), FreeGroups);
            (blocks.IsFull, records) = (areMany || grouped.Bytes >= MostBytes, records + block.Count);
            return [block];
        });
        if (grouped.Taking(flow, groups.Plan) is not { } taking) return null;
        foreach (var _ in grouped.Of(taking))
        {
            if (areMany) return new SharePage([], null, []) { HasManyGroups = true };
            groups.Write(groups.Row[blocks.KeySlot].Text);
        }

        return new SharePage([], blocks.Horizon, []) { Records = records, Groups = groups.Written };
    }
}
