using System.Buffers;
using System.Collections.Immutable;
using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Links;
using Harper.Core.Membership;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Membership;

/// <summary>
/// Reads rows of <c>system.hdb_nodes</c> as node records, and writes changes of records as patches: when two nodes write different attributes of one record,
/// both changes stay. Safe for any thread.
/// </summary>
internal sealed class NodeRecordTable(IDatabaseHandle system, NodeName self)
{
    private readonly JsonRecordReader _reader =
        new(new ShapeCache(), new JsonRecordOptions { PrimaryKey = NodeRecord.Key, UpdatedTime = SystemTables.UpdatedTime });

    /// <summary>The rows of the last read. All are read after each commit of <c>system</c>, and hardly any has changed.</summary>
    private volatile Dictionary<RecordKey, (EncodedRecord Stored, NodeRecord? Record)> _parsed = [];

    public NodeRecords Read()
    {
        using var view = system.OpenView();
        if (view.Catalog.Find(SystemTables.Nodes) is not { } table) return NodeRecords.Empty;
        var records = ImmutableArray.CreateBuilder<NodeRecord>();
        var removed = new Dictionary<NodeName, double>();
        var startTimes = ImmutableDictionary.CreateBuilder<NodeName, double>();
        var (before, parsed) = (_parsed, new Dictionary<RecordKey, (EncodedRecord Stored, NodeRecord? Record)>());
        using var rows = view.ScanRows(table);
        while (rows.MoveNext())
        {
            if (!rows.Row.Exists)
            {
                if (NameOf(rows.Key) is { } name) removed[name] = rows.Row.Latest.Version;
                continue;
            }
            if (!view.TryRead(table, rows.Key, out var visible)) continue;
            var stored = visible.Record;
            if (!before.TryGetValue(rows.Key, out var row) || row.Stored.Shape != stored.Shape || !row.Stored.Values.Span.SequenceEqual(stored.Values.Span))
                row = (stored with { Values = stored.Values.ToArray() }, ToRecord(view, table, rows.Key));
            parsed[new RecordKey(rows.Key.Span.ToArray())] = row;
            if (row.Record is not { } record) continue;
            records.Add(record);
            if (record.StartTime is { } time && StampOf(rows.Row, "start_time").Origin == self) startTimes[record.Name] = time;
        }
        _parsed = parsed;
        return new NodeRecords(records.ToImmutable(), [.. removed.Keys], startTimes.ToImmutable()) { RemovedAt = [.. removed.Values] };
    }

    /// <summary>
    /// Whether a change stays on this node because it describes the far end of a bridge. Removals and revocations pass, since other members may know that
    /// node by another way.
    /// </summary>
    public bool Withholds(Change change)
    {
        if (change.Table != SystemTables.Nodes || change.Kind == ChangeKind.Delete || NameOf(change.Key) is not { } name) return false;
        using var view = system.OpenView();
        return view.Catalog.Find(SystemTables.Nodes) is { } table && ToRecord(view, table, KeyCodec.FromText(self.Value))?.TermsWith(name) is { IsBridge: true }
            && ToRecord(view, table, change.Key) is not { RevokedCertificates: [_, ..] };
    }

    /// <summary>Whether a change removes a node that is a member again. A patch that only crossed the removal leaves no usable record.</summary>
    public bool IsOutdatedRemoval(Change change)
    {
        if (change.Table != SystemTables.Nodes || change.Kind != ChangeKind.Delete) return false;
        using var view = system.OpenView();
        return view.Catalog.Find(SystemTables.Nodes) is { } table && ToRecord(view, table, change.Key) is { IsUsable: true };
    }

    /// <summary>Writes attributes of a record; its other attributes stay as they are.</summary>
    public Task<CommitResult> WriteAsync(NodeName name, ImmutableArray<NodeField> changes) => CommitAsync(Patch(name, changes));

    /// <summary>Writes attributes of this node's record, unless it has been removed.</summary>
    public Task<CommitResult> UpdateOwnAsync(ImmutableArray<NodeField> changes) => CommitAsync(Patch(self, changes) with { Mode = WriteMode.Update });

    /// <summary>Writes both records in one commit.</summary>
    public Task<CommitResult> WriteAsync(NodeName first, ImmutableArray<NodeField> changesOfFirst, NodeName second, ImmutableArray<NodeField> changesOfSecond) =>
        CommitAsync(Patch(first, changesOfFirst), Patch(second, changesOfSecond));

    /// <param name="own">This node's record. A bridge and the options of a link end with the removal of their far end.</param>
    public Task<CommitResult> DeleteAsync(NodeName name, NodeRecord? own = null)
    {
        var delete = new LocalWrite(SystemTables.Nodes, KeyCodec.FromText(name.Value), WriteMode.Delete, EncodedRecord.Empty, TimeSlots.None);
        ImmutableArray<NodeField> ended =
            own?.TermsWith(name) is { IsBridge: true } terms ? [PeerTerms.ToField(PeerTerms.Replace(own.Terms, terms with { IsBridge = false }))] : [];
        if (StoredLinks.All(own) is var options && options.ContainsKey(name)) ended = ended.Add(StoredLinks.ToField(options.Remove(name)));
        return ended.IsEmpty ? CommitAsync(delete) : CommitAsync(delete, Patch(self, ended));
    }

    private LocalWrite Patch(NodeName name, ImmutableArray<NodeField> changes) =>
        new(SystemTables.Nodes, KeyCodec.FromText(name.Value), WriteMode.Patch, Encode(name, changes), TimeSlots.Updated);

    private async Task<CommitResult> CommitAsync(params ImmutableArray<LocalWrite> writes) =>
        await system.CommitAsync(new CommitRequest.Local(writes, null) { Bytes = writes.Sum(write => write.Value.Values.Length + 64) }).ConfigureAwait(false);

    private EncodedRecord Encode(NodeName name, ImmutableArray<NodeField> changes)
    {
        var record = new NodeRecord(name, [NodeField.Text(NodeRecord.Key, name.Value), .. changes.Where(change => change.Name != NodeRecord.Key)]);
        var json = new Utf8JsonReader(record.ToJson().Span);
        json.Read();
        return _reader.Read(ref json, new RecordBuffer(1024)).Record;
    }

    private static NodeRecord? ToRecord(IReadView view, TableDefinition table, RecordKey key)
    {
        if (!view.TryRead(table, key, out var visible)) return null;
        var buffer = new ArrayBufferWriter<byte>(512);
        using (var writer = new Utf8JsonWriter(buffer)) JsonRecordWriter.Write(visible.Record, writer);
        using var document = JsonDocument.Parse(buffer.WrittenMemory);
        return NodeRecord.FromJson(document.RootElement);
    }

    private static Stamp StampOf(Row row, string attribute)
    {
        foreach (var patched in row.Patched)
            if (patched.Name == attribute) return patched.Stamp;
        return row.Base;
    }

    private static NodeName? NameOf(RecordKey key)
    {
        var buffer = new ArrayBufferWriter<byte>(64);
        using (var writer = new Utf8JsonWriter(buffer)) KeyCodec.WriteJson(key.Span, writer);
        using var document = JsonDocument.Parse(buffer.WrittenMemory);
        return document.RootElement.ValueKind == JsonValueKind.String ? new NodeName(document.RootElement.GetString()!) : null;
    }
}
