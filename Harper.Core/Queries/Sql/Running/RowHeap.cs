using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Running;

/// <summary>Encoded rows in memory, in arrays that are small enough to be collected young. It counts its memory for the statement.</summary>
internal sealed class RowHeap(SqlRun run)
{
    private const int OffsetBits = 16;

    private readonly List<byte[]> _pages = [];
    private byte[] _open = [];
    private int _used;
    private long _held;

    /// <summary>Of the rows, with what their owner keeps for each.</summary>
    public long Bytes { get; private set; }

    /// <param name="beside">What the owner keeps for the row.</param>
    /// <returns>The address of the row.</returns>
    public int Add(ByteBuilder row, int beside)
    {
        if (_used + row.Length >= _open.Length)
        {
            var size = Math.Max(row.Length, Math.Clamp(2 * _open.Length, 256, 1 << OffsetBits));
            run.Hold(Bytes + size - _held);
            _held = Bytes + size;
            _pages.Add(_open = GC.AllocateUninitializedArray<byte>(size));
            _used = 0;
        }
        row.Written.CopyTo(_open.AsSpan(_used));
        _used += row.Length;
        Bytes += row.Length + beside;
        return ((_pages.Count - 1) << OffsetBits) | (_used - row.Length);
    }

    public byte[] At(int address, out int at)
    {
        at = address & ((1 << OffsetBits) - 1);
        return _pages[address >> OffsetBits];
    }

    public void Clear()
    {
        run.Hold(-_held);
        _pages.Clear();
        (_open, _used, _held, Bytes) = ([], 0, 0, 0);
    }
}
