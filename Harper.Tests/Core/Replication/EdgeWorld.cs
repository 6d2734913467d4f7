using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.Transactions;
using Harper.Tests.Core.Convergence;
using Xunit;

namespace Harper.Tests.Core.Replication;

/// <summary>
/// Hubs and edges in virtual time, from a seed. Rows are written, moved between stores and deleted on all nodes, while links are cut, nodes are killed, logs
/// are trimmed, tombstones are settled and filters change. Each edge is linked with the first hub, and perhaps with the second.
/// </summary>
internal sealed class EdgeWorld : SimulatedNetwork
{
    private const int SharedKeys = 8, Stores = 4;

    /// <summary>No edge ever has this store, and the rows with these keys never leave it.</summary>
    private const int SecretStore = 9, SecretKeys = 3;

    private static readonly TableName Table = new("t"), Whole = new("u");

    private readonly ModelChanges _changes;
    private readonly List<SimulatedNode> _hubs, _nodes;
    private readonly Dictionary<SimulatedMember, RowFilter> _filters = [];
    private readonly Dictionary<(int, int), bool> _links = [];

    /// <summary>The records that only their edge writes, as it last wrote them.</summary>
    private readonly Dictionary<RecordKey, string> _undisputed = [];
    private int _written;

    public EdgeWorld(int seed, int hubsOfEdges) : base(seed)
    {
        _changes = new ModelChanges(Chance);
        _nodes = [.. Enumerable.Range(0, 4).Select(index => new SimulatedNode(this, index, Chance.Next(-20, 20), sync: true))];
        _hubs = _nodes[..2];
        _links[(0, 1)] = true;
        foreach (var edge in _nodes[2..])
        {
            _filters[edge] = FilterOf(edge, [edge.Index - 2]);
            for (var hub = 0; hub < hubsOfEdges; hub++) _links[(hub, edge.Index)] = true;
        }

        foreach (var name in (TableName[])[Table, Whole])
        {
            var spec = new TableSpec(name, "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true)]);
            _hubs[0].Enqueue(new CommitRequest.Schema([new SchemaEdit.CreateTable(spec)]), _ => { });
        }

        _hubs[0].CommitSome(int.MaxValue);
    }

    public override bool SendsSingly => true;

    public long Refused => _hubs.Sum(hub => hub.Engine.Counts.QuarantinedTransactions);

    public int RowsOnEdges => _nodes[2..].Sum(edge => RowsOf(edge, Table).Count);

    public override RowFilter? RowsBetween(SimulatedMember one, SimulatedMember other) => _filters.GetValueOrDefault(one) ?? _filters.GetValueOrDefault(other);

    public void Run(int steps, bool changesFilters)
    {
        for (var i = 0; i < steps; i++)
        {
            Time += Chance.Next(3);
            for (var moves = Chance.Next(30); moves > 0; moves--) Move();
            var node = _nodes[Chance.Next(_nodes.Count)];
            switch (Chance.Next(1000))
            {
                case < 400: Write(node); break;
                case < 425: Toggle(); break;
                case < 435: Kill(node); break;
                case < 450: Trim(node); break;
                case < 470 when Sessions.Count > 0: Sessions[Chance.Next(Sessions.Count)].Close("cut"); break;
                case < 480 when changesFilters && _filters.ContainsKey(node): ChangeFilter(node); break;
                case >= 900 when !changesFilters && _filters.ContainsKey(node): WriteUndisputed(node); break;
            }
        }
    }

    /// <summary>Mends all links and waits. Returns what is wrong then, or null.</summary>
    public string? Differences()
    {
        foreach (var link in _links.Keys.ToList()) _links[link] = true;
        if (!ComesToRest()) return $"the sessions do not come to rest\n{string.Join('\n', Sessions)}\n{LastNotes}";
        var atHub = RowsOf(_hubs[0], Table).Select(Text).ToList();
        if (_undisputed.Values.FirstOrDefault(text => !atHub.Contains(text)) is { } lost) return $"the hubs lack what an edge wrote: {lost}\n{LastNotes}";
        foreach (var node in _nodes)
        {
            foreach (var table in (TableName[])[Table, Whole])
            {
                var condition = _filters.GetValueOrDefault(node)?.Down.GetValueOrDefault(table);
                var all = RowsOf(_hubs[0], table);
                var wanted = all.Where(row => condition?.Matches(row.Value) != false).Select(Text).ToList();
                var found = RowsOf(node, table).Select(Text).ToList();
                var (lacks, extra) = (string.Join('\n', wanted.Except(found)), string.Join('\n', found.Except(wanted)));
                if (lacks + extra != "") return $"{node.Self} lacks in {table}\n{lacks}\nand has\n{extra}\n{condition}\n{LastNotes}";
            }
        }

        return null;
    }

    /// <summary>Only at rest, when every member has confirmed everything. Nodes settle in their own time, so only some do.</summary>
    public void SettleSome()
    {
        Time += 100;
        foreach (var node in _nodes.Where(_ => Chance.Next(2) == 0)) node.Enqueue(new CommitRequest.Settle(node.Engine.Positions.Head), _ => { });
        foreach (var node in _nodes) node.CommitSome(int.MaxValue);
    }

    public void AssertNoEdgePassesForWhole()
    {
        foreach (var (self, positions) in _nodes[2..].Select(edge => (edge.Self, edge.Engine.Positions)))
            Assert.All(positions.Through.Keys.Where(origin => origin != self), origin => Assert.False(positions.CoveredOf(origin).Allows(Table)));
    }

    private static RowFilter FilterOf(SimulatedNode edge, int[] stores)
    {
        var condition = ImmutableDictionary<TableName, RowCondition>.Empty.Add(Table, new RowCondition("store", stores.Select(store => $"{store}")));
        return new RowFilter(edge.Self, condition, condition);
    }

    private static string Text(KeyValuePair<RecordKey, Row> row)
    {
        var visible = Counter.Visible(row.Value);
        return $"{row.Key}: "
            + string.Join(' ', visible.Shape.Names.Order().Select(name => $"{name}={Convert.ToHexString(RowOverlay.Find(visible, name).Span)}"));
    }

    private static Dictionary<RecordKey, Row> RowsOf(SimulatedNode node, TableName name)
    {
        var rows = new Dictionary<RecordKey, Row>();
        using var view = node.OpenView();
        if (view.Catalog.Find(name) is not { } table) return rows;
        using var cursor = view.ScanRows(table);
        while (cursor.MoveNext())
        {
            var key = new RecordKey(cursor.Key.Bytes.ToArray());
            if (cursor.Row.HasValues) rows[key] = view.ReadRow(table, key)!;
        }

        return rows;
    }

    private bool ComesToRest()
    {
        for (var (round, still) = (0, 0); round < 400; round++)
        {
            var commits = _nodes.Sum(node => node.Commits);
            for (var i = 0; i < 300; i++) Move();
            Time += 500;
            var isIdle = Sessions.Count == 2 * _links.Count && _nodes.All(node => !node.HasCommits)
                && Sessions.All(session => session is { IsIdle: true, Sending: OurSendingEnd { State.Phase: SendingPhase.Streaming } });
            still = isIdle && commits == _nodes.Sum(node => node.Commits) && !Sessions.ToArray().Any(session => session.Advance()) ? still + 1 : 0;
            if (still == 2) return true;
        }

        return false;
    }

    private void Move()
    {
        var (receiver, sender) = (_nodes[Chance.Next(_nodes.Count)], _nodes[Chance.Next(_nodes.Count)]);
        if (receiver.HasCommits && Chance.Next(3) == 0) receiver.CommitSome(Chance.Next(1, 5));
        if (!_links.GetValueOrDefault((Math.Min(receiver.Index, sender.Index), Math.Max(receiver.Index, sender.Index)))) return;
        var session = Between(receiver, sender) ?? Dial(receiver, sender);
        if (_filters.ContainsKey(receiver) && session.ToReceiver.TryPeek(out var message))
            Assert.True(message.AsSpan().IndexOf("secret"u8) < 0, $"{session} carries the key of a row that never was the edge's");
        session.Step(Chance.Next(10));
    }

    private void Write(SimulatedNode node)
    {
        if (node.Engine.Catalog.Tables.Count < 2) return;
        node.CommitSome(int.MaxValue);
        var (own, rows) = (_filters.GetValueOrDefault(node)?.Up[Table], RowsOf(node, Table));
        var writes = ImmutableArray.CreateBuilder<LocalWrite>();
        var numbers = Enumerable.Range(0, SharedKeys + (own is null ? SecretKeys : 0)).OrderBy(_ => Chance.Next()).Take(Chance.Next(1, 3));
        foreach (var number in numbers.ToList())
        {
            var (change, key) = (_changes.Next(), KeyCodec.FromText(number < SharedKeys ? $"k{number}" : $"k{number - SharedKeys}secret"));
            var mode = change.Kind switch { ChangeKind.Delete => WriteMode.Delete, ChangeKind.Put => WriteMode.Put, _ => WriteMode.Update };
            var store = number >= SharedKeys ? SecretStore : Chance.Next(Stores);
            if (own is not null && rows.TryGetValue(key, out var row) && !own.Matches(row)) continue;
            if (own is not null && (!rows.ContainsKey(key) || Chance.Next(3) > 0)) store = int.Parse(own.Values[Chance.Next(own.Values.Length)], null);
            var value = new RowOverlay(change.Value);
            if (mode == WriteMode.Put || (mode == WriteMode.Update && Chance.Next(3) == 0)) value.Set("store", (byte[])[(byte)store]);
            writes.Add(new LocalWrite(Table, key, mode, value.Build()));
        }

        if (Chance.Next(4) == 0) writes.Add(new LocalWrite(Whole, KeyCodec.FromNumber(_written++), WriteMode.Put, _changes.NextPut().Value));
        node.Enqueue(new CommitRequest.Local(writes.DrainToImmutable(), "HDB_ADMIN"), _ => { });
        node.CommitSome(int.MaxValue);
    }

    /// <summary>Makes a record, patches it, or gives it away. A draft stays on the edge until a patch makes it the edge's own.</summary>
    private void WriteUndisputed(SimulatedNode edge)
    {
        if (edge.Engine.Catalog.Tables.Count < 2) return;
        edge.CommitSome(int.MaxValue);
        var (own, store) = (_filters[edge].Up[Table], edge.Index - 2);
        var open = RowsOf(edge, Table).Where(row => _undisputed.ContainsKey(row.Key) && own.Matches(row.Value)).ToList();
        var key = open is [var first, ..] ? first.Key : KeyCodec.FromNumber(_written++);
        var isDraft = open.Count == 0 && Chance.Next(3) == 0;
        if (isDraft) Set(WriteMode.Put, "draft", 1);
        if (open.Count == 0) Set(isDraft ? WriteMode.Update : WriteMode.Put, "store", store);
        else if (Chance.Next(2) == 0) Set(WriteMode.Update, $"a{Chance.Next(3)}", Chance.Next(30));
        else Set(Chance.Next(3) == 0 ? WriteMode.Put : WriteMode.Update, "store", Stores);
        _undisputed[key] = Text(new(key, RowsOf(edge, Table)[key]));

        void Set(WriteMode mode, string name, int value)
        {
            var write = new LocalWrite(Table, key, mode, Support.Records.Record((name, (byte[])[(byte)value])));
            edge.Enqueue(new CommitRequest.Local([write], "HDB_ADMIN"), _ => { });
            edge.CommitSome(int.MaxValue);
        }
    }

    private void Toggle()
    {
        var link = _links.Keys.ElementAt(Chance.Next(_links.Count));
        _links[link] = !_links[link] || Chance.Next(3) == 0;
        if (!_links[link])
            Cut("link down", session => link == (session.Receiver.Index, session.Sender.Index) || link == (session.Sender.Index, session.Receiver.Index));
    }

    private void Kill(SimulatedNode node)
    {
        Note($"{node.Self} is killed");
        Cut("killed", session => session.Receiver == node || session.Sender == node);
        node.Kill(0);
    }

    private void Trim(SimulatedNode node)
    {
        var log = node.Engine.ReadLog(0, int.MaxValue).Transactions;
        if (log.Length > 3) node.Trim(log[Chance.Next(log.Length - 1)].Position);
    }

    private void ChangeFilter(SimulatedNode edge)
    {
        _filters[edge] = FilterOf(edge, [.. Enumerable.Range(0, Chance.Next(1, 3)).Select(_ => Chance.Next(Stores))]);
        Note($"{edge.Self} has the filter {_filters[edge].Text}");
        Cut("the filter has changed", session => session.Receiver == edge || session.Sender == edge);
        foreach (var hub in _hubs.Where(hub => _links.ContainsKey((hub.Index, edge.Index))))
            edge.Enqueue(new CommitRequest.Positions([new PositionUpdate.FiltersRows(hub.Self, _filters[edge])]), _ => { });
    }
}
