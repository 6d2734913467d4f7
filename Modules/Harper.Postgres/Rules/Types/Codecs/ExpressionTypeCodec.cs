using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Postgres;

/// <summary><c>bit</c> and <c>jsonpath</c>, which no column can have. The engine holds their values as their texts.</summary>
internal sealed class ExpressionTypeCodec : PgCodec
{
    public static readonly ExpressionTypeCodec Instance = new();

    private const byte JsonPathVersion = 1;

    public static bool Has(PgType type) => type == PgType.Bit || type == PgType.JsonPath;

    /// <summary>The casts other than those to and from strings.</summary>
    public static CastPlace PlaceOf(PgType from, PgType to) =>
        from == PgType.Bit && (to == PgType.Int4 || to == PgType.Int8) ? CastPlace.Explicit : CastPlace.Never;

    public static object Cast(object value, PgType from, PgType to, PgContext context)
    {
        var text = PgText.Of(value, from, context);
        return from == PgType.Bit && to.IsInteger ? BitStrings.ToInteger(text, to) : PgText.Parse(text, to, context);
    }

    public override object Parse(string text, PgType type, PgContext context)
    {
        if (type == PgType.Bit) return BitStrings.Parse(text);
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
