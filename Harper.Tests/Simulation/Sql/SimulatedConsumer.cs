using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Schema;
using Harper.Core.Sql;
using Harper.Core.Sql.Postgres;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Values;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>Keeps a copy of the published tables from the real decoder. Like a subscriber, it checks each change against the rows that it has.</summary>
internal sealed class SimulatedConsumer
{
    public const string Publication = "simulated";

    private readonly SimulatedCluster _cluster;
    private ImmutableDictionary<string, string> _committed, _rows;
    private ReplicationSlot _slot;
    private DatabaseEngine? _engine;
    private LogicalDecoder? _decoder;
    private IEnumerator<DecodedEvent>? _stream;
    private double _syncedTo;

    /// <summary>Creates the slot, and takes the initial copy. The node must have synced its log.</summary>
    public SimulatedConsumer(SimulatedCluster cluster, SimulatedNode node, bool isOfNode)
    {
        (_cluster, Node) = (cluster, node);
        _slot = new ReplicationSlot("simulated", Guid.Empty, 0) { Node = isOfNode ? node.Self.Value : null }.StartingAt(node.Engine.Positions);
        _slot = _slot.WithLastEntry(node.Engine);
        _committed = _rows = ReadTables();
    }

    public SimulatedNode Node { get; private set; }

    public bool IsOfNode => _slot.Node is not null;

    private string[] Publications => IsOfNode ? [Publication, EventualUpdateWorkload.Table.Value] : [Publication];

    /// <summary>Discards the open transaction, as a lost connection does.</summary>
    public void Reconnect(SimulatedNode node)
    {
        if (node != Node) _cluster.Reach(Branch.SlotMoved);
        (Node, _engine, _rows) = (node, null, _committed);
    }

    /// <returns>True if the consumer has everything that its node has, and the same rows.</returns>
    public bool Read(int steps)
    {
        var positions = Node.Engine.Positions;
        if (_engine != Node.Engine)
        {
            LogCursor.RequireReadable(Node.Engine, _slot);
            if (_slot.EndOf(positions) < _slot.Confirmed) return false;

            // A node that was rolled back to before the publication refuses to start a stream, so the consumer tries again later.
            if (Node.Engine.Catalog.Schema.Publications.IsEmpty) return false;
            (_engine, _rows) = (Node.Engine, _committed);
            _decoder = new LogicalDecoder(_engine, new LogCursor(_engine, ReadEntries, _slot, _slot.Confirmed), _slot, Publications);
            _stream = _decoder.Read().GetEnumerator();
        }

        if (IsOfNode && Node.Commit(new CommitRequest.Sync()) is not CommitResult.Rejected) _syncedTo = Node.Engine.Positions.Head;
        for (; steps > 0 && _engine == Node.Engine && _stream!.MoveNext(); steps--)
        {
            Apply(_stream.Current);
            if (_slot.Confirmed != _decoder!.Position) _slot = (_slot with { Confirmed = _decoder.Position }).WithLastEntry(Node.Engine);
            if (_stream.Current is DecodedEvent.Pause { WaitsAfter: not null }) return CompareIfCurrent();
        }

        return false;
    }

    /// <summary>The columns that DDL adds are named c0, c1 and so on. A subscriber gets their defaults from its own DDL.</summary>
    private static string TextOf(TableDeclaration table, EncodedRecord row) => string.Join('|',
        from column in table.Columns
        where !char.IsDigit(column.Name[^1])
        select Convert.ToHexString(StoredValues.Append(new ByteBuilder(), column.Type, StoredValues.In(row, column.Name)).Written));

    /// <summary>A row is kept under each of its unique values.</summary>
    private static IEnumerable<string> KeysOf(TableDeclaration table, EncodedRecord row) =>
        from column in table.Indexes.Where(index => index.IsUnique).Select(index => index.Parts[0].Column!).Union([table.Key])
        select $"{table.Name}/{column}/{SqlCodec.Decode(StoredValues.In(row, column).Span)}";

    private LogStretch ReadEntries(double after)
    {
        var stretch = _engine!.ReadLog(after, 2000);
        return IsOfNode ? stretch with { Transactions = stretch.Transactions.RemoveAll(entry => entry.Position > _syncedTo) } : stretch;
    }

    private void Apply(DecodedEvent step)
    {
        if (step is DecodedEvent.Commit) _committed = _rows;
        foreach (var truncated in (step as DecodedEvent.Truncate)?.Tables ?? [])
        {
            _rows = _rows.RemoveRange(_rows.Keys.Where(key => key.StartsWith(truncated.Name + "/", StringComparison.Ordinal)));
            _cluster.Reach(Branch.SlotReloadedTable);
        }

        if (step is not DecodedEvent.RowChange { Table.Declaration: var table } change) return;
        foreach (var key in change.Before is { } before ? KeysOf(table, before) : [])
        {
            if (_rows.GetValueOrDefault(key) != TextOf(table, change.Before!.Value)) Fail("changes a row that its consumer does not have", key);
            _rows = _rows.Remove(key);
        }

        foreach (var key in change.After is { } after ? KeysOf(table, after) : [])
        {
            if (_rows.ContainsKey(key)) Fail("violates a unique key of its consumer", key);
            _rows = _rows.Add(key, TextOf(table, change.After!.Value));
        }
    }

    private bool CompareIfCurrent()
    {
        var engine = Node.Engine;
        var isCurrent = IsOfNode ? engine.ReadLog(_slot.Confirmed, 1).Transactions.IsEmpty : _slot.Confirmed == _slot.EndOf(engine.Positions);
        if (!isCurrent || ((IDatabaseEngine)engine).Unsynced is not null || !PublicationWorkload.Serves(Node)) return false;
        var stored = ReadTables();
        if (stored.Except(_committed).Concat(_committed.Except(stored)).Select(row => row.Key).Min(StringComparer.Ordinal) is { } key)
            Fail("leaves its consumer with other rows than its node has", key);
        _cluster.Reach(Branch.SlotCompared);
        return true;
    }

    private ImmutableDictionary<string, string> ReadTables()
    {
        var all = ImmutableDictionary.CreateBuilder<string, string>();
        using var view = Node.OpenView();
        foreach (var table in view.Catalog.Tables.Values.Where(one => PublishedTable.Find(view.Catalog.Schema, one.Name.Value, Publications) is not null))
        {
            using var rows = view.Scan(table);
            while (rows.MoveNext())
                foreach (var key in KeysOf(table.Declaration!, rows.Current.Record)) all[key] = TextOf(table.Declaration!, rows.Current.Record);
        }

        return all.ToImmutable();
    }

    private void Fail(string rule, string key) => Assert.Fail($"A {(IsOfNode ? "node" : "cluster")} slot {rule}\n{Node}: {key} after {_slot.Confirmed:R}");
}
