using System.Numerics;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Running;

/// <summary>Encoded rows that are found by their hash. They are numbered from 1 in the order in which they were added, and 0 is none.</summary>
internal sealed class HashedRows(SqlRun run)
{
    private const int EntryBytes = 18;

    private readonly RowHeap _heap = new(run);
    private (int Hash, int Next, int Address)[] _entries = new (int, int, int)[8];
    private int[] _heads = new int[8];

    public int Count { get; private set; }

    public long Bytes => _heap.Bytes;

    /// <summary>The row can be found after the next <see cref="Link"/>.</summary>
    public void Append(int hash, ByteBuilder row)
    {
        if (++Count == _entries.Length) Array.Resize(ref _entries, 2 * Count);
        _entries[Count] = (hash, 0, _heap.Add(row, EntryBytes));
    }

    /// <summary>The row can be found at once.</summary>
    public void Add(int hash, ByteBuilder row)
    {
        Append(hash, row);
        if (Count > _heads.Length) Link();
        else LinkOne(Count);
    }

    /// <summary>After this, rows of one hash are found in the order in which they were added.</summary>
    public void Link()
    {
        _heads = new int[BitOperations.RoundUpToPowerOf2((uint)Count + 1)];
        for (var number = Count; number > 0; number--) LinkOne(number);
    }

    public int First(int hash) => From(_heads[hash & (_heads.Length - 1)], hash);

    public int Next(int number) => From(_entries[number].Next, _entries[number].Hash);

    public int HashOf(int number) => _entries[number].Hash;

    public byte[] At(int number, out int at) => _heap.At(_entries[number].Address, out at);

    public void Clear()
    {
        _heap.Clear();
        Array.Clear(_heads);
        Count = 0;
    }

    private void LinkOne(int number)
    {
        ref var head = ref _heads[_entries[number].Hash & (_heads.Length - 1)];
        (_entries[number].Next, head) = (head, number);
    }

    private int From(int number, int hash)
    {
        while (number != 0 && _entries[number].Hash != hash) number = _entries[number].Next;
        return number;
    }
}
