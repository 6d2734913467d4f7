using Harper.Actors.Databases;
using Harper.Actors.Operations.Data;
using Harper.Actors.Routing;
using Harper.Actors.Writing;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Memory;
using Harper.Core.Operations.Writes;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Harper.Tests.V5;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>
/// Writes and reads a fully sharded table through the real write pipeline and readers. Every result must be complete, and in the end every
/// row must be on exactly its replicas (rules 40 to 47, 52 and 53).
/// </summary>
internal sealed class FullyShardedWorkload : Workload
{
    /// <summary>The rows from this key on are put once and then only patched, so every result must have them.</summary>
    public const int FirstPermanent = 8;

    public static readonly TableName Table = new("order");

    /// <summary>Edges have the rows with an odd x.</summary>
    public static readonly RowCondition OfEdges = new("x", ["1", "3", "5", "7", "9"]);

    /// <summary>The row after the last key is never an edge's, although edges try to take it.</summary>
    private const int Keys = 14, Foreign = Keys;

    private readonly RowLedger _ledger;

    public FullyShardedWorkload(SimulatedCluster cluster) : base(cluster) => _ledger = NewLedger(Table);

    public override IEnumerable<StepSource> Steps =>
        [new(StepKind.WriteSharded, 60, Write), new(StepKind.ReadSharded, 40, Read), new(StepKind.ChangeSharding, 1, ChangeRule)];

    private ShardReplicas Replicas => Cluster.Get<ShardReplicas>();

    /// <summary>A replica whose disk was rolled back serves its old rows until a peer tells it.</summary>
    private bool MayBeStale => Setup.Has(Combinations.OlderFiles) && Cluster.HasLostFiles;

    /// <summary>It also lacks the rows that have moved to it since.</summary>
    private bool MayLackRows => MayBeStale && (Setup.Has(Feature.DiskRollback) || Replicas.ReportsLoss || Replicas.HasLostOnlyReplica);

    private static IEnumerable<int> PermanentKeys => Enumerable.Range(FirstPermanent, Keys - FirstPermanent);

    public static CommitRequest.Schema Sharding(string rule) => new([new SchemaEdit.Spread(Table, ResidencyRule.Parse(rule))]);

    public override void CreateTables(SimulatedNode first) =>
        first.Commit(new CommitRequest.Schema([.. Creation(Table).Edits, .. Sharding(NextRule()).Edits]));

    public override void Joining(SimulatedMember member) => (member as SimulatedOriginal)?.Node.Table(Table.Value);

    public override void Load()
    {
        foreach (var key in PermanentKeys) WriteNow(Nodes[0], [ClientWrite.Draw(Chance, key, WriteMode.Put)]);
        WriteNow(Nodes[0], [ClientWrite.Of(Foreign, WriteMode.Put, ("x", 2))]);
    }

    /// <summary>Waits for the acknowledgement.</summary>
    public void WriteNow(SimulatedNode node, List<ClientWrite> writes)
    {
        var writing = WriteAsync(Replicas.HolderOf(node)!, writes);
        Cluster.Until("the write has ended", () => writing.IsCompleted);
        writing.GetAwaiter().GetResult().OrThrow();
    }

    public override string? FindDifference() => _ledger.Keys.Select(FindDifference).FirstOrDefault(found => found is not null);

