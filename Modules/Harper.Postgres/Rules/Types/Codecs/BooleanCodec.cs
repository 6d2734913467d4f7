using Harper.Core.Schema;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Postgres;

internal sealed class BooleanCodec : PgCodec
{
    public override string Format(object value, PgType type, PgContext context) => IsTrue(value) ? "t" : "f";

    public override object Parse(string text, PgType type, PgContext context) => PgText.Truth(text);

    public override void Send(object value, PgType type, PgContext context, ByteBuilder to) => to.Byte(IsTrue(value) ? (byte)1 : (byte)0);

    public override object Receive(ReadOnlySpan<byte> bytes, PgType type, PgContext context) => Fixed(bytes, type)[0] != 0;

    public override object? FromStored(object stored, ColumnType column, PgType type) => stored is bool ? stored : null;

    public override bool ComparesAsStored(ColumnType column) => true;

    private static bool IsTrue(object value) => value as bool? ?? throw PgValue.Misfit(value, "a boolean");
}
