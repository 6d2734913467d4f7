using Harper.Core.Sql.Cells;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Running;

/// <summary>Rows that wait in the scratch file, each with a number. They are written once, and read in the same order as often as needed.</summary>
/// <param name="slots">Those that are kept of each row.</param>
/// <param name="memoryBytes">So many bytes stay in memory.</param>
internal sealed class RowFile(int[] slots, SqlRun run, long memoryBytes = 0)
{
    private const int BlockBytes = 16 * 1024;

    private readonly List<(long Offset, int Length, byte[]? Kept)> _blocks = [];
    private ByteBuilder? _open;
    private long _kept;

    public long Count { get; private set; }

    public void Add(Cell[] row, long number = 0)
    {
        CellCodec.Write(Cell.Of(number), _open ??= new ByteBuilder());
        Count++;
        if (Threshold.SpilledBlock.IsReached(CellCodec.Write(row, slots, _open).Length, BlockBytes)) Flush();
    }

    /// <summary>Ends the writing.</summary>
    public void Close()
    {
        Flush();
        _open = null;
    }

    /// <summary>Fills the slots with row after row, and gives the number of each.</summary>
    public IEnumerable<long> Read(Cell[] row)
    {
        Close();
        return ReadBlocks(row);
    }

    /// <summary>Gives back the memory.</summary>
    public void Clear()
    {
        run.Hold(-_kept);
        _blocks.Clear();
        _kept = 0;
    }

    private IEnumerable<long> ReadBlocks(Cell[] row)
    {
        byte[] buffer = [];
        try
        {
            foreach (var (offset, length, kept) in _blocks)
            {
                if (kept is null && buffer.Length < length)
                {
                    run.Hold(length + 1024 - buffer.Length);
                    buffer = new byte[length + 1024];
                }
                if (kept is null) run.Host.ReadScratch(offset, buffer.AsSpan(0, length));
                for (var at = 0; at < length;)
                {
                    var number = CellCodec.Read(kept ?? buffer, ref at).Number;
                    CellCodec.Read(kept ?? buffer, ref at, row, slots);
                    yield return (long)number;
                }
            }
        }
        finally
        {
            run.Hold(-buffer.Length);
        }
    }

    private void Flush()
    {
        if (_open is not { Length: > 0 and var length }) return;
        if (_kept + length > memoryBytes) _blocks.Add((run.Host.WriteScratch(_open.Written), length, null));
        else
        {
            run.Hold(length);
            _kept += length;
            _blocks.Add((0, length, _open.Written.ToArray()));
        }
        _open.Clear();
    }
}
