using System.Buffers;
using System.Buffers.Binary;
using Harper.Actors.Operations.Sql;
using Harper.Core.Operations;

namespace Harper.Host.Http.ContentTypes;

/// <summary>Rows of CSV that wait for their header. Each is padded to the final number of columns when it is given back.</summary>
/// <param name="folder">Where rows wait that exceed a block; null: all wait in memory.</param>
internal sealed class HeldRows(string? folder) : IDisposable
{
    private const int BlockBytes = 1 << 20, PieceBytes = 1 << 16, HeadBytes = 8;

    private readonly ArrayBufferWriter<byte> _newest = new();
    private readonly Queue<(long Offset, int Length)> _filed = new();
    private readonly ScratchFile? _file = folder is null ? null : new ScratchFile(folder);
    private ReadOnlyMemory<byte> _giving;
    private bool _hasGivenNewest;

    /// <exception cref="OperationError">507: the disk has no room.</exception>
    public void Add(ReadOnlySpan<byte> row, int cells)
    {
        var head = _newest.GetSpan(HeadBytes);
        BinaryPrimitives.WriteInt32LittleEndian(head, row.Length);
        BinaryPrimitives.WriteInt32LittleEndian(head[4..], cells);
        _newest.Advance(HeadBytes);
        _newest.Write(row);
        if (_file is null || _newest.WrittenCount < BlockBytes) return;
        try
        {
            _filed.Enqueue((_file.Append(_newest.WrittenSpan), _newest.WrittenCount));
        }
        catch (OperationError full)
        {
            throw new OperationError(
                full.Status, "The rows must wait on the disk until all columns of the CSV are known, and it has no room: name the attributes, or ask for JSON");
        }
        _newest.ResetWrittenCount();
    }

    /// <summary>Writes the next rows, each after a line end. False: there were none.</summary>
    public bool Give(int columns, IBufferWriter<byte> output)
    {
        if (_giving.IsEmpty) _giving = NextBlock();
        if (_giving.IsEmpty) return false;
        for (var written = 0; written < PieceBytes && !_giving.IsEmpty;)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(_giving.Span);
            var missing = columns - Math.Max(1, BinaryPrimitives.ReadInt32LittleEndian(_giving.Span[4..]));
            output.Write("\n"u8);
            output.Write(_giving.Span.Slice(HeadBytes, length));
            if (missing > 0)
            {
                output.GetSpan(missing)[..missing].Fill((byte)',');
                output.Advance(missing);
            }
            _giving = _giving[(HeadBytes + length)..];
            written += length + columns + 1;
        }
        return true;
    }

    public void Dispose() => _file?.Dispose();

    private ReadOnlyMemory<byte> NextBlock()
    {
        if (_filed.TryDequeue(out var filed))
        {
            var block = new byte[filed.Length];
            _file!.Read(filed.Offset, block);
            return block;
        }
        if (_hasGivenNewest) return default;
        _hasGivenNewest = true;
        return _newest.WrittenMemory;
    }
}
