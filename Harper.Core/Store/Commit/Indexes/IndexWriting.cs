using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Harper.Core.Records;
using Harper.Core.Routing;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Collects the index entries of a commit group from the old and the new form of each row. Writes them in key order at the end of the batch. The store then
/// inserts each entry next to the one before, which takes a third less CPU than any other order.
/// </summary>
internal sealed class IndexWriting
{
    private readonly ByteBuilder _keys = new(64 << 10);
    private readonly ByteBuilder _value = new(256);
    private readonly List<(int Start, int Length)> _found = [];
    private readonly List<Entry> _entries = [];
    private readonly HashSet<ReadOnlyMemory<byte>> _before = new(KeyBytes.Instance);
    private Dictionary<ReadOnlyMemory<byte>, StaleEntries>? _stale;

    /// <summary>How many bytes the collected entries take in memory.</summary>
    public long Bytes => _keys.Length + (long)Unsafe.SizeOf<Entry>() * _entries.Count;

    /// <summary>Adds the entries that differ between the stored and the new form of a row, either of which may be missing.</summary>
    /// <returns>The <see cref="Visible"/> record of the new form.</returns>
    public EncodedRecord? Add(PendingRow row)
    {
        var before = row.Stored is { } stored ? Visible(stored) : default;
        var after = row.Current is { } current ? Visible(current) : default;
        if (before is null) Add(row, after, isDelete: false);
        else if (after is null) Add(row, before, isDelete: true);
        else AddDifference(row, before.Value, after.Value);
        AddTimed(row);
        return after;
    }

    /// <summary>Adds the entries of one attribute of one record: for building an index.</summary>
    public void Add(int table, int attribute, ReadOnlySpan<byte> primaryKey, ReadOnlySpan<byte> value)
    {
        try
        {
            IndexKeys.Collect(value, _value, _found);
        }
        catch (ValueFormatException)
        {
            // A value that cannot be read cannot be sorted and gets no entry. The row keeps it. Old and new forms of the row are treated alike, so no entry is
            // left over.
            return;
        }

        foreach (var (start, length) in _found)
        {
            var from = _keys.Length;
            StoreKeys.IndexStart(_keys, table, attribute);
            IndexKeys.Escape(_keys, IndexKeys.Cut(_value.Slice(start, length)));
            _keys.UInt16(0).Bytes(primaryKey);
            _entries.Add(Entry.Of(_keys, from, false));
        }
    }

    /// <summary>Adds an entry whose key is complete.</summary>
    public void Add(ReadOnlySpan<byte> entry, bool isDelete)
    {
        var from = _keys.Length;
        _keys.Bytes(entry);
        _entries.Add(Entry.Of(_keys, from, isDelete));
    }

    /// <summary>Collects the rows whose old entries <see cref="WriteTo"/> must search for in one index.</summary>
    public StaleEntries StaleIn(IOrderedStore store, byte[] prefix, int valuesPerEntry)
    {
        _stale ??= new(KeyBytes.Instance);
        return _stale.GetValueOrDefault(prefix) ?? (_stale[prefix] = new StaleEntries(store, prefix, valuesPerEntry));
    }

    public void WriteTo(IStoreBatch batch)
    {
        if (_stale is { } indexes)
        {
            _stale = null;
            foreach (var stale in indexes.Values) stale.DeleteIn(batch);
        }

        Sort(CollectionsMarshal.AsSpan(_entries));
        foreach (var entry in _entries)
        {
            if (entry.IsDelete) batch.Delete(Family.Index, _keys.Slice(entry.Start, entry.Length));
            else batch.Put(Family.Index, _keys.Slice(entry.Start, entry.Length), default);
        }

        _entries.Clear();
        _keys.Clear();
    }

    /// <summary>Sorts by the heads, which needs no call for a comparison. Entries with the same head mostly have the same value, and are in order then.</summary>
    private void Sort(Span<Entry> entries)
    {
        entries.Sort();
        for (int from = 0, to; from < entries.Length; from = to)
        {
            var inOrder = true;
            for (to = from + 1; to < entries.Length && entries[to].Head == entries[from].Head; to++) inOrder = inOrder && CompareKeys(entries[to - 1], entries[to]) <= 0;
            if (!inOrder) entries[from..to].Sort(CompareKeys);
        }
    }

    private int CompareKeys(Entry left, Entry right) => _keys.Slice(left.Start, left.Length).SequenceCompareTo(_keys.Slice(right.Start, right.Length));

    /// <summary>The record that searches see; expired rows keep their entries until they are evicted.</summary>
    public static EncodedRecord? Visible(Row row) => row.IsListed ? Counter.Visible(row) : null;

    private void Add(PendingRow row, EncodedRecord? record, bool isDelete)
    {
        if (record is not { } present) return;
        var plan = row.Table.Plan(present.Shape);
        var first = _entries.Count;
        var rest = present.Values.Span;
        for (var i = 0; i <= plan.LastIndexed; i++)
        {
            var length = ValueLength.Of(rest);
            if (plan.IndexIds[i] != 0) Add(row.Table.Id, plan.IndexIds[i], row.Key.Span, rest[..length]);
            rest = rest[length..];
        }

        if (!isDelete) return;
        for (var i = first; i < _entries.Count; i++) _entries[i] = _entries[i] with { IsDelete = true };
    }

