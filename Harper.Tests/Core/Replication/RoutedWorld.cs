using System.Collections.Immutable;
using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Data;
using Harper.Actors.Routing;
using Harper.Actors.Writing;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Tests.Core.Convergence;
using Harper.Tests.Support;
using Harper.Tests.V5;
using Xunit;

namespace Harper.Tests.Core.Replication;

/// <summary>What may happen in a <see cref="RoutedWorld"/> beside writes, reads, cuts, kills, trimmed logs and a node that joins.</summary>
/// <param name="Rules">The table begins with one of these, and gets others on any node.</param>
/// <param name="Settles">Minutes pass, and nodes forget tombstones and add counters up.</param>
/// <param name="Counts">One counter gets so many additions that their origins sum them early.</param>
/// <param name="Syncs">False: only the first node syncs, and it takes all writes. The others lose power when they are killed.</param>
internal sealed record RoutedTraits(string[] Rules, bool Settles = false, bool Loses = false, bool Counts = false, bool Syncs = true)
{
    /// <summary>Nodes drain, and go for good as soon as the rules let them.</summary>
    public bool Drains { get; init; }

    /// <summary>The cluster grows to seven and drains to two, until no first node is left.</summary>
    public bool ReplacesAll { get; init; }

    /// <summary>Nodes that join outside of the centre, at any time.</summary>
    public Attaching[] Attaches { get; init; } = [];

    /// <summary>A node is lost while records are deleted and the routing ends, and then returns.</summary>
    public bool EndsRouting { get; init; }

    /// <summary>The hubs judge the writes of the edge.</summary>
    public bool Guards { get; init; }

    /// <summary>A record enters the filter of the edge while the only node with one of its writes is out of reach.</summary>
    public bool HidesWrite { get; init; }

    /// <summary>In the end a replica gets an older disk back; null: none does. An attached node is the writer of what it loses.</summary>
    public SetBackCourse? SetsBack { get; init; }

    /// <summary>Every other node reports as an earlier version does, so it is asked for no runs and is no witness.</summary>
    public bool HasEarlierNodes { get; init; }
}

/// <summary>What follows when a replica has lost rows that it had confirmed, or vouched for.</summary>
public enum SetBackCourse
{
    /// <summary>No log has them any more, and the replica meets their writer first.</summary>
    MeetsWriter,

    /// <summary>The writer goes on without the replica, and trims its log beyond what that has confirmed.</summary>
    LogIsTrimmedFirst,

    /// <summary>The writer is killed before the replica is back, and again as soon as they have met.</summary>
    WriterRestarts,

    /// <summary>The replica copies from another node, and is killed, before it meets the writer.</summary>
    CopiesFirst,

    /// <summary>The logs are whole, and another node relays the writes first.</summary>
    IsRelayedFirst,

    /// <summary>All replicas but the writer have lost them. One hears that from the writer, which is then out of reach for a while.</summary>
    AllHaveLost,

    /// <summary>Nobody has written. The lost rows were handed over to the replica under a new rule.</summary>
    WereHandedOver,

    /// <summary>Their writer has left the cluster for good.</summary>
    WriterIsGone,
}

/// <summary>A cluster with a routed table in virtual time, from a seed. Engine, sessions, steering, keepers, writers and readers are the real ones.</summary>
internal sealed class RoutedWorld : SimulatedNetwork
{
    /// <summary>Keys from here on are put once and then only patched, so every answer must have them.</summary>
    private const int FirstLasting = 8, Keys = 14;

    private static readonly TableName Table = ModelWorld.Table;

    /// <summary>Two records that are never the edge's. It tries to take the first, and must not hear of the second.</summary>
    private static readonly RecordKey Coveted = KeyCodec.FromNumber(Keys), Secret = KeyCodec.FromNumber(Keys + 1);

    private readonly RoutedTraits _traits;
    private readonly ModelChanges _changes;
    private readonly RoutedLedger _ledger = new();
    private readonly List<SimulatedNode> _nodes = [];
    private readonly Dictionary<SimulatedNode, SimulatedHolder> _holders = [];
    private readonly HashSet<(int, int)> _cut = [];
    private readonly List<(SimulatedHolder Asker, NodeName Asked, Func<bool> Step, Action Fail)> _calls = [];
    private readonly List<Task> _watched = [];
    private NodeName? _gone;
    private bool _isHealed = true;
    private bool _arePollsLate;
    private SimulatedNode? _leaving;
    private SimulatedOriginal? _original;

