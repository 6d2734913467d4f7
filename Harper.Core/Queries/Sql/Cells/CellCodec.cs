using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Harper.Core.Reading;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Sql.Cells;

/// <summary>
/// Reads and writes cells in the stored form of values. Records, columns, and the rows that a join, a sort or a file holds all have this form.
/// </summary>
internal static class CellCodec
{
    /// <summary>How <see cref="Postgres.PgValue.Write"/> begins a numeric of 64 bits. Its digits and its scale follow.</summary>
    private static ReadOnlySpan<byte> DecimalPrefix => [0x81, 0xA1, 0xFF, Token.FixArray | 2, Token.Int64];

    /// <summary>Moves <paramref name="at"/> past the value.</summary>
    public static Cell Read(byte[] bytes, ref int at)
    {
        var token = bytes[at];
        return token switch
        {
            < Token.FirstInlineRecord => Past(Cell.Of(token), 1, ref at),
            >= Token.FixText and < Token.Null => Past(Cell.OfText(bytes, at + 1, token & 0x1F), 1 + (token & 0x1F), ref at),
            Token.Null or ColumnBlock.Absent => Past(default, 1, ref at),
            Token.False or Token.True => Past(Cell.Of(token == Token.True), 1, ref at),
            Token.Float64 => Past(BinaryPrimitives.ReadDoubleBigEndian(bytes.AsSpan(at + 1, 8)) is var number && double.IsNaN(number)
                ? default : Cell.Of(number), 9, ref at),
            Token.UInt8 => Past(Cell.Of(bytes[at + 1]), 2, ref at),
            Token.UInt16 => Past(Cell.Of(BinaryPrimitives.ReadUInt16BigEndian(bytes.AsSpan(at + 1, 2))), 3, ref at),
            Token.UInt32 => Past(Cell.Of(BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(at + 1, 4))), 5, ref at),
            Token.Text8 => Past(Cell.OfText(bytes, at + 2, bytes[at + 1]), 2 + bytes[at + 1], ref at),
            Token.FixExtension4 when bytes[at + 1] == Token.TypeDate => Past(Cell.OfDate(DateForm.Read(bytes.AsSpan(at + 2, 4))), 6, ref at),
            _ => ReadRare(bytes, ref at),
        };
    }

    public static void Write(in Cell cell, ByteBuilder to)
    {
        if (cell.IsNumber) to.Advance(NumberForm.WriteSigned(to.GetSpan(NumberForm.MaxBytes), cell.Number));
        else if (cell.IsText) new ValueWriter(to).Text(cell.Text);
        else if (cell.IsNull) to.Byte(Token.Null);
        else if (cell.IsNumeric) new ValueWriter(to).Date(cell.Number);
        else if (cell.TryGetInteger(out var integer)) WriteInt64(integer, to.Byte(Token.Int64));
        else if (cell.AsDecimal() is { } number) WriteInt64(number.Digits, to.Bytes(DecimalPrefix)).Byte((byte)number.Scale);
        else SqlCodec.Encode(cell.Box(), new ValueWriter(to));
    }

    public static void Read(byte[] bytes, ref int at, Cell[] row, int[] slots)
    {
        foreach (var slot in slots) row[slot] = Read(bytes, ref at);
    }

    public static ByteBuilder Write(Cell[] row, int[] slots, ByteBuilder to)
    {
        foreach (var slot in slots) Write(row[slot], to);
        return to;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Cell Past(Cell cell, int length, ref int at)
    {
        at += length;
        return cell;
    }

    private static ByteBuilder WriteInt64(long integer, ByteBuilder to) => to.UInt32((uint)(integer >> 32)).UInt32((uint)integer);

    private static Cell ReadRare(byte[] bytes, ref int at)
    {
        var rest = bytes.AsSpan(at);
        if (rest[0] == Token.Int64) return Past(Cell.OfBigInteger(BinaryPrimitives.ReadInt64BigEndian(rest[1..])), 9, ref at);
        if (rest.StartsWith(DecimalPrefix) && rest[DecimalPrefix.Length + 8] is <= SmallDecimal.MaxScale and var scale)
        {
            var digits = BinaryPrimitives.ReadInt64BigEndian(rest[DecimalPrefix.Length..]);
            return Past(Cell.OfDecimal(new(digits, scale)), DecimalPrefix.Length + 9, ref at);
        }

        var reader = new ValueReader(rest);
        var cell = reader.Kind switch
        {
            ValueKind.Number => reader.ReadNumber() is var number && double.IsNaN(number) ? default : Cell.Of(number),
            ValueKind.Date => reader.ReadDate() is var date && double.IsNaN(date) ? default : Cell.OfDate(date),
            ValueKind.Text => reader.ReadText().Length is var length ? Cell.OfText(bytes, at + reader.Position - length, length) : default,
            _ => Cell.Unbox(SqlCodec.Decode(ref reader)),
        };
        at += reader.Position;
        return cell;
    }
}
