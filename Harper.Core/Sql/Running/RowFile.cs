using System.Buffers;
using Harper.Core.Values;

namespace Harper.Core.Sql.Running;

/// <summary>Rows that wait in the scratch file. They are written once, and read in the same order as often as needed.</summary>
internal sealed class RowFile(SqlRun run)
{
    private const int BlockBytes = 16 * 1024;

    private readonly List<(long Offset, int Length)> _blocks = [];
    private ArrayBufferWriter<byte>? _open;

    public void Add(object?[] row)
    {
        // The row itself is no level of its values.
        SqlCodec.Encode(row, new ValueWriter(_open ??= new ArrayBufferWriter<byte>(2 * BlockBytes)), depth: -1);
        if (_open.WrittenCount >= BlockBytes) Flush();
    }

    public IEnumerable<object?[]> Read()
    {
        Flush();
        _open = null;
        return ReadBlocks();
    }

    private IEnumerable<object?[]> ReadBlocks()
    {
        foreach (var (offset, length) in _blocks)
        {
            run.Hold(length);
            var block = new byte[length];
            run.Host.ReadScratch(offset, block);
            for (var at = 0; at < length;) yield return Next(block, ref at);
            run.Hold(-length);
        }
    }

    private static object?[] Next(byte[] block, ref int at)
    {
        var reader = new ValueReader(block.AsSpan(at));
        var row = (object?[])SqlCodec.Decode(ref reader)!;
        at += reader.Position;
        return row;
    }

    private void Flush()
    {
        if (_open is not { WrittenCount: > 0 }) return;
        _blocks.Add((run.Host.WriteScratch(_open.WrittenSpan), _open.WrittenCount));
        _open.ResetWrittenCount();
    }
}
