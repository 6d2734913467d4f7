using System.Text;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

internal sealed class ByteaCodec : PgCodec
{
    public static SqlOpaque Encode(string digits)
    {
        var encoded = new ByteBuilder();
        new ValueWriter(encoded).Binary(Convert.FromHexString(digits));
        return new SqlOpaque(encoded.Written.ToArray());
    }

    public static string? Decode(object stored) => stored is SqlOpaque bytes && ValueSample.SortOf(bytes.Encoded) == Sorts.Bytes
        ? Convert.ToHexStringLower(new ValueReader(bytes.Encoded).ReadBinary()) : null;

    public override string Format(object value, PgType type, PgContext context) =>
        context.Settings["bytea_output"] == "escape" ? PgByteaFunctions.Escaped((string)value, escapesControls: true) : "\\x" + value;

    public override object Parse(string text, PgType type, PgContext context)
    {
        if (text is ['\\', 'x', .. var digits])
        {
            var groups = digits.Split(' ', '\t', '\n', '\r');
            return Array.TrueForAll(groups, pairs => pairs.Length % 2 == 0 && pairs.All(char.IsAsciiHexDigit))
                ? string.Concat(groups).ToLowerInvariant() : throw PgError.BadArgument("invalid hexadecimal data");
        }
        var bytes = new ByteBuilder();
        for (ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(text); !rest.IsEmpty;)
        {
            var (value, length) = rest switch
            {
                [(byte)'\\', (byte)'\\', ..] => ('\\', 2),
                [(byte)'\\', >= 48 and < 52, >= 48 and < 56, >= 48 and < 56, ..] => (((rest[1] & 7) << 6) | ((rest[2] & 7) << 3) | (rest[3] & 7), 4),
                [(byte)'\\', ..] => throw PgError.BadText(PgType.Bytea, text),
                _ => (rest[0], 1),
            };
            bytes.Byte((byte)value);
            rest = rest[length..];
        }

        return Convert.ToHexStringLower(bytes.Written);
    }

    public override void Send(object value, PgType type, PgContext context, ByteBuilder to) => to.Bytes(Convert.FromHexString((string)value));

    public override object Receive(ReadOnlySpan<byte> bytes, PgType type, PgContext context) => Convert.ToHexStringLower(bytes);

    public override object? FromStored(object stored, ColumnType column, PgType type) => Decode(stored);

    public override object? ToStored(object value, ColumnType column) => Encode((string)value);
}
