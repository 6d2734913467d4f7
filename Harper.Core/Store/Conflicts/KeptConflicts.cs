using System.Buffers.Binary;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Conflicts;

/// <summary>
/// The newest conflicts of a database. They lie behind the index entries, by table, number and id, where no earlier version looks. An object of this class is
/// the writer's list of what is stored.
/// </summary>
internal sealed class KeptConflicts
{
    public const int MaxCount = 1000, MaxBytes = 16 << 20;

    /// <summary>The separate limit for the overwritten rows of tables with local constraints, which other conflicts must not push out.</summary>
    public const int MaxRows = 100_000;

    /// <summary>No table has this id.</summary>
    public const int Owner = int.MaxValue - 16;

    private const int NumberAt = 2 * StoreKeys.TablePrefix, IdAt = NumberAt + sizeof(double);

    private readonly LinkedList<Entry> _oldestFirst = [], _rows = [];
    private readonly Dictionary<Guid, LinkedListNode<Entry>> _byId = [];
    private long _bytes;
    private double _lastNumber;

    public KeptConflicts(IOrderedStore store)
    {
        foreach (var entry in EntriesOf(store).OrderBy(entry => entry.Number)) Append(entry);
    }

    public static byte[] PrefixOf(int table) => [.. StoreKeys.Table(Owner), .. StoreKeys.Table(table)];

    /// <summary>The stored conflicts of some tables: overwritten rows, then the others, each newest first. Any thread may call this.</summary>
    /// <param name="id">Null: any.</param>
    public static List<byte[]> Read(IOrderedStore store, IReadOnlySet<int> tables, Guid? id, int limit)
    {
        var (found, value) = (new List<byte[]>(), new ByteBuilder());
        var asked = EntriesOf(store).Where(entry => tables.Contains(entry.Table) && (id is null || entry.Id == id));
        foreach (var entry in asked.OrderByDescending(entry => entry.IsRow).ThenByDescending(entry => entry.Number).Take(limit))
            if (store.TryGet(Family.Index, entry.Key, value.Clear())) found.Add(value.Written.ToArray());
        return found;
    }

    /// <summary>The table and the expiry of each overwritten row. Any thread may call this.</summary>
    public static List<(int Table, double? EndsAt)> ListRows(IOrderedStore store)
    {
        var (rows, value) = (new List<(int, double?)>(), new ByteBuilder());
        foreach (var entry in EntriesOf(store).Where(entry => entry.IsRow))
            if (store.TryGet(Family.Index, entry.Key, value.Clear())) rows.Add((entry.Table, ConflictCodec.Read(value.Written.ToArray()).EndsAt));
        return rows;
    }

    public static IEnumerable<Guid> IdsOf(IOrderedStore store, int table) => EntriesOf(store).Where(entry => entry.Table == table).Select(entry => entry.Id);

    /// <summary>Stores a conflict, and removes the oldest ones beyond the bounds. False: it is stored already.</summary>
    public bool Add(IStoreBatch batch, int table, Guid id, byte[] conflict, bool isRow)
    {
        if (_byId.ContainsKey(id)) return false;
        var key = new ByteBuilder(32).Bytes(PrefixOf(table)).Double(_lastNumber + 1).Guid(id).Bytes(isRow ? [1] : []).Written.ToArray();
        batch.Put(Family.Index, key, conflict);
        Append(new Entry(key, conflict.Length));
        if (_rows.Count > MaxRows) Remove(batch, _rows.First!);
        while (_oldestFirst.Count > MaxCount || _bytes > MaxBytes) Remove(batch, _oldestFirst.First!);
        return true;
    }

    public void Remove(IStoreBatch batch, Guid id)
    {
        if (_byId.TryGetValue(id, out var node)) Remove(batch, node);
    }

    private void Append(Entry entry)
    {
        _byId[entry.Id] = (entry.IsRow ? _rows : _oldestFirst).AddLast(entry);
        _lastNumber = entry.Number;
        if (!entry.IsRow) _bytes += entry.Bytes;
    }

    private void Remove(IStoreBatch batch, LinkedListNode<Entry> node)
    {
        batch.Delete(Family.Index, node.Value.Key);
        node.List!.Remove(node);
        _byId.Remove(node.Value.Id);
        if (!node.Value.IsRow) _bytes -= node.Value.Bytes;
    }

    private static List<Entry> EntriesOf(IOrderedStore store)
    {
        var (entries, prefix) = (new List<Entry>(), StoreKeys.Table(Owner));
        using var cursor = store.Cursor(Family.Index);
        for (cursor.SeekPrefix(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
            entries.Add(new Entry(cursor.Key.ToArray(), cursor.Value.Length));
        return entries;
    }

    private sealed record Entry(byte[] Key, int Bytes)
    {
        public int Table => BinaryPrimitives.ReadInt32BigEndian(Key.AsSpan(StoreKeys.TablePrefix));

        public double Number => BinaryPrimitives.ReadDoubleBigEndian(Key.AsSpan(NumberAt));

        public Guid Id => new(Key.AsSpan(IdAt, Conflict.IdBytes));

        /// <summary>A byte after the id says that it counts towards <see cref="MaxRows"/>.</summary>
        public bool IsRow => Key.Length > IdAt + Conflict.IdBytes;
    }
}
