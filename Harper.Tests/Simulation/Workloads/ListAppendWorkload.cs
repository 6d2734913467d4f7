using Harper.Actors.Agreement;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Histories;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>Concurrent transactions read and append to lists on any node. Their history must be strictly serializable.</summary>
internal sealed class ListAppendWorkload(SimulatedCluster cluster) : Workload(cluster)
{
    private const int Keys = 6, MostClients = 8, Attempts = 3;

    public static readonly TableName Table = new("list");

    private readonly List<ListTransaction> _history = [];
    private int _clients, _values;

    /// <summary>Orders the beginnings and ends of transactions, of which several can share a millisecond.</summary>
    private int _events;

    public override IEnumerable<StepSource> Steps => [new(StepKind.AppendToLists, 30, Begin)];

    public override void CreateTables(SimulatedNode first)
    {
        var table = Declaring.Table(Table.Value).WithColumn(new("v", new ColumnType(TypeFamily.Text)));
        if (Setup.Has(Feature.ReadLeases)) table = table with { ReadLeases = true };
        Cluster.Calls.Watch(ClientOn(first).CommitAsync(Declaring.Changing(first.Engine.Catalog, schema => schema.With(table)).Writes));
    }

    public override string? FindDifference() => _clients > 0 ? "A transaction on lists never ends" : null;

    public override void CheckHistory()
    {
        foreach (var node in Nodes)
        {
            var reads = Enumerable.Range(0, Keys).Select(key => new ListStep(key, null, Read(node, key)));
            _history.Add(new ListTransaction(++_events, ++_events, TransactionOutcome.Committed, [.. reads]));
        }

        if (ListAppendChecker.FindAnomaly(_history) is { } anomaly) Assert.Fail($"The history of the lists is not strictly serializable\n{anomaly}");
    }

    private static LocalWrite Put(int key, int[] list) => Declaring.Put(Table.Value, $"k{key}", ("v", string.Join(',', list)));

    private static int[] Read(SimulatedNode node, int key) =>
        RowText.ValueOf(RowText.Of(RowText.Stored(node, Table, KeyCodec.FromText($"k{key}"))), "v") is { } text
            ? Array.ConvertAll(text.Split(','), int.Parse)
            : [];

    private static bool Serves(SimulatedNode node) => node.Engine.Catalog.Find(Table) is { } table && node.Replica.Allows(ReplicaUse.ReadCurrent, table);

    private string? Begin()
    {
        List<string> texts = [];
        for (var count = Chance.Next(1, 4); count > 0 && _clients < MostClients && AnyWriter(Table) is { } node; count--)
        {
            // A leased table is invalid while it is written, so it is written seldom.
            var odds = Setup.Has(Feature.ReadLeases) ? 12 : 2;
            var plan = SomeKeys(Keys).Select(key => new ListStep(key, Chance.Next(odds) == 0 ? ++_values : null)).ToList();
            texts.Add($"{node} {string.Join(", ", plan.Select(step => step.Appended is { } value ? $"{step.Key} += {value}" : $"reads {step.Key}"))}");
            Cluster.Calls.Watch(RunAsync(node, plan));
        }

        return texts is [] ? null : $"lists: {string.Join("; ", texts)}";
    }

    private async Task RunAsync(SimulatedNode node, List<ListStep> plan)
    {
        var began = ++_events;
        List<ListStep> done = [];
        _clients++;
        var takesLocks = Setup.Has(Feature.RowLocks) && Chance.Next(3) > 0;
        var outcome = await (takesLocks ? RunWithLocksAsync(node, plan, done) : RunOptimisticAsync(node, plan, done));
        _clients--;
        _history.Add(new ListTransaction(began, ++_events, outcome, done));
    }

