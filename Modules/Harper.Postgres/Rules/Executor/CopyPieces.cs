using System.Buffers.Binary;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Postgres;

/// <summary>Whole rows of the data of a COPY.</summary>
/// <param name="LinesBefore">The rows in earlier pieces, with the header. Only the first piece has none.</param>
internal readonly record struct CopyPiece(ReadOnlyMemory<byte> Data, int LinesBefore = 0);

/// <summary>Gathers the data of a COPY, whose messages end anywhere, and cuts it at the ends of rows. <see cref="CopiedRows"/> judges it.</summary>
internal sealed class CopyPieces(CopyFormat format)
{
    private readonly ByteBuilder _data = new();

    /// <summary>The bytes that end a line, or can keep it from ending.</summary>
    private readonly byte[] _marks = format.IsCsv ? [10, 13, (byte)format.Quote, (byte)format.Escape] : [10, 13, (byte)'\\'];

    /// <summary>Where each whole row ends in the data.</summary>
    private readonly List<int> _ends = [];
    private int _read, _taken, _linesBefore;
    private bool _isInQuotes, _hasEnded;

    public int Bytes => _data.Length - _taken;

    /// <summary>The whole rows that wait.</summary>
    public int Rows => _ends.Count;

    private int RowBegin => _ends is [.., var last] ? last : _taken;

    /// <summary>Pieces that were taken before are no longer valid.</summary>
    public void Add(ReadOnlySpan<byte> data)
    {
        // What follows the mark of the end is passed over.
        if (_hasEnded) return;
        if (_taken > 0)
        {
            _data.RemoveFirst(_taken);
            for (var row = 0; row < _ends.Count; row++) _ends[row] -= _taken;
            (_read, _taken) = (_read - _taken, 0);
        }

        _data.Bytes(data);
        if (format.IsBinary) FindBinaryRows(_data.Written);
        else FindLines(_data.Written);
    }

    public CopyPiece Take(int rows)
    {
        var piece = new CopyPiece(_data.WrittenMemory[_taken.._ends[rows - 1]], _linesBefore);
        (_taken, _linesBefore) = (_ends[rows - 1], _linesBefore + rows);
        _ends.RemoveRange(0, rows);
        return piece;
    }

    /// <summary>All that is left when the client has sent everything.</summary>
    public CopyPiece Rest() => new(_data.WrittenMemory[_taken..], _linesBefore);

    /// <summary>The last byte waits for the next, which may belong to it: after a backslash, an escape or a carriage return.</summary>
    private void FindLines(ReadOnlySpan<byte> data)
    {
        for (; _read < data.Length - 1 && !_hasEnded; _read++)
        {
            var skipped = data[_read..^1].IndexOfAny(_marks);
            _read = skipped < 0 ? data.Length - 1 : _read + skipped;
            if (skipped < 0) return;
            var (letter, next) = (data[_read], data[_read + 1]);
            if (format.IsCsv ? _isInQuotes && letter == format.Escape && (next == format.Quote || next == format.Escape) : letter == '\\') _read++;
            else if (format.IsCsv && letter == format.Quote) _isInQuotes = !_isInQuotes;
            else if (!_isInQuotes && (letter == '\n' || (letter == '\r' && next != '\n'))) EndLine(data[RowBegin.._read]);
        }
    }

    private void EndLine(ReadOnlySpan<byte> line)
    {
        _hasEnded = line is [(byte)'\\', (byte)'.'] or [(byte)'\\', (byte)'.', (byte)'\r'];
        if (!_hasEnded) _ends.Add(_read + 1);
    }

    private void FindBinaryRows(ReadOnlySpan<byte> data)
    {
        for (long at = _linesBefore + Rows == 0 ? CopyFormat.Signature.Length : RowBegin; at + 2 <= data.Length; _ends.Add((int)at))
        {
            var fields = BinaryPrimitives.ReadInt16BigEndian(data[(int)at..]);
            if (_hasEnded = fields < 0) return;
            for (at += 2; fields > 0 && at + 4 <= data.Length; fields--) at += 4L + Math.Max(0, BinaryPrimitives.ReadInt32BigEndian(data[(int)at..]));
            if (fields > 0 || at > data.Length) return;
        }
    }
}
