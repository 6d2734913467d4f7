using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Reading;

/// <summary>Keys of records, packed into one array, that are sorted once and then read in order or looked up.</summary>
internal sealed class KeyList
{
    public const int MaxBytes = 4 << 20;

    private const int ItemBytes = 16;

    private readonly ByteBuilder _bytes = new(128);
    private readonly List<Packed> _items = [];

    public int Count => _items.Count;

    public bool IsFull => Threshold.GatheredKeys.IsExceeded(_bytes.Length + ((long)ItemBytes * _items.Count), MaxBytes);

    public ReadOnlyMemory<byte> this[int index] => _bytes.WrittenMemory.Slice(_items[index].Start, _items[index].Length);

    public void Add(ReadOnlySpan<byte> key)
    {
        _items.Add(new Packed(HeadOf(key), _bytes.Length, key.Length));
        _bytes.Bytes(key);
    }

    public void Clear()
    {
        _items.Clear();
        _bytes.Clear();
    }

    /// <summary>Sorts the keys and keeps each once.</summary>
    public void Sort()
    {
        var items = CollectionsMarshal.AsSpan(_items);
        items.Sort();
        for (int from = 0, to = 0; from < items.Length; from = to)
        {
            while (to < items.Length && items[to].Head == items[from].Head) to++;
            if (to - from > 1) items[from..to].Sort((left, right) => Of(left).SequenceCompareTo(Of(right)));
        }

        var kept = 0;
        foreach (var item in items)
            if (kept == 0 || item.Head != items[kept - 1].Head || !Of(item).SequenceEqual(Of(items[kept - 1]))) items[kept++] = item;
        CollectionsMarshal.SetCount(_items, kept);
    }

    /// <summary>Negative: the sorted list does not have the key.</summary>
    public int IndexOf(ReadOnlySpan<byte> key)
    {
        var items = CollectionsMarshal.AsSpan(_items);
        var head = HeadOf(key);
        for (int low = 0, high = items.Length - 1; low <= high;)
        {
            var middle = (low + high) >>> 1;
            var order = items[middle].Head != head ? items[middle].Head.CompareTo(head) : Of(items[middle]).SequenceCompareTo(key);
            if (order == 0) return middle;
            if (order < 0) low = middle + 1;
            else high = middle - 1;
        }

        return -1;
    }

    public void Keep(bool[] kept)
    {
        var count = 0;
        for (var index = 0; index < kept.Length; index++)
            if (kept[index]) _items[count++] = _items[index];
        CollectionsMarshal.SetCount(_items, count);
    }

    private static ulong HeadOf(ReadOnlySpan<byte> key)
    {
        if (key.Length >= sizeof(ulong)) return BinaryPrimitives.ReadUInt64BigEndian(key);
        var head = 0UL;
        for (var at = 0; at < key.Length; at++) head |= (ulong)key[at] << (56 - (8 * at));
        return head;
    }

    private ReadOnlySpan<byte> Of(Packed item) => _bytes.Slice(item.Start, item.Length);

    /// <param name="Head">The first bytes of the key, which decide most comparisons.</param>
    private readonly record struct Packed(ulong Head, int Start, int Length) : IComparable<Packed>
    {
        public int CompareTo(Packed other) => Head.CompareTo(other.Head);
    }
}
