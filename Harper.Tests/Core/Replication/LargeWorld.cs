using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Verification;
using Harper.Tests.Core.Convergence;

namespace Harper.Tests.Core.Replication;

/// <summary>
/// A simulated cluster of many nodes, which dial each other as the real plan says. All members hear of a new one at once: node records do not travel here.
/// </summary>
internal sealed class LargeWorld : SimulatedNetwork
{
    private static readonly TableName Table = new("t");

    private readonly ModelChanges _changes;
    private readonly List<SimulatedNode> _nodes = [];
    private readonly Dictionary<NodeName, MembershipSettings> _settings = [];
    private readonly HashSet<(SimulatedNode Receiver, SimulatedNode Sender)> _wanted = [];
    private readonly HashSet<SimulatedNode> _away = [];
    private NodeRecords? _records;

    public LargeWorld(int seed) : base(seed) => _changes = new ModelChanges(Chance);

    public IReadOnlyList<SimulatedNode> Nodes => _nodes;

    /// <summary>What the open sessions have brought, duplicates included.</summary>
    public long Transactions => Sessions.Sum(session => ((OurReceivingEnd)session.Receiving).State.Transactions);

    public int MostStreams => Sessions.Max(session => ((OurSendingEnd)session.Sending).Streams);

    /// <param name="hubsOf">The numbers of the hubs of the node with this number; none for a node that is no leaf.</param>
    public void Add(int count, Func<int, int[]> hubsOf)
    {
        for (var end = _nodes.Count + count; _nodes.Count < end;)
        {
            var node = new SimulatedNode(this, _nodes.Count, Chance.Next(-20, 20), sync: true);
            var hubs = hubsOf(node.Index).Select(hub => _nodes[hub].Self);
            _settings[node.Self] = new MembershipSettings { Self = node.Self, Url = $"ws://{node.Self}:9933", Hubs = [.. hubs] };
            _nodes.Add(node);
            if (node.Index > 0) continue;
            var table = new TableSpec(Table, "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true)]);
            node.Enqueue(new CommitRequest.Schema([new SchemaEdit.CreateTable(table)]), _ => { });
            node.CommitSome(1);
            Write(node);
        }

        // In a tree each node has other members, which the network cannot say.
        Members = _settings.Values.Any(member => member.IsLeaf) ? [] : [.. _settings.Keys];
        foreach (var node in _nodes) Plan(node);
    }

    public void Write(SimulatedNode node, bool mayDelete = false)
    {
        if (_away.Contains(node) || node.Engine.Catalog.Find(Table) is null) return;

        // A delete may find no row, and is then no transaction.
        var change = _changes.Next();
        while (change.Kind == ChangeKind.Delete && !mayDelete) change = _changes.Next();
        var mode = change.Kind switch { ChangeKind.Delete => WriteMode.Delete, ChangeKind.Put => WriteMode.Put, _ => WriteMode.Patch };
        node.Enqueue(new CommitRequest.Local([new LocalWrite(Table, KeyCodec.FromNumber(Chance.Next(12)), mode, change.Value)], "HDB_ADMIN"), _ => { });
        node.CommitSome(int.MaxValue);
    }

    /// <summary>Rounds in which some nodes write, some sockets break, and a node is killed.</summary>
    public void Shake(int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            for (var i = 0; i < 3; i++) Write(_nodes[Chance.Next(_nodes.Count)], mayDelete: true);
            Move();
            for (var i = 0; i < 2 && Sessions.Count > 0; i++) Sessions[Chance.Next(Sessions.Count)].Close("cut");
            if (Chance.Next(4) == 0) Kill(_nodes[Chance.Next(_nodes.Count)]);
        }
    }

    /// <summary>The node stops for good, with all that only it has.</summary>
    public void Lose(SimulatedNode node)
    {
        _away.Add(node);
        Kill(node);
    }

    /// <summary>Moves until nothing is on its way and all nodes have the same rows and the same vector. False: that did not happen within a minute.</summary>
    public bool ComesToRest()
    {
        for (var end = Time + 60_000; Time < end; Time += 500)
        {
            while (Move() && Time < end) Time += 1;
            if (Sessions.All(session => session.IsIdle) && _nodes.Except(_away).Select(Describe).Distinct().Count() == 1) return true;
            foreach (var session in Sessions.ToArray()) session.Tick();
        }

        return false;
    }

    private static string Describe(SimulatedNode node)
    {
        using var view = node.OpenView();
        var vector = node.Engine.Positions.Through.Where(origin => origin.Value > 0).OrderBy(origin => origin.Key);
        return $"{(view.Catalog.Find(Table) is { } table ? TableDigest.Of(view, table, DigestForm.Full).Sha256 : "")} {string.Join(' ', vector)}";
    }

    private NodeRecords Records() => new(
        [.. _settings.Values.Select(member => NodeRecord.Of(member.Self, NodeRecordGossip.OwnChanges(member, null, RouteList.Empty).AsSpan()))], [], []);

    private void Plan(SimulatedNode node)
    {
        if (_records?.All.Length != _nodes.Count) _records = Records();
        var plan = DialPlanner.Plan(_settings[node.Self], _records, RouteList.Empty, [new LocalDatabase(DatabaseName.Data, [])]);
        foreach (var sender in _nodes.Where(other => plan.Find(other.Self)?.Dialled.Any() == true)) _wanted.Add((node, sender));
        Coordinate(node, state => state.Rearranged(Tree.Behind(plan)));
    }

    private void Kill(SimulatedNode node)
    {
        Cut("killed", session => session.Receiver == node || session.Sender == node);
        node.Kill(0);
        Plan(node);
    }

    /// <summary>Each socket and each writer does some of its work, in any order. False: none had any.</summary>
    private bool Move()
    {
        var open = Sessions.Select(session => ((SimulatedNode)session.Receiver, (SimulatedNode)session.Sender)).ToHashSet();
        var missing = _wanted.Where(link => !open.Contains(link) && !_away.Contains(link.Receiver) && !_away.Contains(link.Sender)).ToList();
        foreach (var (receiver, sender) in missing) Dial(receiver, sender);
        var (moved, sessions) = (missing.Count > 0, Sessions.ToArray());
        Chance.Shuffle(sessions);
        foreach (var session in sessions)
            for (var steps = Chance.Next(1, 40); steps > 0 && session.Advance(); steps--) moved = true;
        foreach (var node in _nodes.Where(node => node.HasCommits))
        {
            node.CommitSome(int.MaxValue);
            moved = true;
        }

        return moved;
    }
}
