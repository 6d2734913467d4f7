using System.Globalization;
using System.Numerics;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Harper.Core.Sql.Postgres;

internal sealed class FloatCodec : PgCodec
{
    public override string Format(object value, PgType type, PgContext context) => OfFloat(Unbox(value), type);

    public override object Parse(string text, PgType type, PgContext context)
    {
        if (PgNonFinite.Parse(text) is { } special) return PgNonFinite.Box(special);
        if (!double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)) throw PgError.BadText(type, text);
        if (type == PgType.Float4) number = (float)number;
        return double.IsFinite(number) && (number != 0 || !text.Split('e', 'E')[0].AsSpan().ContainsAnyInRange('1', '9')) ? number
            : throw PgError.OutOfRange(type);
    }

    public override void Send(object value, PgType type, PgContext context, ByteBuilder to)
    {
        if (type == PgType.Float4) to.UInt32(BitConverter.SingleToUInt32Bits((float)Unbox(value)));
        else to.Double(Unbox(value));
    }

    public override object Receive(ReadOnlySpan<byte> bytes, PgType type, PgContext context)
    {
        var number = Fixed(bytes, type).Length == 4 ? ReadSingleBigEndian(bytes) : ReadDoubleBigEndian(bytes);
        return PgNonFinite.Box(number);
    }

    public override object? FromStored(object stored, ColumnType column, PgType type)
    {
        if (stored is not (double or BigInteger)) return null;
        if (stored is 0d || PgNonFinite.Of(stored) is not null) return stored;

        // Rounding the stored double again could miss the real whose digits it has.
        return type == PgType.Float4 ? float.Parse(PgValue.Text(stored), CultureInfo.InvariantCulture) : PgValue.Float(stored);
    }

    public override object? ToStored(object value, ColumnType column) =>
        column.Family == TypeFamily.Real && PgNonFinite.Of(value) is null ? RealDescriptor.Stored((float)PgValue.Float(value)) : value;

    public override bool ComparesAsStored(ColumnType column) => column.Family == TypeFamily.Double;

    private static double Unbox(object value) => value is PgNonFinite ? Math.CopySign(double.NaN, 1) : PgValue.Float(value);

    /// <summary>The shortest digits, with an exponent from as many digits on as the type always keeps.</summary>
    private static string OfFloat(double number, PgType type)
    {
        var text = type == PgType.Float4 ? ((float)number).ToString(CultureInfo.InvariantCulture) : number.ToString(CultureInfo.InvariantCulture);
        if (text.Contains('E')) return text.Replace('E', 'e');
        if (Math.Abs(number) < (type == PgType.Float4 ? 1e6 : 1e15) || !double.IsFinite(number)) return text;
        var parts = text.TrimStart('-').Split('.');
        return $"{(number < 0 ? "-" : "")}{string.Concat(parts).Insert(1, ".").TrimEnd('0').TrimEnd('.')}e+{parts[0].Length - 1:00}";
    }
}
