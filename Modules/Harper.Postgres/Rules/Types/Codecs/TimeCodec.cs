using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Harper.Core.Sql.Postgres;

/// <summary>Dates, times and timestamps.</summary>
internal sealed class TimeCodec : PgCodec
{
    /// <summary>Binary times count from the year 2000.</summary>
    private const long Epoch = 10_957 * TimeUnits.Day;

    public override string Format(object value, PgType type, PgContext context) =>
        PgTime.EndlessText(value) ?? PgTime.Text(PgTime.Of(value), type, context.Zone);

    public override object Parse(string text, PgType type, PgContext context) =>
        PgTime.Endless(text, type) ?? PgTime.Value(PgTime.Parse(text, type, context));

    public override void Send(object value, PgType type, PgContext context, ByteBuilder to)
    {
        var isDate = type == PgType.Date;
        var count = value switch
        {
            PgTime.Infinity => isDate ? int.MaxValue : long.MaxValue,
            -PgTime.Infinity => isDate ? int.MinValue : long.MinValue,
            _ when type == PgType.Time => PgTime.Of(value),
            _ => (PgTime.Of(value) - Epoch) / (isDate ? TimeUnits.Day : 1),
        };
        SendInteger(count, type.Length, to);
    }

    public override object Receive(ReadOnlySpan<byte> bytes, PgType type, PgContext context)
    {
        var isDate = Fixed(bytes, type).Length == 4;
        var count = isDate ? ReadInt32BigEndian(bytes) : ReadInt64BigEndian(bytes);
        if (type == PgType.Time) return count is >= 0 and <= TimeUnits.Day ? PgTime.Value(count) : throw Malformed(type);
        if (count == (isDate ? int.MaxValue : long.MaxValue)) return PgTime.Infinity;
        if (count == (isDate ? int.MinValue : long.MinValue)) return -PgTime.Infinity;
        return PgTime.Value(long.CreateSaturating(Epoch + ((Int128)count * (isDate ? TimeUnits.Day : 1))));
    }

    public override object? FromStored(object stored, ColumnType column, PgType type)
    {
        if (stored is not string text) return null;
        return TimeText.Parse(text, column.Family) is { } time ? PgTime.Value(time) : PgTime.Endless(text, type);
    }

    public override object? ToStored(object value, ColumnType column) =>
        PgTime.EndlessText(value) ?? TimeText.Of(PgTime.Checked(PgTime.Of(value)), column.Family);
}
