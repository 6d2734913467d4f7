using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>Refuses a repeat that no member can judge if it would replace what was written since its first attempt began (ADR 16).</summary>
internal static class OvertakenRepeat
{
    /// <summary>Called before the changes are applied.</summary>
    /// <param name="began">In whole milliseconds, so the client's write before this one may have a version just above it.</param>
    public static CommitResult.Rejected? Refuse(TransactionChanges changes, long began)
    {
        for (var i = 0; i < changes.Count; i++)
        {
            if (changes.Row(i) is { Current: { IsGoneHere: false } current } row && Replaces(row.Table.Definition, current, changes[i], began + 1))
                return new(CommitRejection.ConditionFailed, $"A record of table '{row.Table.Name}' has changed since the first attempt of this write");
        }

        return null;
    }

    /// <summary>Equal values may be those of the first attempt, and a patch leaves the attributes alone that it does not name.</summary>
    private static bool Replaces(TableDefinition table, Row row, Change change, double since)
    {
        if (row.Latest.Version < since) return false;
        if (change.Kind == ChangeKind.Delete || !row.HasValues) return row.HasValues != (change.Kind != ChangeKind.Delete);
        var visible = Counter.Visible(row);
        var (stored, given, stamps) = (new RowOverlay(visible), new RowOverlay(change.Value), new AttributeStamps(row, change.Value.Shape.Count));
        foreach (var name in change.Kind == ChangeKind.Put ? change.Value.Shape.Names.Union(visible.Shape.Names) : change.Value.Shape.Names)
        {
            if (name == Placement.Attribute || table.Find(name) is { IsPrimaryKey: true } or { Assigned: not AssignedTime.None }) continue;
            var hasChanged = stamps.Of(name).Version >= since || row.Adds.Any(add => add.Name == name && add.Stamp.Version >= since);
            if (hasChanged && !stored.Get(name).Span.SequenceEqual(given.Get(name).Span)) return true;
        }

        return false;
    }
}
