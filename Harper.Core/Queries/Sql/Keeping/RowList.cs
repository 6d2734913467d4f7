using System.Buffers;
using Harper.Core.Values;

namespace Harper.Core.Sql.Keeping;

/// <summary>Any number of rows that are read by their place. The first lie in memory, and the others in small blocks of the scratch file.</summary>
internal sealed class RowList(RowRoom room)
{
    private const int BlockBytes = 2048;

    /// <summary>A window reads at several places at once.</summary>
    private const int MaxOpenBlocks = 16;

    /// <summary>About what decoded rows take for each byte in the file.</summary>
    private const int CostOfByte = 8;

    private readonly List<object?[]> _first = [];
    private readonly List<long> _starts = [];
    private readonly List<(long Offset, int Length)> _blocks = [];
    private readonly List<(int Block, List<object?[]> Rows)> _open = [];
    private ArrayBufferWriter<byte>? _filling;

    public long Count { get; private set; }

    public long Bytes { get; private set; }

    public object?[] this[long place] => place < _first.Count ? _first[(int)place] : Stored(place);

    public void Add(object?[] row)
    {
        if (_starts.Count == 0 && room.HasRoomFor(Bytes))
        {
            _first.Add(row);
            Hold(SqlValue.Size(row) + 16);
        }
        else
        {
            if (_starts.Count == _blocks.Count) _starts.Add(Count);
            // The row itself is no level of its values.
            SqlCodec.Encode(row, new ValueWriter(_filling ??= new ArrayBufferWriter<byte>(2 * BlockBytes)), depth: -1);
            if (Threshold.SpilledBlock.IsReached(_filling.WrittenCount, BlockBytes)) Flush();
        }
        Count++;
    }

    public IEnumerable<object?[]> From(long place)
    {
        while (place < Count) yield return this[place++];
    }

    /// <summary>Gives the memory back. The list can be filled again.</summary>
    public void Clear()
    {
        _first.Clear();
        _starts.Clear();
        _blocks.Clear();
        _open.Clear();
        (_filling, Count) = (null, 0);
        Hold(-Bytes);
    }

    private object?[] Stored(long place)
    {
        Flush();
        var block = _starts.BinarySearch(place) is var found && found < 0 ? ~found - 1 : found;
        if (_open.Count == 0 || _open[^1].Block != block) Open(block);
        return _open[^1].Rows[(int)(place - _starts[block])];
    }

    /// <summary>Makes a block the last of the open ones, of which the first is the one that was not used for longest.</summary>
    private void Open(int block)
    {
        var known = _open.FindIndex(open => open.Block == block);
        _open.Add(known >= 0 ? _open[known] : (block, Read(block)));
        if (known < 0 && _open.Count <= MaxOpenBlocks) return;
        if (known < 0) Hold(-(long)CostOfByte * _blocks[_open[0].Block].Length);
        _open.RemoveAt(Math.Max(known, 0));
    }

    private List<object?[]> Read(int block)
    {
        var (offset, length) = _blocks[block];
        Hold((long)CostOfByte * length);
        var bytes = new byte[length];
        room.Run.Host.ReadScratch(offset, bytes);
        List<object?[]> rows = [];
        for (var reader = new ValueReader(bytes); reader.Position < length;) rows.Add((object?[])SqlCodec.Decode(ref reader)!);
        return rows;
    }

    private void Flush()
    {
        if (_filling is not { WrittenCount: > 0 }) return;
        _blocks.Add((room.Run.Host.WriteScratch(_filling.WrittenSpan), _filling.WrittenCount));
        _filling.ResetWrittenCount();
        Hold(32);
    }

    private void Hold(long bytes)
    {
        Bytes += bytes;
        room.Hold(bytes);
    }
}
