using System.Collections.Immutable;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>The leader's checks for write intents (ADR 46). They keep transactions apart. The owning session checks the constraints.</summary>
internal static class IntentDraft
{
    public static bool IsBatch(CommitRequest.Local request) =>
        request.Resolves is not null || (request.Writes is [var first, ..] && HiddenTables.HoldsIntents(first.Table));

    public static TableState[] TablesOn(DatabaseState state, TableName target) => state.Schema.IntentTables.IsEmpty ? [] :
    [
        .. state.Schema.IntentTables.Where(table => table.Name == target.Value)
            .Select(table => state.Tables.GetValueOrDefault(new TableName(table.StagedAs!)))
            .OfType<TableState>(),
    ];

    /// <summary>Refuses a batch that writes or resolves intents. The condition of its first write has the version at which all were read.</summary>
    public static CommitResult.Rejected? RefuseBatch(CommitGroup group, CommitRequest.Local request)
    {
        var name = request.Resolves ?? request.Writes[0].Table;
        if (group.State.Tables.GetValueOrDefault(name)?.Definition.Declaration?.Intents is not { } own || own.IsCommitted != request.Resolves.HasValue)
            return new(CommitRejection.NoSuchTable, "the transaction has lost its locks: nothing was written, so repeat it") { State = "40001" };
        if (request.Resolves is not null) return null;
        if (request.Rows is not null || request.Writes.Any(write => write.Table != name))
            return new(CommitRejection.Malformed, "A batch of write intents must be for one table, and cannot come from an edge");

        var targetName = HiddenTables.TargetOf(name);
        foreach (var other in TablesOn(group.State, targetName).Where(table => WriteIntents.StateOf(table.Definition).Owner != own.Owner))
            if (request.Writes.Any(write => RowAt(group, other, write.Key) is not null)) return Blocked(other);

        if (!group.State.Tables.TryGetValue(targetName, out var target)) return null;
        var readAt = request.Writes[0].Condition?.UnmodifiedSince ?? 0;
        using var sequence = new SequentialRows(group.State.Store, target, request.Writes[^1].Key);
        foreach (ref readonly var write in request.Writes.AsSpan())
        {
            var mayHaveChanged = target.DecidedTo > readAt || group.HasUsed(target, write.Key);
            if (!mayHaveChanged) continue;
            var row = RowAt(group, target, write.Key, sequence);
            if (row is null ? WasPurged(group, write, readAt, targetName) : row.Latest.Version > readAt) return Outdated($"A row of table '{targetName}'");
        }

        return null;
    }

    /// <summary>Whether a missing row was deleted after the batch had read it. A batch can wait for locks for longer than tombstones are kept.</summary>
    private static bool WasPurged(CommitGroup group, in LocalWrite write, double readAt, TableName target)
    {
        if (write.Mode == WriteMode.Insert || group.Positions.SettledTo <= readAt) return false;

        // A row that the transaction has inserted is only among its intents.
        var key = write.Key;
        return !TablesOn(group.State, target).Any(intents => RowAt(group, intents, key) is not null);
    }

    /// <summary>The changes of a batch. Later requests of the draft must find new intents, but cannot reach the rows that are being resolved.</summary>
    public static ImmutableArray<Change> Apply(CommitGroup group, CommitRequest.Local request, Stamp stamp, bool isLast)
    {
        var table = group.State.Tables[request.Writes[0].Table];
        var changes = ImmutableArray.CreateBuilder<Change>(request.Writes.Length);
        foreach (ref readonly var write in request.Writes.AsSpan())
        {
            var kind = request.Resolves is not null && write.Mode == WriteMode.Delete ? ChangeKind.Delete : ChangeKind.Put;
            var change = table.Expiry.Fix(new Change(table.Name, write.Key, kind, write.Value, write.ExpiresAt), before: null, stamp.Version);
            if (request.Resolves is null && !isLast) group.Apply(group.Find(table, write.Key), change, stamp);
            changes.Add(change);
        }

        group.Constraints = null;
        return changes.MoveToImmutable();
    }

    /// <summary>Refuses any other request that changes a row with an intent, or the declaration of a table with intents.</summary>
    public static CommitResult.Rejected? RefuseOther(CommitGroup group, CommitRequest.Local request)
    {
        if (request.Writes is [var first, ..] && first.Table == HiddenTables.Schema && RefuseDeclarations(group.State, request) is { } refusal)
            return refusal;
        if (group.State.Schema.IntentTables.IsEmpty) return null;
        (TableName Target, TableState[] Intents) last = (default, []);
        foreach (ref readonly var write in request.Writes.AsSpan())
        {
            if (write.Mode == WriteMode.Publish) continue;
            if (write.Table != last.Target) last = (write.Table, TablesOn(group.State, write.Table));
            foreach (var intents in last.Intents)
                if (RowAt(group, intents, write.Key) is not null) return Blocked(intents);
        }

        return null;
    }

    private static CommitResult.Rejected? RefuseDeclarations(DatabaseState state, CommitRequest.Local request)
    {
        var rows = SchemaRow.Leading(request.Writes).Where(row => row.Table is not null).ToList();
        foreach (var row in rows)
        {
            var name = new TableName(row.Table!);
            if (Array.Find(TablesOn(state, name), intents => !rows.Exists(own => own.Table == intents.Name.Value)) is { } other) return Blocked(other);
            if (!HiddenTables.HoldsIntents(name)) continue;

            // Of a commit and the removal of abandoned intents, only the first succeeds.
            if (VersionOf(row.Key) != row.Seen) return Outdated("The state of a large transaction");
            if (row.Declaration is TableDeclaration { Intents: { IsCommitted: false } created } table
                && VersionOf(TableDeclaration.RowKeyOf(table.Name)) != created.TableVersion)
                return Outdated($"The schema of table '{table.Name}'");
        }

        return null;

        double VersionOf(string key) => state.Schema.Versions.GetValueOrDefault(key);
    }

    private static Row? RowAt(CommitGroup group, TableState table, RecordKey key, SequentialRows? sequence = null) =>
        group.HasUsed(table, key) ? group.Find(table, key).Current : group.ReadStored(table, key, sequence);

    private static CommitResult.Rejected Blocked(TableState intents) => IntentConflict.Rejection(intents.Name);

    private static CommitResult.Rejected Outdated(string what) => new(CommitRejection.ConditionFailed, $"{what} {WriteCondition.StaleRead}");
}