    private string? FindDifference(RecordKey key)
    {
        if (Setup.Has(Combinations.OlderFiles)) ReadAlarms(key);
        var stored = Nodes.ToDictionary(node => node, node => RowText.Stored(node, Table, key));
        var replica = Cluster.Cores.Find(node => stored[node] is { HasValues: true }) ?? Nodes[0];
        var (row, text) = (stored[replica], RowText.Of(stored[replica]));
        if (_ledger.FindDifference(replica, key, text) is { } wrong) return wrong;
        if (key == KeyCodec.FromNumber(Foreign) && text != "x=2") return "An edge has taken the row of another node";
        foreach (var original in Cluster.All.OfType<SimulatedOriginal>())
        {
            var values = (original.Node.RowOf(Table, key)?.Value ?? []).Where(each => each.Key != "id").Select(each => $"{each.Key}={each.Value}");
            if (_ledger.FindDifference(original, key, string.Join(' ', values)) is { } onHarper) return onHarper;
        }

        foreach (var (node, own) in stored)
        {
            var isWanted = row is not null && node.Role switch
            {
                // A row without a place stays with the nodes that have its key.
                NodeRole.Core => RowPlace.Includes(Replicas.TableOn(replica).Layout, node.Self, key, row, own is not null),
                NodeRole.Edge => OfEdges.Values.Contains(RowText.ValueOf(text, "x")!),
                _ => node.Role == NodeRole.Receiver,
            };
            if (RowText.Of(own) == (isWanted ? text : "") && own is not { IsPassing: true }) continue;
            if (node.Role == NodeRole.Edge && (KeepsLostWrite(node, key, own) || Nodes.Exists(each => IsInAlarm(each.Engine, key)))) continue;
            return $"A sharded row is wrong on a {node.Role} node\n{node} has ({RowText.Of(own)}), and {replica} ({text}): {_ledger.StoryOf(key)}";
        }

        return null;
    }

    /// <summary>A node that cannot tell whether a row was deleted keeps it with an alarm, or moves it to the quarantine (rule 47).</summary>
    private void ReadAlarms(RecordKey key)
    {
        foreach (var engine in Nodes.Select(node => (IDatabaseEngine)node.Engine))
        {
            if (IsInAlarm(engine, key)) _ledger.DoubtUpToLastReplacement(key);
            if (engine.Counts.QuarantinedTransactions > 0) _ledger.Doubt(key, (write, isReplicated) => !isReplicated && write.Mode != WriteMode.Delete);
        }
    }

    /// <summary>Whether a restored node has kept a record that may have been deleted. For a geo-pinned table the alarm names no key.</summary>
    private static bool IsInAlarm(IDatabaseEngine engine, RecordKey key) =>
        engine.Doubted(engine.Catalog.Find(Table)!, Doubt.Restored, int.MaxValue).Exists(doubted => doubted.Length == 0 || doubted == key);

    /// <summary>A hub can have passed on the last writes of a lost node, which no replica has received.</summary>
    private bool KeepsLostWrite(SimulatedNode edge, RecordKey key, Row? row) =>
        row is not null && row.Stamps.Any(stamp => stamp != default && !Nodes.Exists(node => node.Self == stamp.Origin))
        && _ledger.HasDoubts(key) && _ledger.FindDifference(edge, key, RowText.Of(row)) is null;

    private string NextRule()
    {
        var copies = Setup.Has(Feature.SingleReplica) ? Any([1, 1, 2]) : Any([2, 2, 3]);
        var by = Setup.Has(Feature.ShardByValue) ? Chance.Next(3) : 0;
        var rule = by == 0 ? $"\"copies\":{copies}" : $"\"copies\":{copies},\"by\":\"x\"";

        // Every node is inside the location, because forwarded requests are not simulated.
        var everyNode = string.Join(',', Enumerable.Range(2, 7).Select(last => $"\"127.0.0.{last}\""));
        if (Setup.Has(Feature.GeoPinned)) return $$"""{"strict":true,"nodes":[{{everyNode}}],{{rule}}}""";
        if (by == 2) return """{"copies":2,"by":"y","places":[{"value":1,"shard":1,"copies":2}]}""";
        return Chance.Next(4) == 0 ? """{"copies":2,"nodes":["127.0.0.3"]}""" : $"{{{rule}}}";
    }

    private string? ChangeRule()
    {
        if (AnyWriter(Table) is not { } node) return null;
        var rule = NextRule();
        node.Enqueue(Sharding(rule), _ => { });
        return $"{node} shards {Table} by {rule}";
    }

