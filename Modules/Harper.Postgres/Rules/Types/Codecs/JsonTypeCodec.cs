using Harper.Core.Schema;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Postgres;

/// <summary>json and jsonb.</summary>
internal sealed class JsonTypeCodec : PgCodec
{
    private const byte JsonbVersion = 1;

    public override object Parse(string text, PgType type, PgContext context)
    {
        var document = PgJson.Parse(text);
        return type == PgType.Json ? text : PgJson.Normal(document);
    }

    public override void Send(object value, PgType type, PgContext context, ByteBuilder to) =>
        base.Send(value, type, context, type == PgType.Jsonb ? to.Byte(JsonbVersion) : to);

    public override object Receive(ReadOnlySpan<byte> bytes, PgType type, PgContext context)
    {
        if (type == PgType.Json) return base.Receive(bytes, type, context);
        return bytes is [JsonbVersion, .. var text] ? base.Receive(text, type, context) : throw Malformed(type);
    }

    public override object? FromStored(object stored, ColumnType column, PgType type) =>
        type == PgType.Jsonb ? StoredJson.TextOf(stored) : stored as string;

    public override object? ToStored(object value, ColumnType column) =>
        column.Family == TypeFamily.Jsonb ? StoredJson.Of(PgJson.Parse((string)value)) : value;
}
