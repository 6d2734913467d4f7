using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text;
using Harper.Core.Sql.Postgres;

namespace Harper.Core.Sql.Cells;

internal enum CellKind : byte { Null, Truth, Number, Date, Text, Boxed }

/// <summary>
/// A value of SQL without an object of its own. A text is a view of the bytes that it was read from, and is valid as long as these. A computed text, a list or
/// any other value stays boxed. A 64-bit integer or a small numeric has the kind <see cref="CellKind.Boxed"/>, but gets its box only on demand.
/// </summary>
internal readonly struct Cell
{
    private const long False = 1, True = 2, IsBoxed = -1;

    private static readonly object DateMark = new(), IntegerMark = new();
    private static readonly DecimalMark[] DecimalMarks = [.. Enumerable.Range(0, SmallDecimal.MaxScale + 1).Select(scale => new DecimalMark(scale))];

    // Two fields travel in registers. The bits of a number are inverted, so that the default and the truths are NaNs, which SQL does not have.
    private readonly object? _held;
    private readonly long _bits;

    private Cell(object? held, long bits) => (_held, _bits) = (held, bits);

    public CellKind Kind => _held is null ? (ulong)_bits > True ? CellKind.Number : _bits == 0 ? CellKind.Null : CellKind.Truth
        : _held == DateMark ? CellKind.Date : IsText ? CellKind.Text : CellKind.Boxed;

    public bool IsNull => _held is null && _bits == 0;

    public bool IsNumber => _held is null && (ulong)_bits > True;

    public bool IsNumeric => _held is null ? (ulong)_bits > True : _held == DateMark;

    public bool IsText => _held is not null && _held.GetType() == typeof(byte[]) && _bits != IsBoxed;

    /// <summary>The box that the value already has, if any.</summary>
    public object? Boxed => _bits != IsBoxed || _held == DateMark || IsExact ? null : _held;

    /// <summary>It holds a 64-bit integer or a small numeric in its own bits.</summary>
    public bool IsExact => _held == IntegerMark || _held is DecimalMark;

    /// <summary>Of a number, or the milliseconds of a date.</summary>
    public double Number => BitConverter.Int64BitsToDouble(~_bits);

    public ReadOnlySpan<byte> Text => IsText ? new ReadOnlySpan<byte>(Unsafe.As<byte[]>(_held), (int)(_bits >> 32), (int)_bits) : default;

    public bool? Truth => Kind switch { CellKind.Null => null, CellKind.Truth => _bits == True, CellKind.Number => Number != 0, _ => SqlValue.Truth(Box()) };

    public static Cell Of(double number) => new(null, ~BitConverter.DoubleToInt64Bits(number));

    public static Cell Of(bool? truth) => truth is { } known ? new Cell(null, known ? True : False) : default;

    /// <inheritdoc cref="SqlValue.Of(double?)"/>
    public static Cell OfResult(double number) => double.IsFinite(number) ? Of(number + 0d) : default;

    public static Cell OfText(byte[] bytes, int start, int length) => new(bytes, ((long)start << 32) | (uint)length);

    public static Cell OfDate(double milliseconds) => new(DateMark, ~BitConverter.DoubleToInt64Bits(milliseconds));

    /// <summary>A number while a double holds the integer exactly, as everywhere in the engine.</summary>
    public static Cell OfInteger(long integer) =>
        integer is > -SmallDecimal.ExactInDouble and < SmallDecimal.ExactInDouble ? Of(integer) : OfBigInteger(integer);

    /// <summary>An integer whose box is a <see cref="BigInteger"/>.</summary>
    public static Cell OfBigInteger(long integer) => new(IntegerMark, integer);

    public static Cell OfDecimal(SmallDecimal number) => new(DecimalMarks[number.Scale], number.Digits);

    /// <summary>False for a fraction, a numeric, and a double that may have been rounded.</summary>
    public bool TryGetInteger(out long integer)
    {
        integer = _bits;
        if (IsNumber) return (integer = (long)Number) == Number && Math.Abs(Number) < SmallDecimal.ExactInDouble;
        if (_held is not BigInteger big || big < long.MinValue || big > long.MaxValue) return _held == IntegerMark;
        integer = (long)big;
        return true;
    }

    /// <summary>Null unless the value is a small numeric.</summary>
    public SmallDecimal? AsDecimal() => _held is DecimalMark mark ? new SmallDecimal(_bits, mark.Scale) : (_held as PgNumeric)?.Small;

    public static Cell Unbox(object? value) => value switch
    {
        null => default,
        double number => Of(number),
        bool truth => Of(truth),
        SqlDate date => OfDate(date.Milliseconds),
        _ => new Cell(value, IsBoxed),
    };

    public object? Box() => Kind switch
    {
        CellKind.Number => Number,
        CellKind.Text => Encoding.UTF8.GetString(Text),
        CellKind.Truth => SqlValue.Of(_bits == True),
        CellKind.Date => new SqlDate(Number),
        _ when _held == IntegerMark => new BigInteger(_bits),
        _ => _held is DecimalMark mark ? new PgNumeric(new SmallDecimal(_bits, mark.Scale)) : _held,
    };

    /// <summary>The value as it would be read back from bytes, in which half of a surrogate pair becomes another character.</summary>
    public Cell AsStored() => Boxed is null or PgValue or BigInteger ? this : ReadBack();

    private Cell ReadBack() =>
        _held is string text && Encoding.UTF8.GetBytes(text) is var bytes ? OfText(bytes, 0, bytes.Length) : Unbox(SqlCodec.Decode(SqlCodec.Encode(_held)));

    /// <summary>Some characters of a text; null: this is none, or its characters up to there are not one byte each.</summary>
    public Cell? AsciiPart(int start, int length) => IsText && Math.Min(start + length, (int)_bits) is var end && start < end && Ascii.IsValid(Text[..end])
        ? new Cell(_held, (((_bits >> 32) + start) << 32) | (uint)(end - start)) : null;

    /// <summary>The value with bytes of its own.</summary>
    public Cell Copy() => Kind == CellKind.Text ? OfText(Text.ToArray(), 0, (int)_bits) : this;

    /// <inheritdoc cref="SqlValue.Size"/>
    public long Size() => Kind switch { CellKind.Text => 32 + (2L * (int)_bits), CellKind.Boxed when !IsExact => SqlValue.Size(_held), _ => 32 };

    private sealed record DecimalMark(int Scale);
}
