using System.Globalization;
using System.Numerics;
using System.Text;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Values;

namespace Harper.Core.Sql;

internal sealed class SqlObject() : OrderedDictionary<string, object?>(StringComparer.Ordinal);

internal sealed record SqlDate(double Milliseconds);

/// <summary>Binary data or a blob, which SQL only compares and hands on.</summary>
internal sealed record SqlOpaque(byte[] Encoded);

/// <summary>
/// Conversions between the values of SQL. A value is null, a bool, a double, a BigInteger, a string, an array of values, a <see cref="SqlObject"/>, a
/// <see cref="SqlDate"/> or a <see cref="SqlOpaque"/>. What cannot be converted becomes null.
/// </summary>
internal static class SqlValue
{
    private const int MaxDigits = 300;

    private static readonly object True = true;
    private static readonly object False = false;

    /// <summary>A truth as a value, without a new box for each row.</summary>
    public static object? Of(bool? truth) => truth switch { true => True, false => False, null => null };

    /// <summary>Null for the results of such as a division by zero. Adding zero turns minus zero into zero.</summary>
    public static object? Of(double? number) => number is { } known && double.IsFinite(known) ? known + 0d : null;

    public static object? Whole(BigInteger whole) =>
        JsonNumber.Truncated(whole) is var number && Math.Abs(number) is >= JsonNumber.FirstInexact and < 1e300 ? whole : Of(number);

    public static bool? Truth(object? value) => value switch
    {
        null => null,
        bool truth => truth,
        double number => number != 0,
        string text => text.Length > 0,
        _ => true,
    };

    /// <summary>A double, or a BigInteger where a double would lose digits.</summary>
    public static object? Numeric(object? value) => value switch
    {
        double or BigInteger => value,
        SqlDate date => date.Milliseconds,
        bool truth => truth ? 1d : 0d,
        string { Length: > 15 and <= MaxDigits } text when BigInteger.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var whole) => Whole(whole),
        string text when double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) => Of(number),
        Postgres.PgFarTime time => time.Place,
        _ => null,
    };

    public static double? Number(object? value) =>
        Numeric(value) switch { double number => number, BigInteger whole => JsonNumber.Truncated(whole), _ => null };

    /// <summary>The text that JSON shows, without the quotes around a single value.</summary>
    public static string? Text(object? value) => value switch
    {
        null => null,
        string text => text,
        double number when double.IsFinite(number) => Digits(number),
        _ => Encoding.UTF8.GetString(SqlCodec.ToJson(value).Span).Trim('"'),
    };

    /// <summary>Roughly the memory that a value or a row takes. Every computed value is measured, so this also stops values that would overflow the stack.</summary>
    public static long Size(object? value, int depth = -1)
    {
        if (depth > ValueReader.MaxDepth) throw TooDeep();
        if (value is null or double) return value is null ? 8 : 32;
        if (value is string text) return 32 + 2L * text.Length;
        if (value is Postgres.PgRankedText ranked) return 32 + Size(ranked.ToString());
        var size = value switch { SqlOpaque opaque => 56L + opaque.Encoded.Length, SqlObject => 160, _ => 32 };
        if (value is object?[] list)
            foreach (var item in list) size += Size(item, depth + 1);
        if (value is Postgres.PgMatrix) size += Size(Postgres.PgMatrix.ElementsOf(value), depth);
        if (value is SqlObject members)
            foreach (var (name, member) in members) size += 24 + Size(name) + Size(member, depth + 1);
        return size;
    }

    public static OperationError TooDeep() => OperationError.Bad($"A value may be nested at most {ValueReader.MaxDepth} deep");

    private static string Digits(double number)
    {
        Span<byte> digits = stackalloc byte[JsonNumber.MaxChars];
        return Encoding.UTF8.GetString(digits[..JsonNumber.Write(digits, number)]);
    }
}
