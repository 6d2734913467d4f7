using System.Collections.Immutable;
using Harper.Actors.Agreement;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Support;

namespace Harper.Tests.Simulation;

/// <summary>The transactions that take several Raft commits: table rewrites (ADR 35) and those with write intents (ADR 46).</summary>
internal sealed class StagedTransactions(SimulatedCluster cluster, SchemaOracle oracle)
{
    private const int CommitAttempts = 3;

    private Task _running = Task.CompletedTask, _cleaning = Task.CompletedTask;

    public bool IsBusy => !_running.IsCompleted || !_cleaning.IsCompleted;

    public bool BeginRewrite(SimulatedNode node, ModelTable source, DatabaseSchema after, TableDeclaration target)
    {
        if (IsBusy) return false;
        cluster.Calls.Watch(_running = RewriteAsync(node, source, after, target));
        return true;
    }

    public string? BeginLarge(SimulatedNode node, ModelTable table)
    {
        if (IsBusy || !node.Engine.Catalog.Schema.IntentTables.IsEmpty) return null;
        var changes = Enumerable.Range(0, SchemaWorkload.Keys).Where(_ => cluster.Chance.Next(3) > 0)
            .ToDictionary(key => key, key => cluster.Chance.Next(4) == 0 && table.Rows.ContainsKey(key) ? null : table.NewRow(cluster.Chance));
        cluster.Calls.Watch(_running = WriteIntentsAsync(node, table, changes));
        var texts = changes.Select(change => $"k{change.Key}({(change.Value is { } row ? table.TextOf(row) : "deleted")})");
        return $"a large transaction writes {table.Name}: {string.Join(' ', texts)}";
    }

    /// <summary>Stands for <c>LeftStages</c>, which drops the staging table of a rewrite that was interrupted.</summary>
    public void CleanUp()
    {
        if (IsBusy || cluster.Get<SimulatedRaft>().Current is not { IsLeading: true, Leader.Node: { Replica.ServesAllReads: true } leader }) return;
        var catalog = leader.Engine.Catalog;
        if (catalog.Hidden.Values.Where(IsOfRewrite).MinBy(table => table.Id) is not { } stage) return;
        cluster.Calls.Watch(_cleaning = ClientOn(leader).CommitAsync(IntentResolution.Drop(catalog, [stage])));

        static bool IsOfRewrite(TableDefinition table) =>
            HiddenTables.IsStage(table.Name.Value) && !HiddenTables.HoldsIntents(table.Name) && !SqlWorkload.AllTables.Contains(table.Declaration?.Name);
    }

    private SimulatedLeaderClient ClientOn(SimulatedNode node) => new(cluster, node);

    private async Task RewriteAsync(SimulatedNode node, ModelTable source, DatabaseSchema after, TableDeclaration target)
    {
        var (begin, stage, swapped) = Declaring.Staging(target, cluster.NextGuid());
        var swap = Declaring.Changing(node.Engine.Catalog, _ => after.With(swapped))
            .HavingRead(source.Name, AgreedOrigin.LatestIn(node.Engine.Positions.Through));
        var rewritten = source with { Declaration = swapped };
        var isRolledBack = cluster.Chance.Next(6) == 0;

        // The declaration of the staging table comes with its first rows.
        var writes = source.Rows.Select(row => rewritten.Put(row.Key, row.Value, into: stage)).Prepend(begin);
        foreach (var batch in writes.Chunk(cluster.Chance.Next(1, 6)))
            if (await ClientOn(node).CommitAsync(batch) is not CommitResult.Written) return;

        for (var attempt = 0; attempt < CommitAttempts && !isRolledBack; attempt++)
        {
            if (oracle.StateOn(node)?.Tables is not { } tables || !node.Engine.Catalog.Schema.IntentTables.IsEmpty) return;
            var isUnchanged = tables.TryGetValue(source.Name, out var now) && RowText.Difference(now.Texts(), source.Texts()) is null;
            var result = isUnchanged ? tables.Remove(source.Name).SetItem(swapped.Name, rewritten) : null;
            if (!await oracle.CommitAsync(node, result, swap.Writes, mayConflict: true)) continue;
            cluster.Reach(Branch.TableRewritten);
            return;
        }
    }

    /// <summary>The leader drops uncommitted intents as soon as their lock is free.</summary>
    private async Task WriteIntentsAsync(SimulatedNode node, ModelTable table, Dictionary<int, ImmutableDictionary<int, int>?> changes)
    {
        var name = HiddenTables.IntentsOf(table.Name, cluster.NextGuid());
        var version = node.Engine.Catalog.Schema.Versions[table.Declaration.RowKey];
        var holder = new LockHolder(ClientOn(node), cluster.NextGuid());
        try
        {
            var request = new LockRequest(LockStep.Take) { Wanted = [WantedLock.OfIntents(node.Name, name, isOwner: true)] };
            if (!(await holder.TakeAsync(node.Name, request, null, default)).IsServed) return;
            if (oracle.StateOn(node) != oracle.Latest || oracle.Latest.Tables.GetValueOrDefault(table.Name) != table) return;
            await WriteIntentsAsync(node, holder, name, new IntentState(cluster.NextGuid(), 0, version, "client"), table, changes);
        }
        finally
        {
            holder.EndTransaction();
        }
    }

    private async Task WriteIntentsAsync(
        SimulatedNode node, LockHolder holder, TableName name, IntentState state, ModelTable table, Dictionary<int, ImmutableDictionary<int, int>?> changes)
    {
        var declared = table.Declaration.Emptied() with { StagedAs = name.Value, Intents = state };
        if (!await oracle.CommitAsync(node, oracle.Latest.Tables, [new SchemaRow(declared.RowKey, declared).ToWrite()], holder: holder)) return;
        if (node.Engine.Catalog.Hidden.GetValueOrDefault(name) is not { } intents) return;

        foreach (var batch in changes.Select(change => IntentOf(change.Key, change.Value)).Chunk(cluster.Chance.Next(2, 6)))
        {
            batch[0] = batch[0] with { Condition = new WriteCondition { UnmodifiedSince = AgreedOrigin.LatestIn(node.Engine.Positions.Through) } };
            if (await ClientOn(node).CommitAsync(batch, holder, LockStep.Write) is not CommitResult.Written) return;
        }

        for (var attempt = 0; attempt < CommitAttempts; attempt++)
        {
            if (oracle.StateOn(node)?.Tables is not { } tables || !tables.TryGetValue(table.Name, out var now)) return;
            var changed = changes.Aggregate(now, (all, change) => all.With(change.Key, change.Value));
            var commit = new OwnIntents(state.Owner, [intents], []).Writes;
            if (!await oracle.CommitAsync(node, tables.SetItem(table.Name, changed), commit, mayConflict: true, holder)) continue;
            cluster.Reach(Branch.IntentsCommitted);
            return;
        }

        LocalWrite IntentOf(int key, ImmutableDictionary<int, int>? row)
        {
            var put = table.Put(key, row ?? [], into: name.Value);
            if (row is not null) return put with { Mode = table.Rows.ContainsKey(key) ? WriteMode.Update : WriteMode.Insert };
            return put with { Mode = WriteMode.Delete, Value = WriteIntents.Deletion("id", put.Value.Values.Span, new RecordBuilder(new ShapeCache())) };
        }
    }
}
