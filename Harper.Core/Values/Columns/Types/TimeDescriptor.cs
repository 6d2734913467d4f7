using System.Buffers;
using Harper.Core.Sql.Postgres;
using Harper.Core.Values;

namespace Harper.Core.Schema;

/// <summary>Dates, times and timestamps, which are stored as <see cref="TimeText"/>.</summary>
internal sealed class TimeDescriptor(TypeFamily family, TypeEntry entry, string format, string castName, string wanted) : TypeDescriptor(family, entry)
{
    public static IEnumerable<TimeDescriptor> All =>
    [
        new(TypeFamily.Date, new(1082, 1182, "date", null, 4, 'D', PgForm.Time), "date", "a day", "a day such as 2024-01-31"),
        new(TypeFamily.Time, new(1083, 1183, "time", "time without time zone", 8, 'D', PgForm.Time),
            "time-local", "a time of day", "a time of day such as 13:30:00"),
        new(TypeFamily.Timestamp, new(1114, 1115, "timestamp", "timestamp without time zone", 8, 'D', PgForm.Time),
            "date-time-local", "a local time", "a time such as 2024-01-31T13:30:00"),
        new(TypeFamily.TimestampTz, new(1184, 1185, "timestamptz", "timestamp with time zone", 8, 'D', PgForm.Time),
            "date-time", "a moment", "a time such as 2024-01-31T13:30:00Z"),
    ];

    public override string OpenApiFormat => format;

    public override string CastName => castName;

    public override string Wanted(ColumnType type) => wanted;

    public override string NameOf(ColumnType type) => Entry.Title is { } title ? title.Insert(title.IndexOf(' '), type.Modifiers) : Entry.Name;

    public override string? CastConstant(ReadOnlySpan<byte> constant) =>
        TimeOf(constant) is { } time ? TimeText.Of(time, Family) : Endless(constant);

    public override bool TryStore(ColumnType type, ReadOnlySpan<byte> value, IBufferWriter<byte> into)
    {
        if (TimeOf(value) is not { } time) return TryWrite(Endless(value), into);
        if (Family == TypeFamily.Date) time -= (time - TimeText.Least) % TimeText.Day;
        else if (type.Size is { } digits) time = TimeText.Rounded(time, digits, Family);
        return time <= TimeText.Most && TryWrite(TimeText.Of(time, Family), into);
    }

    private string? Endless(ReadOnlySpan<byte> value) =>
        Family != TypeFamily.Time && ColumnValues.TextOf(value) is (TimeText.Infinity or TimeText.MinusInfinity) and var word ? word : null;

    /// <summary>A number is milliseconds since 1970, as for a Date.</summary>
    private long? TimeOf(ReadOnlySpan<byte> value)
    {
        var reader = new ValueReader(value);
        if (reader.Kind == ValueKind.Text) return TimeText.Parse(ColumnValues.TextOf(value), Family);
        if (Family == TypeFamily.Time || reader.Kind is not (ValueKind.Number or ValueKind.Date)) return null;
        var milliseconds = reader.Kind == ValueKind.Date ? reader.ReadDate() : reader.ReadNumber();
        if (!(Math.Abs(milliseconds) <= DateForm.MaxMilliseconds)) return null;
        return ((long)milliseconds * 1000) + (long)Math.Round(milliseconds % 1 * 1000) is >= TimeText.Least and <= TimeText.Most and var time ? time : null;
    }
}
