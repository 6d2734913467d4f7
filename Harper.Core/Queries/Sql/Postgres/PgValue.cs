using System.Numerics;
using Harper.Core.Operations;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>A value that only PostgreSQL's dialect computes, and no record holds. Equal values may look different, as 1.0 and 1.00 do.</summary>
internal abstract class PgValue
{
    /// <summary>Begins the form in which sorts and joins keep it: a map whose only name is no UTF-8.</summary>
    private static ReadOnlySpan<byte> Mark => [0x81, 0xA1, 0xFF];

    protected abstract object?[] Parts { get; }

    /// <summary>Null: the reader is at another value, and has not moved.</summary>
    public static PgValue? Read(ref ValueReader reader)
    {
        if (!reader.Bytes[reader.Position..].StartsWith(Mark)) return null;
        PgValue? value = (SqlCodec.Decode(reader.Bytes[(reader.Position + Mark.Length)..]) as object?[]) switch
        {
            [BigInteger digits, double scale] => new PgNumeric(digits, (int)scale),
            [double digits, double scale] => new PgNumeric(new BigInteger(digits), (int)scale),
            [double months, double days, (double or BigInteger) and var rest] => new PgInterval((int)months, (int)days, Long(rest)),
            [string text, string rank] => new PgRankedText(text, rank),
            [object?[] elements, object?[] lengths] => PgMatrix.Of(Array.ConvertAll(lengths, one => (int)Long(one!)), elements) as PgValue,
            [string word] when PgNonFinite.Parse(word) is { } number => PgNumeric.OfNonFinite(number),
            [] => PgNonFinite.NaN,
            [BigInteger micros] => new PgFarTime((long)micros),
            _ => null,
        };
        if (value is not null) reader.Skip();
        return value;
    }

    /// <summary>A whole number as the engine holds it.</summary>
    public static object Whole(Int128 number, PgType type) =>
        number < type.Range.Least || number > type.Range.Most ? throw PgError.OutOfRange(type)
        : Int128.Abs(number) < (1L << 53) ? (double)(long)number : (object)new BigInteger((long)number);

    public static long Long(object value) => value switch
    {
        double number when double.IsInteger(number) && Math.Abs(number) < 9.223372036854775E18 => (long)number,
        BigInteger whole when whole >= long.MinValue && whole <= long.MaxValue => (long)whole,
        _ => throw Misfit(value, "a whole number"),
    };

    public static double Float(object value) => value switch
    {
        double number => number,
        BigInteger whole => Json.JsonNumber.Truncated(whole),
        PgNonFinite => throw PgError.Endless(),
        _ => throw Misfit(value, "a number"),
    };

    public static double Narrowed(double number, PgType type) =>
        (type == PgType.Float4 ? (float)number : number) is var kept && double.IsFinite(kept) && (kept != 0 || number == 0)
            ? kept
            : throw PgError.OutOfRange(type);

    public static string Text(object value) => value as string ?? (value as PgRankedText)?.ToString() ?? SqlValue.Text(value)!;

    public static OperationError Misfit(object value, string wanted) => PgError.Of(
        "22000",
        $"the stored value {SqlText.Short(Text(value))} is not {wanted}: correct the record, or declare a type for the attribute that fits all its values");

    public void Write(ValueWriter writer)
    {
        writer.Raw(Mark);
        SqlCodec.Encode(Parts, writer);
    }

    public abstract int CompareTo(PgValue other);
}
