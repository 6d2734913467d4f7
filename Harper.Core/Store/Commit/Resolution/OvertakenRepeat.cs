using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Refuses a repeat that no member can judge if it would replace what was written since its first attempt began (ADR 16).</summary>
internal static class OvertakenRepeat
{
    private const int StretchBytes = 1 << 20, MostStretches = 32;

    /// <summary>Called before the changes are applied.</summary>
    /// <param name="began">In whole milliseconds, so the client's write before this one may have a version just above it.</param>
    public static CommitResult.Rejected? Refuse(CommitGroup group, TransactionChanges changes, long began)
    {
        for (var i = 0; i < changes.Count; i++)
        {
            if (changes.Row(i) is { Current: { IsGoneHere: false } current } row && Replaces(row.Table.Definition, current, changes[i], began + 1))
                return new(CommitRejection.ConditionFailed, $"A record of table '{row.Table.Name}' has changed since the first attempt of this write");
        }

        return group.Positions.SettledTo >= began + 1 && MayReplaceSettled(group, changes, began + 1)
            ? new(CommitRejection.ConditionFailed, "A record may have changed since the first attempt of this write") : null;
    }

    /// <summary>Settlement leaves no stamp of a delete or an addition in the row, so only the log shows them. True also if it is too long to read.</summary>
    private static bool MayReplaceSettled(CommitGroup group, TransactionChanges changes, double since)
    {
        var writes = Enumerable.Range(0, changes.Count).Where(at => changes.Row(at) is { } row && MayUndo(row.Table.Definition, changes[at], row.Current))
            .ToDictionary(at => (changes[at].Table, changes[at].Key));
        if (writes.Count == 0) return false;
        var (log, after) = (new LogScan(group.State), Math.BitDecrement(since));
        for (var read = 0; read < MostStretches; read++)
        {
            var stretch = log.Read(after, group.State.Positions.Head, StretchBytes);
            if (stretch.Transactions.IsEmpty) return false;
            foreach (var logged in stretch.Transactions.Where(one => one.Stamp.Version >= since).SelectMany(one => one.Changes))
            {
                var between = logged.Change;
                if (writes.TryGetValue((between.Table, between.Key), out var at) && Undoes(changes[at], changes.Row(at)!.Current, between)) return true;
            }

            after = stretch.ReadThrough;
        }

        return true;
    }

    private static bool MayUndo(TableDefinition table, Change repeat, Row? row) => row is not { HasValues: true } ? repeat.Kind != ChangeKind.Delete
        : row.Value.Shape.Names.Any(name => table.Find(name)?.Assigned is null or AssignedTime.None && ChangesNumber(repeat, row, name));

    private static bool Undoes(Change repeat, Row? row, Change between) => row is not { HasValues: true } ? between.Kind == ChangeKind.Delete
        : between.Kind == ChangeKind.Patch
            && between.Value.Shape.Names.Any(name => Counter.TryReadAdd(RowOverlay.Find(between.Value, name).Span, out _) && ChangesNumber(repeat, row, name));

    private static bool ChangesNumber(Change repeat, Row row, string name) => (repeat.Kind != ChangeKind.Patch || repeat.Value.Shape.IndexOf(name) >= 0)
        && Counter.Visible(row, name).Span is { IsEmpty: false } stored && new ValueReader(stored).Kind is ValueKind.Number or ValueKind.BigInteger
        && !stored.SequenceEqual(RowOverlay.Find(repeat.Value, name).Span);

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