    /// <summary>Commits on condition that no list has changed since it was read.</summary>
    private async Task<TransactionOutcome> RunOptimisticAsync(SimulatedNode node, List<ListStep> plan, List<ListStep> done)
    {
        var isLocal = plan.TrueForAll(step => step.Appended is null) && Chance.Next(4) > 0;
        var mustAsk = isLocal && !HasReadLease(node);
        if ((mustAsk && !await ClientOn(node).CatchUpAsync()) || !Serves(node)) return TransactionOutcome.Aborted;
        var writes = plan.ConvertAll(step => Execute(node, step, done));
        return isLocal ? TransactionOutcome.Committed : await CommitAsync(node, new CommitRequest.Local([.. writes], "client"));
    }

    private bool HasReadLease(SimulatedNode node)
    {
        if (!Setup.Has(Feature.ReadLeases) || !Cluster.Get<SimulatedRaft>().ProcessOf(node).Tables.Leases.Cover(node.Name, [Table])) return false;
        if (Cluster.Get<SimulatedRaft>().Current!.Leader.Node != node) Cluster.Reach(Branch.LeasedRead);
        return true;
    }

    /// <summary>Locks each list before it reads it, and writes without conditions. So only the locks keep the history serializable.</summary>
    private async Task<TransactionOutcome> RunWithLocksAsync(SimulatedNode node, List<ListStep> plan, List<ListStep> done)
    {
        var holder = new LockHolder(ClientOn(node), Cluster.NextGuid());
        List<LocalWrite> writes = [];
        try
        {
            foreach (var step in plan)
            {
                var mode = step.Appended is null ? LockMode.ForShare : LockMode.ForUpdate;
                var row = WantedLock.OfRow(node.Name, Table, Put(step.Key, []).Key, mode);
                var wanted = holder.Missing([WantedLock.OfTable(node.Name, Table, LockMode.RowExclusive), row]);
                var request = new LockRequest(LockStep.Take) { Wanted = wanted, ReadsOnlyLockedRows = true };
                if (!(await holder.TakeAsync(node.Name, request, null, default)).IsServed || !Serves(node)) return TransactionOutcome.Aborted;
                var write = Execute(node, step, done);
                if (step.Appended is not null) writes.Add(write with { Condition = null });
            }

            // The commit of a reader must also find its locks still held.
            var result = await ClientOn(node).CommitAsync(writes is [] ? [Put(Keys, [])] : writes, holder);
            if (result is not CommitResult.Written) return result is null ? TransactionOutcome.Unknown : TransactionOutcome.Aborted;
            Cluster.Reach(Branch.CommittedUnderLocks);
            return TransactionOutcome.Committed;
        }
        catch (OperationError)
        {
            return TransactionOutcome.Aborted;
        }
        finally
        {
            holder.EndTransaction();
        }
    }

    private static LocalWrite Execute(SimulatedNode node, ListStep step, List<ListStep> done)
    {
        var list = Read(node, step.Key);
        done.Add(new ListStep(step.Key, null, list));
        var asRead = WriteCondition.AsRead(list is [] ? null : RecordTag.Of(Put(step.Key, list).Value, ["v"]), ["v"]);
        if (step.Appended is not { } value) return Put(step.Key, []) with { Mode = WriteMode.Check, Condition = asRead };
        done.Add(step);
        return Put(step.Key, [.. list, value]) with { Condition = asRead };
    }

    /// <summary>Retries under the same idempotency key while the outcome is unknown.</summary>
    private async Task<TransactionOutcome> CommitAsync(SimulatedNode node, CommitRequest.Local request)
    {
        var name = new WriteName($"{++_events}", (long)Cluster.Time, IsInDoubt: false);
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            switch (await ClientOn(node).CommitAsync(request with { Name = name with { IsInDoubt = attempt > 0 } }))
            {
                case CommitResult.Written:
                    Cluster.Reach(Branch.ListAppended);
                    return TransactionOutcome.Committed;
                case CommitResult.Rejected rejected when attempt == 0 || rejected.Reason != CommitRejection.Stopping:
                    return TransactionOutcome.Aborted;
            }

            await Cluster.Calls.WaitAsync(() => false, Chance.Next(2000));
        }

        return TransactionOutcome.Unknown;
    }
}
