using System.Buffers.Binary;
using System.Globalization;
using System.Text.RegularExpressions;
using Harper.Core.Sql.Postgres;

namespace Harper.Core.Schema;

/// <summary>A time of day with an offset from UTC, stored as PostgreSQL prints it: <c>10:30:00.5+05:30</c>.</summary>
internal sealed partial class TimeTzDescriptor()
    : TypeDescriptor(TypeFamily.TimeTz, new(1266, 1270, "timetz", "time with time zone", 12, 'D', PgForm.Ranked))
{
    private const long Second = 1_000_000, Day = 86_400 * Second;

    /// <summary>Both arguments are microseconds, and the offset counts eastwards.</summary>
    public static string Format(long clock, long offset)
    {
        var fraction = string.Create(CultureInfo.InvariantCulture, $".{clock % Second:D6}").TrimEnd('0').TrimEnd('.');
        var zone = Digits(Math.Abs(offset) / Second);
        while (zone.EndsWith(":00", StringComparison.Ordinal)) zone = zone[..^3];
        return $"{Digits(clock / Second)}{fraction}{(offset < 0 ? '-' : '+')}{zone}";

        static string Digits(long seconds) => string.Create(CultureInfo.InvariantCulture, $"{seconds / 3600:D2}:{seconds / 60 % 60:D2}:{seconds % 60:D2}");
    }

    public static (long Clock, long Offset)? Parse(string text)
    {
        if (Pattern().Match(text) is not { Success: true, Groups: var parts }) return null;
        var (clock, offset) = (Micros(parts["clock"].Value), Micros(parts["offset"].Value));
        return clock <= Day ? (clock, parts["sign"].Value == "-" ? -offset : offset) : null;

        static long Micros(string digits) => (long)Math.Round(digits.Split(':', StringSplitOptions.RemoveEmptyEntries)
            .Zip([3600, 60, 1], (part, seconds) => decimal.Parse(part, CultureInfo.InvariantCulture) * seconds * Second).Sum());
    }

    public override string NameOf(ColumnType type) => $"time{type.Modifiers} with time zone";

    public override string Wanted(ColumnType type) => "a time with an offset, such as 10:30:00+02:00";

    public override string? Normalize(ColumnType type, string text) =>
        Parse(text) is var (clock, offset) ? Format(TimeText.Rounded(clock, type.Size ?? 6, TypeFamily.Time), offset) : null;

    /// <summary>Two values for the same time in UTC still differ by their offsets.</summary>
    public override string? RankOf(ColumnType type, string text) =>
        Parse(text) is var (clock, offset) ? string.Create(CultureInfo.InvariantCulture, $"{Day + clock - offset:D12}{Day - offset:D12}") : null;

    public override byte[] Send(string stored)
    {
        var (clock, offset) = Parse(stored)!.Value;
        var bytes = new byte[12];
        BinaryPrimitives.WriteInt64BigEndian(bytes, clock);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(8), (int)(-offset / Second));
        return bytes;
    }

    public override string? Receive(ReadOnlySpan<byte> bytes) => bytes.Length != 12 ? null
        : Normalize(new(Family), Format(BinaryPrimitives.ReadInt64BigEndian(bytes), BinaryPrimitives.ReadInt32BigEndian(bytes[8..]) * -Second));

    [GeneratedRegex(@"\A(?<clock>[0-9]{2}:[0-5][0-9](:[0-5][0-9](\.[0-9]{1,9})?)?)(Z|(?<sign>[-+])(?<offset>(0[0-9]|1[0-5])(:[0-5][0-9]){0,2}))\z")]
    private static partial Regex Pattern();
}
