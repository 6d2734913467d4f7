using System.Globalization;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Postgres;

/// <summary><c>bit</c>, <c>jsonpath</c> and <c>timetz</c>, which no column can have. The engine holds their values as their texts.</summary>
internal sealed class ExpressionTypeCodec : PgCodec
{
    public static readonly ExpressionTypeCodec Instance = new();

    private const byte JsonPathVersion = 1;

    public static bool Has(PgType type) => type == PgType.Bit || type == PgType.JsonPath || type == PgType.Timetz;

    /// <summary>The casts other than those to and from strings.</summary>
    public static CastPlace PlaceOf(PgType from, PgType to) =>
        from == PgType.Timetz && to == PgType.Time ? CastPlace.Assignment
        : from == PgType.Bit && (to == PgType.Int4 || to == PgType.Int8) ? CastPlace.Explicit
        : to == PgType.Timetz && (from == PgType.Time || from == PgType.Timestamptz) ? CastPlace.Explicit : CastPlace.Never;

    public static object Cast(object value, PgType from, PgType to, PgContext context)
    {
        var text = PgText.Of(value, from, context);
        return from == PgType.Bit && to.IsInteger ? BitStrings.ToInteger(text, to) : PgText.Parse(text, to, context);
    }

    public override object Parse(string text, PgType type, PgContext context)
    {
        if (type == PgType.Bit) return BitStrings.Parse(text);
        if (type == PgType.Timetz) throw PgError.NotServed("a timetz other than current_time", "use time or timestamptz");
        _ = SqlJsonPathParser.Parse(text);
        return text;
    }

    public override void Send(object value, PgType type, PgContext context, ByteBuilder to)
    {
        var text = PgValue.Text(value);
        if (type == PgType.Bit)
        {
            to.UInt32((uint)text.Length);
            foreach (var bits in text.Chunk(8)) to.Byte(Convert.ToByte(new string(bits).PadRight(8, '0'), 2));
        }
        else if (type == PgType.Timetz)
        {
            var time = DateTimeOffset.Parse("2000-01-01 " + text, CultureInfo.InvariantCulture);
            SendInteger((long)time.TimeOfDay.TotalMicroseconds, 8, to);
            SendInteger(-(long)time.Offset.TotalSeconds, 4, to);
        }
        else
        {
            base.Send(value, type, context, to.Byte(JsonPathVersion));
        }
    }

    public override object Receive(ReadOnlySpan<byte> bytes, PgType type, PgContext context)
    {
        if (type != PgType.JsonPath) throw PgError.NotServed($"a binary parameter of type {type}");
        return bytes is [JsonPathVersion, ..] ? base.Receive(bytes[1..], type, context) : throw Malformed(type);
    }
}