    /// <summary>Adds only entries that one of the two forms has, so that a change of one attribute touches one index.</summary>
    private void AddDifference(PendingRow row, EncodedRecord before, EncodedRecord after)
    {
        var first = _entries.Count;
        Add(row, before, isDelete: true);
        var between = _entries.Count;
        Add(row, after, isDelete: false);
        if (between == first || _entries.Count == between) return;

        _before.Clear();
        for (var i = first; i < between; i++) _before.Add(Key(_entries[i]));
        var kept = between;
        for (var i = between; i < _entries.Count; i++)
            if (!_before.Remove(Key(_entries[i])))
                _entries[kept++] = _entries[i];
        _entries.RemoveRange(kept, _entries.Count - kept);

        // The set now has the entries that the row loses. All other deletes are dropped, because the new form has the same entries.
        var write = first;
        for (var i = first; i < _entries.Count; i++)
            if (!_entries[i].IsDelete || _before.Contains(Key(_entries[i])))
                _entries[write++] = _entries[i];
        _entries.RemoveRange(write, _entries.Count - write);
    }

    private void AddTimed(PendingRow row)
    {
        Move(row, StoreKeys.SettleAttribute, row.Stored is { } s ? SettleTime(s) : null, row.Current is { } c ? SettleTime(c) : null);
        Move(row, StoreKeys.ExpiryAttribute, ExpiryTime(row.Stored), ExpiryTime(row.Current));
        var (before, after) = (PassingIndex.VersionOf(row.Stored), PassingIndex.VersionOf(row.Current));
        if (before == after) return;
        if (before is { } gone) AddTimed(row, PassingIndex.Attribute, gone, true, PassingIndex.SpaceOf(row.Table.Id));
        if (after is not { } next) return;
        AddTimed(row, PassingIndex.Attribute, next, false, PassingIndex.SpaceOf(row.Table.Id));
        row.Table.Keeping.Passing.Lower(next, row.Table.ChangedIn);
        row.Table.Keeping.LivePassing.Lower(next, row.Table.ChangedIn);
    }

    private void Move(PendingRow row, ushort attribute, double? before, double? after)
    {
        if (before == after) return;
        if (before is { } gone) AddTimed(row, attribute, gone, true);
        if (after is { } next) AddTimed(row, attribute, next, false);
    }

    private void AddTimed(PendingRow row, ushort attribute, double time, bool isDelete, int? space = null)
    {
        var from = _keys.Length;
        StoreKeys.Timed(_keys, space ?? row.Table.Id, attribute, time, row.Key.Span);
        _entries.Add(Entry.Of(_keys, from, isDelete));
    }

    /// <summary>
    /// Returns the version that all members must have confirmed before the row can be settled: before its tombstone is removed, or its oldest addition to a
    /// counter is folded. Null: there is nothing to settle.
    /// </summary>
    public static double? SettleTime(Row row)
    {
        if (row.IsPassing) return null;
        if (row.IsEvicted) return Eviction.NextStepAt(row);
        if (!row.Exists) return row.Latest.Version;
        return row.Adds.IsEmpty ? null : CounterRuns.FirstDue(row.Adds);
    }

    private static double? ExpiryTime(Row? row) => row is { IsListed: true } ? row.ExpiresAt : null;

    private ReadOnlyMemory<byte> Key(in Entry entry) => _keys.WrittenMemory.Slice(entry.Start, entry.Length);

    /// <param name="Head">The first bytes of the key behind the table id: the attribute id and fourteen bytes of the value. They decide nearly every
    /// comparison.</param>
    private readonly record struct Entry(UInt128 Head, uint Table, int Start, int Length, bool IsDelete) : IComparable<Entry>
    {
        private const int HeadBytes = 16;

        public static Entry Of(ByteBuilder keys, int start, bool isDelete)
        {
            var key = keys.Written[start..];
            var rest = key[StoreKeys.TablePrefix..];
            return new Entry(
                rest.Length >= HeadBytes ? BinaryPrimitives.ReadUInt128BigEndian(rest) : Padded(rest), BinaryPrimitives.ReadUInt32BigEndian(key), start, key.Length, isDelete);
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public int CompareTo(Entry other) =>
            Table != other.Table ? Table.CompareTo(other.Table) : Head != other.Head ? (Head < other.Head ? -1 : 1) : Start - other.Start;

        private static UInt128 Padded(ReadOnlySpan<byte> bytes)
        {
            Span<byte> head = stackalloc byte[HeadBytes];
            head.Clear();
            bytes.CopyTo(head);
            return BinaryPrimitives.ReadUInt128BigEndian(head);
        }
    }

    private sealed class KeyBytes : IEqualityComparer<ReadOnlyMemory<byte>>
    {
        public static readonly KeyBytes Instance = new();

        public bool Equals(ReadOnlyMemory<byte> left, ReadOnlyMemory<byte> right) => left.Span.SequenceEqual(right.Span);

        public int GetHashCode(ReadOnlyMemory<byte> key)
        {
            var hash = new HashCode();
            hash.AddBytes(key.Span);
            return hash.ToHashCode();
        }
    }
}