    private ClientWrite NextWrite(int key)
    {
        var write = ClientWrite.Draw(Chance, key, key < FirstPermanent ? null : Any([WriteMode.Patch, WriteMode.Update]));

        // A Harper node loses patches that cross a copy, in any kind of table.
        return Setup.Has(Feature.Harper4) && !write.Replaces ? ClientWrite.Draw(Chance, key, WriteMode.Put) : write;
    }

    private string? Write()
    {
        // Only the first node syncs then, and its writes must survive the power failures of their replicas.
        var member = Setup.Has(Feature.AsyncDurability) ? Nodes[0] : Any(Cluster.All);
        if (member is SimulatedOriginal original) return WriteOnHarper(original);
        if (member is not SimulatedNode { AcceptsWrites: true } node || Replicas.HolderOf(node) is not { } holder) return null;

        List<ClientWrite> writes = [.. SomeKeys(Keys).Select(NextWrite)];
        if (Setup.Has(Feature.GuardedShards) && node.Role == NodeRole.Edge) return WriteOnGuardedEdge(node, writes);
        if (Setup.Has(Feature.GuardedShards) && Chance.Next(8) == 0) writes = [new(KeyCodec.FromText("secret"), WriteMode.Put, ("x", 2))];

        // So many increments make their origins sum them early.
        var times = Setup.Has(Feature.HotCounter) && Chance.Next(2) == 0 ? 12 : 1;
        if (times > 1) writes = [ClientWrite.Of(FirstPermanent, WriteMode.Patch, ("+n", 1))];
        for (var i = 0; i < times; i++) Cluster.Calls.Watch(WriteAsync(holder, writes));
        return _ledger.Describe(node, writes) + (times > 1 ? $", {times} times" : "");
    }

    private string WriteOnHarper(SimulatedOriginal original)
    {
        var (node, x) = (original.Node, Chance.Next(10));
        var put = ClientWrite.Of(Chance.Next(Keys), WriteMode.Put, ("x", x));
        var change = new V5Change(node.Tick(), node.Name, node.Table(Table.Value), put.Key, ScriptedNode.PutAction, new() { ["x"] = (double)x });
        node.Take(change);
        _ledger.Add(put, new Stamp(change.Version, node.Name));
        return _ledger.Describe(original, [put]);
    }

    /// <summary>An edge keeps the writes that do not match its filter to itself, so it makes none.</summary>
    private string WriteOnGuardedEdge(SimulatedNode edge, List<ClientWrite> writes)
    {
        edge.CommitAll();
        if (Chance.Next(2) == 0) writes.Add(ClientWrite.Of(Foreign, WriteMode.Put, ("x", 1)));

        // Before its first copy, an edge also keeps the increments that follow a write which has moved the row out of its filter.
        var mayMoveOut = !Setup.Has(Feature.CounterRuns) || edge.Engine.Positions.Taken.Values.All(tables => tables.Allows(Table));
        var matching = writes.ConvertAll(write =>
            mayMoveOut && OfEdges.Matches(RowText.Stored(edge, Table, write.Key)) ? write : new ClientWrite(write.Key, WriteMode.Put, ("x", 1)));
        var text = _ledger.Send(edge, matching, isInDoubt: true);
        edge.CommitAll();
        return text;
    }

    private async Task<WriteResult> WriteAsync(SimulatedHolder holder, List<ClientWrite> writes)
    {
        var keys = new GeneratedKeys(new MemoryDatabases(holder.Self), holder.Self);
        var pipeline = new WritePipeline(holder.Self, keys, NoConfirmation.Instance, MemoryBudget.Unbounded)
        {
            Now = () => holder.Table.Now,
            PauseAsync = holder.PauseAsync,
        };
        pipeline.Add(new RoutedWrites((_, _) => holder.Table, keys));
        pipeline.Add(new Fence());
        var list = new WriteList(int.MaxValue, long.MaxValue);
        foreach (var write in writes) list.Add(write.To(Table));

        var mayReadDeleted = Replicas.HasUnnoticedRollback;
        var result = await pipeline.RunAsync(new PendingWrite(holder.Node, list, "client", default, default));

        // A patch keeps the deleted row that a rolled-back replica has served to it (known limits).
        foreach (var write in writes.Where(each => !each.Replaces && (mayReadDeleted || Replicas.HasUnnoticedRollback)))
            _ledger.DoubtUpToLastReplacement(write.Key);
        _ledger.Add(writes, result.Written);
        if (result.Written is not { } written || holder.Table.Definition is not { IsRouted: true } || MayLackRows) return result;
        foreach (var write in writes.Where((each, index) => !written.Done[index] && each.Key.CompareTo(KeyCodec.FromNumber(FirstPermanent)) >= 0))
            Assert.Fail($"The update of an existing sharded row is skipped\n{holder.Self}: {write}");
        return result;
    }

