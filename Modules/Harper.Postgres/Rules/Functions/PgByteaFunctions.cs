using System.Text;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>Functions of binary strings, which the engine holds as hexadecimal digits.</summary>
internal static class PgByteaFunctions
{
    public static IEnumerable<PgFunction> All =>
    [
        Strict("convert_to", "text name > bytea", a => InUtf8(a.Text(1), Convert.ToHexStringLower(BytesOf(a, 0)))),
        Strict("convert_from", "bytea name > text", a => PgBinary.Utf8(InUtf8(a.Text(1), BytesOf(a, 0)))),
        Strict("substring substr", "bytea int4 int4? > bytea", a => Substring(a.Text(0), a.Whole(1) - 1, a.Whole(2, uint.MaxValue))),
        Total("position", "bytea bytea > int4", a => BytesOf(a, 0).AsSpan().IndexOf(BytesOf(a, 1)) + 1),
        Strict("get_byte", "bytea int4 > int4", a => Convert.ToInt32(a.Text(0).Substring(DigitOf(a), 2), 16)),
        Strict("set_byte", "bytea int4 int4 > bytea", a => a.Text(0).Remove(DigitOf(a), 2).Insert(DigitOf(a), $"{a.Whole(2) & 0xFF:x2}")),
    ];

    /// <summary>The bytes of a bytea, or of a text in UTF-8.</summary>
    public static byte[] BytesOf(PgArguments a, int index) =>
        a.Types[index] == PgType.Bytea ? Convert.FromHexString(a.Text(index)) : Encoding.UTF8.GetBytes(a.Text(index));

    /// <summary>The escape format. Output escapes control characters, but <c>encode</c> does not.</summary>
    public static string Escaped(string hex, bool escapesControls)
    {
        var text = new StringBuilder();
        foreach (var value in Convert.FromHexString(hex))
        {
            if (value is 0 or > 0x7F || (escapesControls && char.IsControl((char)value))) text.Append('\\').Append(Convert.ToString(value, 8).PadLeft(3, '0'));
            else text.Append((char)value, value == '\\' ? 2 : 1);
        }

        return text.ToString();
    }

    private static T InUtf8<T>(string encoding, T value) =>
        encoding.ToUpperInvariant() is "UTF8" or "UTF-8" ? value : throw PgError.NotServed($"the encoding {SqlText.Short(encoding)}", "use UTF8");

    private static string Substring(string hex, long start, long length) =>
        length < 0 ? throw PgError.Of("22011", "negative substring length not allowed") : PgTextFunctions.Part(hex, 2 * start, 2 * (start + length));

    private static int DigitOf(PgArguments a) => a.Whole(1) >= 0 && 2 * a.Whole(1) < a.Text(0).Length ? 2 * (int)a.Whole(1)
        : throw PgError.Of("2202E", $"index {a.Whole(1)} out of valid range, 0..{(a.Text(0).Length / 2) - 1}");
}
