using System.Text;
using System.Text.Json;
using Harper.Actors.Subscriptions;
using Harper.Bench.Load;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Bench.Topology;

/// <summary>What all nodes together have sent.</summary>
/// <param name="FarBytes">The bytes between regions.</param>
internal readonly record struct Traffic(double Messages, double Bytes, double FarBytes);

/// <summary>
/// Nodes in regions, in virtual time. The last one writes. The sessions of a large mesh do not fit into one process, so only those of the writer run. Each
/// other node tells all its peers the same as it tells the writer: its position.
/// </summary>
internal sealed class ModelCluster
{
    private static readonly TableName Table = new("t");

    private readonly JsonRecordReader _reader = new(new ShapeCache(), new JsonRecordOptions { PrimaryKey = "id" });
    private readonly List<ModelNode> _nodes;
    private readonly List<(ModelNode Receiver, ModelNode Sender)> _planned;
    private readonly Dictionary<(ModelNode Receiver, ModelNode Sender), ModelLink> _running = [];
    private readonly bool _runsAll;
    private double _now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
    private int _records;

    /// <param name="hasHubs">The first node of each region is the hub of the others there.</param>
    /// <param name="runsAll">All sessions of a mesh run too.</param>
    public ModelCluster(int size, int regions, bool hasHubs, bool runsAll = false)
    {
        NodeName NameOf(int number) => new($"node-{number:000}.region-{number % regions}");
        var members = Enumerable.Range(0, size).Select(number => new MembershipSettings
        {
            Self = NameOf(number),
            Url = $"wss://{NameOf(number)}:9933",
            Hubs = hasHubs && number >= regions ? [NameOf(number % regions)] : [],
        }).ToList();
        var records = new NodeRecords(
            [.. members.Select(member => NodeRecord.Of(member.Self, NodeRecordGossip.OwnChanges(member, null, RouteList.Empty).AsSpan()))], [], []);
        _nodes = [.. members.Select((member, number) => new ModelNode(member, records, number % regions, () => _now))];
        _planned = [.. from receiver in _nodes from sender in _nodes where receiver.Dialled.Contains(sender.Self) select (receiver, sender)];
        _runsAll = runsAll || hasHubs;
        GiveHistory();
    }

    public int Sockets => _planned.Count;

    public int FarSockets => _planned.Count(link => link.Receiver.Region != link.Sender.Region);

    public int MostNeighbours => _nodes.Max(node => node.Dialled.Count);

    private ModelNode Writer => _nodes[^1];

    public Traffic Connect()
    {
        foreach (var (receiver, sender) in _planned.Where(link => _runsAll || link.Receiver == Writer || link.Sender == Writer))
            (_running[(receiver, sender)] = new ModelLink(receiver, sender)).Open();
        Rest();
        return TakeTraffic();
    }

    /// <summary>The traffic of a second with so many writes. Steady writes repeat what happens between two statements of positions.</summary>
    public Traffic Load(int perSecond)
    {
        var count = (int)Math.Ceiling(perSecond * LogReader.StatePosition.TotalSeconds);
        var (once, times) = (Write(count), (double)perSecond / count);
        return new Traffic(once.Messages * times, once.Bytes * times, once.FarBytes * times);
    }

    /// <summary>Single records between two statements of positions, until all nodes have and have confirmed them.</summary>
    public Traffic Write(int count)
    {
        for (var written = 0; written < count; written++)
        {
            _now += LogReader.StatePosition.TotalMilliseconds / count;
            Writer.Commit(NextRecord());
            Move(isQuiet: false);
        }

        Rest();
        if (_nodes.Exists(node => node.Engine.Counts.Rows[Table] != _records) || !_running.Values.All(link => link.IsConfirmed))
            throw new BenchFailure("a node lacks records, or has not confirmed them");
        return TakeTraffic();
    }

    /// <summary>Ends all sessions, and returns the heap that those of the busiest node took. A node has both kinds of session for each neighbour.</summary>
    public double Disconnect()
    {
        var (before, links) = (GC.GetTotalMemory(forceFullCollection: true), _running.Count);
        _running.Clear();
        return (double)(before - GC.GetTotalMemory(forceFullCollection: true)) / links * MostNeighbours;
    }

    /// <summary>Each node has written once, so that requests and vectors name all of them.</summary>
    private void GiveHistory()
    {
        var table = new TableSpec(Table, "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true)]);
        foreach (var node in _nodes) node.Commit(new CommitRequest.Schema([new SchemaEdit.CreateTable(table)]));
        _now++;
        var writes = _nodes.Select(node => node.Engine.Commit([NextRecord()], _now).Logged[0]).Select(logged => new CommitRequest.Remote(
            new Transaction(logged.Stamp, logged.User, [.. logged.Changes.Select(each => each.Change)]),
            logged.Previous, logged.Stamp.Origin, false, null)).ToList();
        foreach (var node in _nodes) node.Engine.Commit([.. writes.Where(write => write.Via != node.Self)], _now);
    }

    private CommitRequest.Local NextRecord()
    {
        var (text, key) = (new StringBuilder(), BenchRecords.SequentialKey(_records));
        BenchRecords.Append(text, key, _records++, 90, []);
        var json = new Utf8JsonReader(Encoding.UTF8.GetBytes(text.ToString()));
        json.Read();
        return new([new LocalWrite(Table, KeyCodec.FromText(key), WriteMode.Put, _reader.Read(ref json, new RecordBuffer(1024)).Record)], "admin");
    }

    private void Rest()
    {
        Move(isQuiet: false);
        Move(isQuiet: true);
    }

    private void Move(bool isQuiet)
    {
        for (var moved = true; moved;)
        {
            moved = false;
            foreach (var link in _running.Values) moved |= link.Move(isQuiet);
        }
    }

    private Traffic TakeTraffic()
    {
        var all = default(Traffic);
        foreach (var (receiver, sender) in _planned)
        {
            var link = _running.GetValueOrDefault((receiver, sender)) ?? _running[(Writer, sender)];
            all = new Traffic(all.Messages + link.Messages, all.Bytes + link.Bytes, all.FarBytes + (receiver.Region == sender.Region ? 0 : link.Bytes));
        }

        foreach (var link in _running.Values) (link.Messages, link.Bytes) = (0, 0);
        return all;
    }
}