    private string? Read()
    {
        if (Replicas.HolderOf(Any(Nodes)) is not { Table.Definition.IsRouted: true } holder) return null;
        var keys = Chance.Next(3) == 0 ? null : SomeKeys(Keys);
        Cluster.Calls.Watch(keys is null ? ScanAsync(holder) : ReadAsync(holder, keys));
        return keys is null ? $"{holder.Self} scans {Table}" : $"{holder.Self} reads {string.Join(", ", keys)} of {Table}";
    }

    /// <summary>A read is whole and has what its node wrote before, or it says that it does not know.</summary>
    private async Task ReadAsync(SimulatedHolder holder, int[] numbers)
    {
        var keys = numbers.Select(number => KeyCodec.FromNumber(number)).ToList();
        var own = keys.ConvertAll(key => _ledger.LastReplacedBy(holder.Self, key));
        var found = await RoutedLookup.FindAsync(holder.Table, keys, default, default);
        foreach (var i in Enumerable.Range(0, keys.Count).Where(found.IsKnown))
        {
            Cluster.Reach(Branch.ShardedRead);
            if (numbers[i] >= FirstPermanent && !MayLackRows && !(found[i] is { Alive: true } row && PartialRow.IsWhole(row.Value)))
                Assert.Fail($"A read returns a sharded row without its base\n{holder.Self}: {_ledger.StoryOf(keys[i])}");

            if (Setup.Has(Feature.Purge) || MayBeStale || found[i] is not { } read || read.Base >= own[i].Stamp) continue;

            // A tombstone has no fixed replicas if an attribute decides the placement. It would not change a row of later patches.
            if (own[i].IsDelete && read.Stamps.All(stamp => stamp > own[i].Stamp) && read.Base == default) continue;
            Assert.Fail($"A read misses its node's own write\n{holder.Self} read ({RowText.Of(found[i])}): {_ledger.StoryOf(keys[i])}");
        }
    }

    private async Task ScanAsync(SimulatedHolder holder)
    {
        var reader = new RoutedReader(holder.Table.Routed, holder.Table.Definition!, holder.NowMs);
        var scan = new RoutedScan(reader, StretchQuestion.OfKeys(default, false), null);
        List<RecordKey> found = [];
        for (var isLast = false; !isLast;)
        {
            (var records, isLast) = await scan.NextAsync(Chance.Next(2, 20), default);
            found.AddRange(records.Select(record => record.Key));
        }

        if (!MayLackRows && !found.SequenceEqual(found.Union(PermanentKeys.Select(key => KeyCodec.FromNumber(key))).Order()))
            Assert.Fail($"A scan of a sharded table is incomplete\n{holder.Self} found {string.Join(' ', found.Select(ReplicationTrace.Text))}");
    }

    /// <summary>A draining node also rejects the writes that were still fetching rows.</summary>
    private sealed class Fence : WritePolicy
    {
        public override bool Concerns(IDatabaseHandle database, WriteList writes) => true;

        public override Task<CommitResult>? DecideAsync(PendingWrite write, CommitRequest.Local request) =>
            write.Database is SimulatedNode { IsDraining: true }
                ? Task.FromResult<CommitResult>(new CommitResult.Rejected(CommitRejection.Stopping, "it drains"))
                : null;
    }
}
