using System.Text;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Postgres;

internal sealed class StringCodec : PgCodec
{
    public override object Parse(string text, PgType type, PgContext context) =>
        type == PgType.Letter && text.Length > 0 ? SingleByte(text) : text;

    public override void Send(object value, PgType type, PgContext context, ByteBuilder to)
    {
        if (type == PgType.Letter && value is "") to.Byte(0);
        else base.Send(value, type, context, to);
    }

    public override object? FromStored(object stored, ColumnType column, PgType type) =>
        stored is string text && column.Family == TypeFamily.Char ? PgCasts.Padded(text, column.Size ?? 0) : stored as string;

    public override object? ToStored(object value, ColumnType column) =>
        column.Family == TypeFamily.Char ? PgValue.Text(value).TrimEnd(' ') : value;

    public override bool ComparesAsStored(ColumnType column) => column.Family != TypeFamily.Char;

    /// <summary>A <c>"char"</c> is one byte. Outside ASCII it is written as an octal escape.</summary>
    private static string SingleByte(string text)
    {
        var isEscape = text is ['\\', >= '0' and <= '7', >= '0' and <= '7', >= '0' and <= '7'];
        var value = isEscape ? Convert.ToInt32(text[1..], 8) & 0xFF : Encoding.UTF8.GetBytes(text)[0];
        return value switch { 0 => "", < 0x80 => char.ToString((char)value), _ => "\\" + Convert.ToString(value, 8) };
    }
}
