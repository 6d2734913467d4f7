using System.Buffers.Binary;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>
/// Keeps the properties of a retained publish beside its row, for as long as that put is the row's latest change (rule 37). They lie behind the index entries,
/// so no reader of records, no digest and no original meets them.
/// </summary>
internal sealed class KeptProperties(CommitGroup group)
{
    /// <summary>No table has this id.</summary>
    public const int Owner = int.MaxValue - 1;

    private readonly List<(PendingRow Row, double Version, ReadOnlyMemory<byte> Properties)> _added = [];

    public static byte[] PrefixOf(int table) => [.. StoreKeys.Table(Owner), .. StoreKeys.Table(table)];

    /// <summary>Empty: the change with this version had none.</summary>
    public static ReadOnlyMemory<byte> Read(IStoreSnapshot snapshot, int table, RecordKey key, double version)
    {
        var value = new ByteBuilder(64);
        return snapshot.TryGet(Family.Index, KeyOf(table, key), value) && BinaryPrimitives.ReadDoubleBigEndian(value.Written) == version
            ? value.Written[sizeof(double)..].ToArray()
            : default(ReadOnlyMemory<byte>);
    }

    /// <summary>The note that follows a row in a copy between ours; null: the row has no properties.</summary>
    public static CopiedChange? NoteOf(IReadView view, TableDefinition table, RecordKey key, Row row)
    {
        if (view.ReadProperties(table, new VisibleRecord(key, row.Value, row.Latest.Version, null)) is not { IsEmpty: false } properties) return null;
        var note = Message.NoteOn(table.Name, new RecordKey(key.Span.ToArray()), properties.Span);
        return new CopiedChange(new Change(table.Name, note.Key, ChangeKind.Message, note.Value), row.Latest);
    }

    /// <summary>Takes the notes out of a chunk of a copy, and returns its rows.</summary>
    public static CommitRequest.CopyChunk TakeFrom(CommitGroup group, CommitRequest.CopyChunk chunk)
    {
        var rows = chunk.Changes.RemoveAll(static copied => copied.Change.Kind == ChangeKind.Message);
        if (rows.Length == chunk.Changes.Length) return chunk;
        group.HasMessages = true;
        foreach (var (note, stamp) in chunk.Changes.Where(static copied => copied.Change.Kind == ChangeKind.Message))
            if (TableChanges.FindOrMake(group, note.Table) is not null) group.Properties.Add(note, stamp);
        return chunk with { Changes = rows };
    }

    /// <summary>Takes the properties if the message is a note.</summary>
    public void Add(in Change message, Stamp stamp)
    {
        if (Message.Of(message.Value) is not { IsNote: true } note || !group.State.Tables.TryGetValue(message.Table, out var table)) return;
        _added.Add((group.Find(table, message.Key), stamp.Version, note.Properties));
        group.OnUndo(() => _added.RemoveAt(_added.Count - 1));
    }

    /// <summary>Removes the properties of the rows that have changed, and then stores the new ones.</summary>
    public void Seal()
    {
        foreach (var row in group.Touched)
        {
            if (row is not { Changed: true, Stored.HasValues: true } || !HasAny(row.Table)) continue;
            if (row.Current is not { HasValues: true } now || now.Latest != row.Stored.Latest) group.Batch.Delete(Family.Index, KeyOf(row.Table.Id, row.Key));
        }

        foreach (var (row, version, properties) in _added)
        {
            if (row.Table.IsDropped || row.Current is not { HasValues: true } current || current.Latest.Version != version) continue;
            group.Batch.Put(Family.Index, KeyOf(row.Table.Id, row.Key), new ByteBuilder(properties.Length + 8).Double(version).Bytes(properties.Span).Written);
            row.Table.HasProperties = true;
        }
    }

    private static byte[] KeyOf(int table, RecordKey key) => [.. PrefixOf(table), .. key.Span];

    private bool HasAny(TableState table)
    {
        if (table.HasProperties is { } known) return known;
        var prefix = PrefixOf(table.Id);
        using var cursor = group.State.Store.Cursor(Family.Index);
        cursor.SeekPrefix(prefix);
        return (table.HasProperties = cursor.Valid && cursor.Key.StartsWith(prefix)).Value;
    }
}