    public RoutedWorld(int seed, RoutedTraits traits) : base(seed)
    {
        (_traits, _changes) = (traits, new ModelChanges(Chance));
        for (var count = traits.HidesWrite ? 4 : Chance.Next(3, 5); count > 0; count--) Join();
        var spec = new TableSpec(Table, "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true)]);
        _nodes[0].Enqueue(new CommitRequest.Schema([new SchemaEdit.CreateTable(spec), NextRule()]), _ => { });
        _nodes[0].CommitSome(1);
    }

    /// <summary>The members, with one that is gone but not yet removed.</summary>
    public List<SimulatedNode> Known { get; } = [];

    /// <summary>How many reads were answered, and how many rows the slow path has handed over.</summary>
    public (int Reads, long Handed) Done { get; private set; }

    /// <summary>The nodes whose peers have all their writes, and which hand their rows over or have left.</summary>
    public HashSet<NodeName> Drained { get; } = [];

    /// <summary>The nodes that have got an older disk back.</summary>
    public HashSet<NodeName> SetBackNodes { get; } = [];

    /// <summary>Null: all nodes are central.</summary>
    public SimulatedAttachments? Attached => _traits.Attaches.Length == 0 ? null : field ??= new(_nodes, _traits.Guards);

    private int Central => _nodes.Count(node => node.Index < (int)Attaching.Leaf);

    public override Harper.Core.Edges.RowFilter? RowsBetween(SimulatedMember one, SimulatedMember other) => Attached?.RowsBetween(one, other);

    public override SuppliedTables? SuppliedTo(SimulatedMember receiver, SimulatedNode sender) =>
        Math.Max(receiver.Index, sender.Index) < (int)Attaching.Leaf ? null : new(receiver.Self, _ => HolderOf(sender)!.Table);

    public override bool IsGone(NodeName name) => name == _gone || (Drained.Contains(name) && name != _leaving?.Self);

    public override void Logged(SimulatedNode node, ImmutableArray<LoggedTransaction> logged)
    {
        foreach (var transaction in logged) _ledger.Note(node.Self, transaction);
    }

    public override void Received(SimulatedNode node, CommitRequest request)
    {
        if (request is CommitRequest.FilteredRows rows) Assert.DoesNotContain(rows.Changes, each => each.Copied.Change.Key == Secret);
    }

    public RoutingReport ReportOf(SimulatedHolder holder)
    {
        var report = holder.Table.Routed.Steering.Report();
        if (_traits.HasEarlierNodes && holder.Node.Index % 2 == 1) return report with { Runs = null };
        return _arePollsLate ? report with { Runs = report.Runs!.Remove(holder.Self) } : report;
    }

    /// <summary>The task may end with an error for its caller, but with no other exception.</summary>
    public void Watch(Task task) => _watched.Add(task);

    public Task Pause(SimulatedHolder holder, int milliseconds)
    {
        var (paused, until) = (new TaskCompletionSource(), Time + milliseconds);
        _calls.Add((holder, holder.Self, () => Time >= until && paused.TrySetResult(), paused.SetResult));
        return paused.Task;
    }

    /// <summary>The question arrives at some later step, and its answer at another.</summary>
    public Task<ReadOnlyMemory<byte>> Call(SimulatedHolder asker, NodeName asked, Func<SimulatedHolder, Task<ReadOnlyMemory<byte>>> answer)
    {
        var answered = new TaskCompletionSource<ReadOnlyMemory<byte>>();
        Task<ReadOnlyMemory<byte>>? answering = null;
        _calls.Add((asker, asked, Step, Fail));
        return answered.Task;

        void Fail() => answered.SetException(new OperationError(502, "no answer"));

        bool Step()
        {
            if (_nodes.Find(node => node.Self == asked) is not { } node || HolderOf(node) is not { } holder || !IsLinked(asker.Node, node)) Fail();
            else if (answering is null) answering = answer(holder);
            else if (answering.IsCompleted) answered.SetFromTask(answering);
            return answered.Task.IsCompleted;
        }
    }

    /// <summary>Writes the lasting records, lets everything happen, heals the cluster, and compares it with the ledger.</summary>
    public void Run(int steps)
    {
        ComeToRest();
        foreach (var key in Enumerable.Range(FirstLasting, Keys - FirstLasting))
            Write(Any(), [new LocalWrite(Table, KeyCodec.FromNumber(key), WriteMode.Put, _changes.NextPut().Value)]);
        if (_traits.Guards) Write(Any(), [PutOf(Coveted, x: 2)]);
        ComeToRest();
        _isHealed = false;
        if (_traits.EndsRouting) EndRoutingWithout(_nodes[^1]);
        var early = _traits.Attaches.Length == 0 || _traits.HidesWrite ? 0 : Chance.Next(steps / 3);
        for (var i = 0; i < early; i++) Happen();
        if (_traits.Attaches is [Attaching.Original]) _original = new SimulatedOriginal(this, (int)Attaching.Original, 0.5, PeerKind.Original4, isEarly: false);
        else _nodes.AddRange(_traits.Attaches.Select(kind => new SimulatedNode(this, (int)kind, Chance.Next(-20, 20), sync: true)));
        _original?.Node.Table(Table.Value);
        if (_traits.HidesWrite) EnterWithout(_nodes[2], other: _nodes[3]);
        for (var i = early; i < steps; i++) Happen();
        if (_traits.EndsRouting) _nodes.ForEach(node => node.Enqueue(new CommitRequest.Schema([NextRule()]), _ => { }));
        if (_traits.ReplacesAll) ReplaceAll();
        if (_traits.Loses) Lose(Any());
        if (_traits.Drains && Drained.Count == 0) _leaving ??= Any();
        _cut.Clear();
        _isHealed = true;
        ComeToRest();
        if (_traits.SetsBack is { } course)
        {
            var (replica, writer) = Attached is null ? (_nodes[^1], _nodes[0]) : (_nodes[0], _nodes.MaxBy(node => node.Index)!);
            SetBack(course, replica, writer);
        }

        Done = Done with { Handed = Done.Handed + _holders.Values.Sum(holder => holder.Table.Status.Handed) };
    }

    private void Happen()
    {
        for (var i = Chance.Next(150); i > 0; i--) Move();
        if (_traits.EndsRouting && _holders.Values.Select(holder => holder.Table.Routed.Routing?.Loss).Max() is { } loss) Assert.Fail($"false alarm: {loss}");
        var node = Any();
        switch (Chance.Next(100))
        {
            case < 25 when _traits.Counts: Count(node); break;
            case < 8 when _original is not null: WriteOnOriginal(Chance.Next(Keys), Chance.Next(10)); break;
            case < 15 when _traits.Guards && _nodes.Find(IsEdge) is { } edge: Write(edge, [.. SomeKeys().Select(NextWrite), PutOf(Coveted, x: 1)]); break;
            case < 20 when _traits.Guards: Write(_nodes[2], [PutOf(Secret, x: 2)]); break;
            case < 40: Write(node, [.. SomeKeys().Select(NextWrite)]); break;
            case < 60 when HolderOf(node) is { Table.Definition.IsRouted: true } holder: Watch(ReadAsync(holder)); break;
            case < 70 when HolderOf(node) is { Table.Definition.IsRouted: true } holder: Watch(ScanAsync(holder)); break;
            case >= 70 and < 74: Toggle(node, Any()); break;
            case 74: _nodes.ForEach(other => Cut(node, other)); break;
            case 75 or 76: _cut.Clear(); break;
            case 77 or 78: Kill(node); break;
            case 79 or 80 when Sessions.Count > 0: Sessions[Chance.Next(Sessions.Count)].Close("cut"); break;
            case 81 when SimulatedAttachments.Is(node, Attaching.Edge): break;
            case 81 when node.Engine.ReadLog(0, int.MaxValue).Transactions is { Length: > 3 } log: node.Trim(log[Chance.Next(log.Length)].Position); break;
            case 82 when SimulatedAttachments.Is(node, Attaching.Receiver): break;
            case 82 when Chance.Next(2) == 0: node.Enqueue(new CommitRequest.Schema([NextRule()]), _ => { }); break;
            case 83 when Central + Drained.Count < 5 && Chance.Next(2) == 0: Join(); break;
            case 84 or 85: Time += _traits.Settles ? 100_000 : 8_000; break;
            case 86 or 87 or 88 when _traits.Drains && _nodes.Count > 2: _leaving ??= node; break;
            case > 85 when _traits.Settles: node.Enqueue(new CommitRequest.Settle(Everywhere()), _ => { }); break;
        }
    }

    private void Move()
    {
        Time += Chance.Next(5);
        if (_leaving is { } leaving && Chance.Next(20) == 0) Drain(leaving);
        var (receiver, sender) = (Any(), Any());
        if (receiver.HasCommits && Chance.Next(2) == 0) receiver.CommitSome(Chance.Next(1, 5));
        if (Chance.Next(5) == 0) HolderOf(sender)?.Work(Chance);
        if (_calls.Count > 0)
        {
            var call = _calls[Chance.Next(_calls.Count)];
            var isLost = !_isHealed && Chance.Next(150) == 0;
            if (isLost) call.Fail();
            if (isLost || call.Step()) _calls.Remove(call);
        }

        foreach (var ended in _watched.FindAll(task => task.IsCompleted))
            if (_watched.Remove(ended) && ended.Exception?.InnerException is { } failure and not OperationError) Assert.Fail($"{failure}\n{State()}");
        Exchange(receiver, sender);
        if (_original is not null && receiver == sender) Exchange(_original, sender);
        if (_original is not null && receiver == sender) Exchange(receiver, _original);
    }

    private void Exchange(SimulatedMember receiver, SimulatedMember sender)
    {
        if (receiver == sender || !IsLinked(receiver, sender) || SimulatedAttachments.Is(sender, Attaching.Receiver)) return;
        if (Between(receiver, sender) is not { } session) Dial(receiver, sender);
        else if (Chance.Next(3) == 0) session.Advance();
        else session.Step(Chance.Next(10));
    }

    private void ComeToRest()
    {
        for (var end = Time + (Attached is null ? 120_000 : 400_000); ;)
        {
            for (var i = 0; i < 300; i++) Move();
            var why = _nodes.Exists(node => node.HasCommits) || !Sessions.TrueForAll(session => session.IsIdle) ? "the sessions do not rest" : Misplaced();
            if (why is null) return;
            if (Time > end) Assert.Fail($"{why}\n{State()}");
            Time += 500;
        }
    }

    private SimulatedNode Any() => _nodes[Chance.Next(_nodes.Count)];

    private IEnumerable<int> SomeKeys() => Enumerable.Range(0, Keys).OrderBy(_ => Chance.Next()).Take(Chance.Next(1, 4));

    private SchemaEdit.Spread NextRule() => new(Table, ResidencyRule.Read(JsonElement.Parse(_traits.Rules[Chance.Next(_traits.Rules.Length)])));

    private LocalWrite NextWrite(int key)
    {
        var change = _changes.Next();
        while (key >= FirstLasting && change.Kind != ChangeKind.Patch) change = _changes.Next();

        // An original loses patches that cross a copy in any table, which MixedWorld is about.
        if (_traits.Attaches is [Attaching.Original] && change.Kind == ChangeKind.Patch) change = _changes.NextPut();
        var mode = change.Kind switch
        {
            ChangeKind.Delete => WriteMode.Delete,
            ChangeKind.Put => key < FirstLasting && Chance.Next(3) == 0 ? WriteMode.Insert : WriteMode.Put,
            _ => Chance.Next(3) == 0 ? WriteMode.Update : WriteMode.Patch,
        };
        return new LocalWrite(Table, KeyCodec.FromNumber(key), mode, change.Value);
    }

    private static bool IsEdge(SimulatedNode node) => SimulatedAttachments.Is(node, Attaching.Edge);

    private static LocalWrite PutOf(RecordKey key, int x) => new(Table, key, WriteMode.Put, Support.Records.Record(("x", x)));

    private void WriteOnOriginal(int key, int x)
    {
        var (node, put) = (_original!.Node, PutOf(KeyCodec.FromNumber(key), x));
        var change = new V5Change(node.Tick(), node.Name, node.Table(Table.Value), put.Key, ScriptedNode.PutAction, new() { ["x"] = (double)x });
        node.Take(change);
        _ledger.Note(new Stamp(change.Version, node.Name), new Change(Table, put.Key, ChangeKind.Put, put.Value));
    }

    /// <summary>An edge keeps the writes to itself that it does not give, so it makes none.</summary>
    private static void WriteOwn(SimulatedNode edge, ImmutableArray<LocalWrite> writes)
    {
        edge.CommitSome(int.MaxValue);
        var given = writes.Select(write => SimulatedAttachments.Own.Matches(RowOf(edge, write.Key)) ? write : PutOf(write.Key, x: 1));
        edge.Enqueue(new CommitRequest.Local([.. given], null), _ => { });
        edge.CommitSome(1);
    }

    private void Count(SimulatedNode node)
    {
        var add = new LocalWrite(Table, KeyCodec.FromNumber(FirstLasting), WriteMode.Patch, Support.Records.Record(("n", Counter.EncodeAdd(1))));
        for (var i = 0; i < 12; i++) Write(node, [add]);
    }

    private void Write(SimulatedNode node, ImmutableArray<LocalWrite> writes)
    {
        if (SimulatedAttachments.Is(node, Attaching.Receiver)) return;
        if (!_traits.Syncs) node = _nodes[0];
        if (_traits.Guards && IsEdge(node) && HolderOf(node) is not null) WriteOwn(node, writes);
        else if (node != _leaving && HolderOf(node) is { } holder) Watch(WriteAsync(holder));

        async Task WriteAsync(SimulatedHolder at)
        {
            var (keys, list) = (new GeneratedKeys(new MemoryDatabases(node.Self), node.Self), new WriteList(int.MaxValue, long.MaxValue));
            var pipeline = new WritePipeline(node.Self, keys, NoConfirmation.Instance, MemoryBudget.Unbounded)
            {
                Now = () => at.Table.Now,
                PauseAsync = at.Table.Holders.PauseAsync,
            };
            pipeline.Add(new RoutedWrites((_, _) => at.Table, keys));
            pipeline.Add(new Fence(this));
            foreach (var write in writes) list.Add(write);
            var result = await pipeline.RunAsync(new PendingWrite(node, list, "HDB_ADMIN", default, default)).ConfigureAwait(false);
            if (result.Written is not { } written || _isHealed || at.Table.Definition is not { IsRouted: true }) return;
            foreach (var (write, isDone) in writes.Zip(written.Done))
                Assert.True(isDone || write.Key.CompareTo(KeyCodec.FromNumber(FirstLasting)) < 0, $"{node.Self} skipped the update of {write.Key}");
        }
    }

    /// <summary>A read is whole and has what its node wrote before, or it says that it does not know.</summary>
    private async Task ReadAsync(SimulatedHolder holder)
    {
        var numbers = SomeKeys().ToList();
        var keys = numbers.ConvertAll(number => KeyCodec.FromNumber(number));
        var own = keys.ConvertAll(key => _ledger.LastBaseBy(holder.Self, key));
        var found = await RoutedLookup.FindAsync(holder.Table, keys, default, default).ConfigureAwait(false);
        foreach (var i in Enumerable.Range(0, keys.Count).Where(found.IsKnown))
        {
            Done = Done with { Reads = Done.Reads + 1 };
            var isWhole = numbers[i] < FirstLasting || (found[i] is { Alive: true } row && PartialRow.IsWhole(row.Value));
            Assert.True(isWhole, $"{holder.Self} read a record without its base: {_ledger.StoryOf(keys[i])}");

            // A tombstone may be forgotten, and has no place where an attribute decides.
            var hasOwn = _traits.Settles || found[i] is null || found[i]!.Base >= own[i];

            // A late put of the original makes a former form anew, for which its place answers while the place of the newer form is silent.
            hasOwn |= _original is not null && holder.Table.Routed is { Layout.IsScattered: true } routed && found.Headers.Count is > 1 and var answers
                && answers < routed.Members.Length;
            Assert.True(hasOwn, $"{holder.Self} missed its own write {own[i]}, and read {found[i]?.Base} from {string.Join(' ', found.Headers.Keys)}: "
                + _ledger.StoryOf(keys[i]));
        }
    }

    private async Task ScanAsync(SimulatedHolder holder)
    {
        var scan = new RoutedScan(new RoutedReader(holder.Table.Routed, holder.Table.Definition!, holder.NowMs), StretchQuestion.OfKeys(default, false), null);
        var found = new List<RecordKey>();
        for (var areLast = false; !areLast;)
        {
            (var records, areLast) = await scan.NextAsync(Chance.Next(2, 20), default).ConfigureAwait(false);
            found.AddRange(records.Select(record => record.Key));
        }

        var lasting = Enumerable.Range(FirstLasting, Keys - FirstLasting).Select(key => KeyCodec.FromNumber(key));
        Assert.True(found.SequenceEqual(found.Union(lasting).Order()), $"{holder.Self} scanned {string.Join(' ', found.Select(ReplicationTrace.Text))}");
    }

    private void Join()
    {
        _nodes.Add(new SimulatedNode(this, Central + Drained.Count(IsGone), Chance.Next(-20, 20), sync: _traits.Syncs || _nodes.Count == 0));
        Known.Add(_nodes[^1]);
        Note($"{_nodes[^1].Self} joins");
    }

    private void ReplaceAll()
    {
        while (_nodes.Count < 7)
        {
            Join();
            for (var i = Chance.Next(10); i > 0; i--) Happen();
        }

        while (_nodes.Count > 2)
        {
            (_leaving, _isHealed) = (_nodes[Chance.Next(_nodes.Count - 2)], false);
            for (var i = Chance.Next(40); i > 0; i--) Happen();
            _cut.Clear();
            _isHealed = true;
            ComeToRest();
        }
    }

    private void Drain(SimulatedNode node)
    {
        var written = node.Engine.Positions.Through.GetValueOrDefault(node.Self);
        var reached = _nodes.FindAll(other => other != node && IsLinked(other, node));
        if (node.HasCommits || reached.Count == 0 || reached.Exists(other => other.Engine.Positions.Through.GetValueOrDefault(node.Self) < written)) return;
        if (Drained.Add(node.Self)) Note($"{node.Self} hands its rows over");
        if (HolderOf(node)?.Table is not { Status.Waiting: 0 } table || !RoutingSteps.HasHandedOver(table.Routed.Steering.Look().Situation)) return;
        Kill(node);
        _nodes.Remove(node);
        Known.Remove(node);
        _leaving = null;
        Note($"{node.Self} has left");
    }

    private void Lose(SimulatedNode gone)
    {
        Kill(gone);
        _nodes.Remove(gone);
        _gone = gone.Self;
        Note($"{gone.Self} is gone for good");
        if (Chance.Next(2) == 0) Known.Remove(gone);
    }

    private void Kill(SimulatedNode node)
    {
        Note($"{node.Self} is killed");
        Cut("killed", session => session.Receiver == node || session.Sender == node);
        node.Kill(0);
        if (!_holders.Remove(node, out var holder)) return;
        Done = Done with { Handed = Done.Handed + holder.Table.Status.Handed };
        _calls.RemoveAll(call => call.Asker == holder);
        foreach (var call in _calls.FindAll(call => call.Asked == node.Self))
            if (_calls.Remove(call)) call.Fail();
    }

    private void EndRoutingWithout(SimulatedNode lost)
    {
        var (others, keys) = (_nodes.FindAll(node => node != lost), Enumerable.Range(0, FirstLasting).Select(key => KeyCodec.FromNumber(key)));
        _isHealed = true;
        Write(others[0], [.. keys.Select(key => new LocalWrite(Table, key, WriteMode.Put, _changes.NextPut().Value))]);
        ComeToRest();
        others.ForEach(other => Cut(lost, other));
        Until(routed => routed is { IsProven: true, Layout.Lost: [_] });
        Write(others[0], [.. keys.Select(key => new LocalWrite(Table, key, WriteMode.Delete, Harper.Core.Values.EncodedRecord.Empty))]);
        others[0].Enqueue(new CommitRequest.Schema([new SchemaEdit.Spread(Table, ResidencyRule.Read(JsonElement.Parse("""{"replicateTo":0}""")))]), _ => { });
        Until(routed => routed.Routing is not { IsRouted: true });
        var lingered = Time + 15_000;
        Until(_ => Time > lingered);

        // The lost node may confirm the logs, which have no share for it, before anybody has polled it.
        others.ForEach(other => other.Enqueue(new CommitRequest.Settle(other.Now - 1000), _ => { }));
        others.ForEach(other => other.CommitSome(int.MaxValue));
        _cut.Clear();
        _isHealed = false;

        void Until(Func<RoutedTable, bool> holds) => MoveUntil(() => others.TrueForAll(node => holds(HolderOf(node)!.Table.Routed)), stepMs: 1000);
    }

    /// <summary>Neither hub is a replica of the record, so their logs never show the hidden write.</summary>
    private void EnterWithout(SimulatedNode writer, SimulatedNode other)
    {
        var (layout, edge) = (HolderOf(writer)!.Table.Routed.Layout, _nodes.Find(IsEdge)!);
        var key = Enumerable.Range(100, 1000).Select(number => KeyCodec.FromNumber(number))
            .First(each => layout.Holds(writer.Self, each, null) && layout.Holds(other.Self, each, null));
        _isHealed = true;
        Write(writer, [PutOf(key, x: 2)]);
        ComeToRest();
        Cut(writer, other);
        Write(writer, [new LocalWrite(Table, key, WriteMode.Patch, Support.Records.Record(("hidden", 1)))]);
        MoveUntil(() => RoutedLedger.TextOf(RowOf(writer, key)).Contains("hidden", StringComparison.Ordinal)
            && edge.Engine.Positions.Through[writer.Self] == writer.Engine.Positions.Through[writer.Self]);
        _nodes.ForEach(node => Cut(writer, node));
        Write(other, [new LocalWrite(Table, key, WriteMode.Patch, Support.Records.Record(("x", 1)))]);
        MoveUntil(() => RoutedLedger.TextOf(RowOf(edge, key)) == "x=1");
        if (Chance.Next(2) == 0) _nodes[..2].ForEach(Kill);
        _isHealed = false;
    }

    private void SetBack(SetBackCourse course, SimulatedNode replica, SimulatedNode writer)
    {
        var others = _nodes.FindAll(node => node != writer && node != replica);
        if (course == SetBackCourse.WereHandedOver) WriteMany();
        var disks = (course == SetBackCourse.AllHaveLost ? others : []).Append(replica).ToDictionary(node => node, node => node.Backup());

        // No poll tells a central writer how far the replica has come. So confirmations and the answers to hand-overs must do so.
        _arePollsLate = Attached is null;
        if (course == SetBackCourse.WereHandedOver) ChangeRule("""{"copies":3}""");
        else WriteMany();
        MoveUntil(() => disks.Keys.All(node => HasAll(node) && (course == SetBackCourse.WereHandedOver || IsWitnessed(node))));
        if (course == SetBackCourse.WriterIsGone)
        {
            Lose(writer);
            Known.Remove(writer);
            MoveUntil(() => _nodes.TrueForAll(node => !HolderOf(node)!.Table.Routed.Layout.Names(writer.Self)));
            ComeToRest();
        }

        _nodes.ForEach(node => Cut(replica, node));
        if (course == SetBackCourse.LogIsTrimmedFirst)
        {
            var before = Written();
            Write(writer, [PutOf(KeyCodec.FromNumber(0), x: 1)]);
            MoveUntil(() => Written() > before && others.TrueForAll(HasAll));
        }

        if (course != SetBackCourse.IsRelayedFirst) _nodes.ForEach(node => node.Trim(node.Engine.Positions.Head));
        _nodes.ForEach(node => node.CommitSome(int.MaxValue));
        if (course == SetBackCourse.WriterRestarts) Kill(writer);
        foreach (var (node, disk) in disks)
        {
            Kill(node);
            node.SetBack(disk);
            SetBackNodes.Add(node.Self);
        }

        var isWriterLate = course is SetBackCourse.CopiesFirst or SetBackCourse.IsRelayedFirst or SetBackCourse.WriterIsGone;
        LinkOnly(replica, isWriterLate ? others[0] : writer);
        MoveUntil(() => HasAll(replica));
        if (course is SetBackCourse.WriterRestarts or SetBackCourse.CopiesFirst) Kill(isWriterLate ? replica : writer);
        if (course == SetBackCourse.AllHaveLost)
        {
            LinkOnly([replica, .. others]);
            var until = Time + 30_000;
            MoveUntil(() => Time > until, stepMs: 1000);
        }

        _cut.Clear();
        if (course != SetBackCourse.AllHaveLost) ComeToRest();
        else MoveUntil(() => HolderOf(_nodes[0])!.Table.Routed.Routing!.Loss is not null);
        if (course != SetBackCourse.AllHaveLost) Assert.All(_holders.Values, holder => Assert.Null(holder.Table.Routed.Routing!.Loss));

        void WriteMany()
        {
            Write(writer, [.. Enumerable.Range(0, 4 * Keys).Select(key => PutOf(KeyCodec.FromNumber(100 + key), x: 1))]);
            ComeToRest();
        }

        bool IsWitnessed(SimulatedNode node) => writer.Engine.Positions.SeenRuns.GetValueOrDefault(node.Self, []).Contains(node.Engine.Positions.Run!);

        double Written() => writer.Engine.Positions.Through[writer.Self];

        bool HasAll(SimulatedNode node) => node.Engine.Positions.Through.GetValueOrDefault(writer.Self) >= Written();
    }

    private void ChangeRule(string json)
    {
        var rule = ResidencyRule.Read(JsonElement.Parse(json));
        _nodes[0].Enqueue(new CommitRequest.Schema([new SchemaEdit.Spread(Table, rule)]), _ => { });
        MoveUntil(() => _nodes.TrueForAll(node => HolderOf(node)!.Table.Routed.Layout.Rule.Json == rule.Json));
        ComeToRest();
    }

    private void LinkOnly(params SimulatedNode[] linked)
    {
        _cut.Clear();
        foreach (var outside in _nodes.Except(linked)) _nodes.ForEach(node => Cut(outside, node));
    }

    private void MoveUntil(Func<bool> holds, int stepMs = 100)
    {
        for (var end = Time + 120_000; !holds(); Time += stepMs)
        {
            if (Time > end) Assert.Fail($"the nodes do not go on\n{State()}");
            for (var i = 0; i < 300; i++) Move();
        }
    }

    private void Toggle(SimulatedNode one, SimulatedNode other)
    {
        if (IsLinked(one, other)) Cut(one, other);
        else _cut.ExceptWith([(one.Index, other.Index), (other.Index, one.Index)]);
    }

    private void Cut(SimulatedNode one, SimulatedNode other)
    {
        if (one != other) _cut.UnionWith([(one.Index, other.Index), (other.Index, one.Index)]);
        Cut("link down", session => !IsLinked(session.Receiver, session.Sender));
    }

    private bool IsLinked(SimulatedMember one, SimulatedMember other) => !_cut.Contains((one.Index, other.Index)) && SimulatedAttachments.AreLinked(one, other);

    private SimulatedHolder? HolderOf(SimulatedNode node) => _holders.TryGetValue(node, out var known) ? known
        : node.Engine.Catalog.Find(Table) is { Residency: not null } definition ? _holders[node] = new SimulatedHolder(this, node, definition) : null;

    /// <summary>The version up to which every node's vector has every change that there will ever be.</summary>
    private double Everywhere() => _ledger.Stamps
        .Where(stamp => _nodes.Exists(node => node.Engine.Positions.Through.GetValueOrDefault(stamp.Origin) < stamp.Version))
        .Select(stamp => stamp.Version).Concat(_nodes.Select(node => node.Now)).Min() - 1;

    /// <summary>Null: all nodes say that the table is in place, and every record is on exactly its holders, with what was written.</summary>
    private string? Misplaced()
    {
        if (_nodes.Find(node => HolderOf(node) is null) is { } empty) return $"{empty.Self} lacks the table";
        var routing = _nodes.FindAll(node => !SimulatedAttachments.Keeps(node));
        if (routing.Find(node => HolderOf(node)?.Table.Routed is not { IsProven: true, IsBehind: false, Routing.Filters: true }) is { } busy)
            return $"{busy.Self} is not calm";
        if (_leaving is not null) return $"{_leaving.Self} has not left";
        if (Drained.Count > 0 && _holders.Values.Any(holder => holder.Table.Routed.Routing!.Loss is not null)) return "a loss is reported";
        if (routing.DistinctBy(node => _holders[node].Table.Routed.Layout.Id).Count() > 1) return "the layouts differ";
        var layout = _holders[_nodes[0]].Table.Routed.Layout;
        foreach (var key in _ledger.Keys)
        {
            var rows = _nodes.ConvertAll(node => RowOf(node, key));
            var judged = _traits.Guards ? _nodes.Find(IsEdge) : null;
            var found = rows.Where((_, at) => _nodes[at] != judged).Aggregate((Row?)null, (all, row) => RowUnion.Of(all, row, default));
            var expected = _ledger.Expected(key, found, judged?.Self ?? _gone);
            if (key == Coveted && SimulatedAttachments.Own.Matches(expected)) return "the edge has taken the record of another";
            if (_original is not null && RoutedLedger.TextOf(_original.Node.RowOf(Table, key)?.Value) is var there && there != RoutedLedger.TextOf(expected))
                return $"the original has {there} for {RoutedLedger.TextOf(expected)}: {_ledger.StoryOf(key)}";
            foreach (var (node, row) in _nodes.Zip(rows))
            {
                // A row without a place stays with the nodes that have its key, if any does.
                var hasKey = row is not null || rows.TrueForAll(other => other is null);
                var isWanted = expected is not null && (node.Index < (int)Attaching.Leaf
                    ? RowPlace.Includes(layout, node.Self, key, expected, hasKey) : SimulatedAttachments.ShouldHave(node, expected));
                var wanted = RoutedLedger.TextOf(isWanted ? expected : null);
                if (RoutedLedger.TextOf(row) != wanted || row is { IsPassing: true })
                    return $"{node.Self} has {RoutedLedger.TextOf(row)} for {wanted}: {_ledger.StoryOf(key)}";
            }
        }

        return null;
    }

    private static Row? RowOf(SimulatedNode node, RecordKey key)
    {
        using var view = node.OpenView();
        return view.ReadRow(view.Catalog.Find(Table)!, key);
    }

    private string State() => $"at {Time - Start:0}\n" + string.Join('\n', _holders.Values.Select(holder => holder.Table.Routed).Select(routed =>
        $"{routed.Self} {routed.Routing?.Mode} {routed.Layout.Id % 1000} {routed.Layout.Rule.Json} of {routed.Layout.Nodes.Length}, "
        + $"relies on {string.Join(' ', routed.Relied.Select(layout => layout.Id % 1000))}, walked {routed.Walked % 1000}, proven {routed.IsProven}, "
        + $"behind {routed.IsBehind}, waiting {routed.Table.Status.Waiting} {routed.Table.Status.Halted}"
        + string.Concat(routed.Table.Waits.Alarms))) + $"\n{LastNotes}";

    /// <summary>The fence of a leaving node also stops the writes that were still borrowing rows.</summary>
    private sealed class Fence(RoutedWorld world) : WritePolicy
    {
        public override bool Concerns(IDatabaseHandle database, WriteList writes) => true;

        public override Task<CommitResult>? DecideAsync(PendingWrite write, CommitRequest.Local request) =>
            write.Database == world._leaving ? Task.FromResult<CommitResult>(new CommitResult.Rejected(CommitRejection.Stopping, "it drains")) : null;
    }
}
