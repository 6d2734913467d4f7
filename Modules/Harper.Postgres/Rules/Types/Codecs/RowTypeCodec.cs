using System.Buffers;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Postgres;

internal sealed class RowTypeCodec : PgCodec
{
    private static readonly SearchValues<char> NeedQuotes = SearchValues.Create("(),\"\\ \t\n\r\v\f");

    public override string Format(object value, PgType type, PgContext context)
    {
        var texts = ((object?[])value).Zip(type.Fields, (item, field) => item is null ? "" : AsField(PgText.Of(item, field.Type, context)));
        return $"({PgText.Join(",", texts)})";
    }

    public override object Parse(string text, PgType type, PgContext context) => throw PgError.NotServed("input of anonymous composite types");

    public override void Send(object value, PgType type, PgContext context, ByteBuilder to)
    {
        var items = (object?[])value;
        to.UInt32((uint)items.Length);
        foreach (var (item, field) in items.Zip(type.Fields))
            PgBinary.Write(item, field.Type, isBinary: true, context, to.UInt32((uint)field.Type.Oid));
    }

    private static string AsField(string text) => text.Length == 0 || text.AsSpan().ContainsAny(NeedQuotes) ? PgText.Quoted(text, "\"\"") : text;
}
