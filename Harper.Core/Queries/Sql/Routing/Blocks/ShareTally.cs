using Harper.Core.Sql.Planning;

namespace Harper.Core.Sql.Sharing;

/// <summary>Lets the holders of a routed table add up groups: from their blocks where they can, and else from their records.</summary>
internal static class ShareTally
{
    /// <summary>More groups are made from the rows, because that may go on in a file.</summary>
    private const long MostBytes = 32 << 20;

    /// <summary>Null: the asker must make the groups from the rows.</summary>
    /// <param name="partOf">What the holders do for a reading of the table; null: some expression cannot travel.</param>
    public static async Task<(PartialGroups Groups, long Records)?> OfAsync(TablePlan table, KeySieve[] sieves, Func<TablePlan, StatementPart?> partOf)
    {
        var (inBlocks, areMany) = await InBlocksAsync(table, sieves, partOf).ConfigureAwait(false);
        if (inBlocks is not null || areMany || table.IsCounted) return inBlocks;
        var narrowed = SievedReads.OnHolders(table, sieves);
        if ((partOf(narrowed) ?? partOf(table))?.ForRecords is not { } part) return null;
        var (groups, source) = (new PartialGroups(part), table.Table.Source);
        return await table.Run.Host.TallyAsync(source.Database, source.Table, narrowed.Query, groups).ConfigureAwait(false) is { } records
            ? (groups, records) : null;
    }

    private static async Task<((PartialGroups, long)? Tally, bool AreMany)> InBlocksAsync(
        TablePlan table, KeySieve[] sieves, Func<TablePlan, StatementPart?> partOf)
    {
        if (ShareChoice.Of(table, sieves, inOrder: false, () => partOf(table)) is not var (reader, question)) return default;
        var (groups, records) = (new PartialGroups(question.Statement), 0L);
        for (ShareQuestion?[] next = [.. Enumerable.Repeat(question with { IsTally = true }, reader.Holders)]; next.Any(each => each is not null);)
        {
            if (await reader.AskAsync(next).ConfigureAwait(false) is not { } pages) return default;
            if (pages.Any(page => page is { HasManyGroups: true })) return (null, true);
            foreach (var (holder, page) in pages.Index())
            {
                if (page is null) continue;
                groups.Merge(page.Groups);
                (records, next[holder]) = (records + page.Records, page.Horizon is { } horizon ? next[holder]! with { From = horizon } : null);
            }

            if (groups.Bytes > MostBytes) return (null, true);
        }

        return ((groups, records), false);
    }
}
