using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Harper.Core.Sql.Postgres;

internal sealed class IntervalCodec : PgCodec
{
    public override string Format(object value, PgType type, PgContext context) => IntervalStyles.Text((PgInterval)value, context.Settings);

    public override object Parse(string text, PgType type, PgContext context) => IntervalStyles.Parse(text, context.Settings);

    public override void Send(object value, PgType type, PgContext context, ByteBuilder to)
    {
        var span = (PgInterval)value;
        SendInteger(span.Micros, 8, to).UInt32((uint)span.Days).UInt32((uint)span.Months);
    }

    public override object Receive(ReadOnlySpan<byte> bytes, PgType type, PgContext context) =>
        new PgInterval(ReadInt32BigEndian(Fixed(bytes, type)[12..]), ReadInt32BigEndian(bytes[8..]), ReadInt64BigEndian(bytes));

    public override object? FromStored(object stored, ColumnType column, PgType type) =>
        stored is string text && IntervalText.Parse(text) is { } span ? new PgInterval(span) : null;

    public override object? ToStored(object value, ColumnType column) => ((PgInterval)value).Stored.ToString();
}
