using System.Buffers.Binary;
using System.Text.Unicode;
using Harper.Core.Values;

namespace Harper.Core.Wire.Records;

/// <summary>Recognizes the most common values, which arrive just as they are stored: short texts, whole numbers above zero, times, booleans and null.</summary>
internal static class FlatValues
{
    /// <summary>False: the bytes are not exactly that many such values, and need <see cref="WireValue"/>.</summary>
    public static bool AreAll(ReadOnlySpan<byte> values, int count)
    {
        for (; count > 0 && LengthOfFirst(values) is > 0 and var length; count--) values = values[length..];
        return count == 0 && values.IsEmpty;
    }

    /// <summary>0: the value is of another kind, is cut short, or has a shorter form.</summary>
    private static int LengthOfFirst(ReadOnlySpan<byte> values) => values switch
    {
        [< 0x20 or Token.Null or Token.False or Token.True, ..] => 1,
        [>= Token.FixText and < Token.Null and var token, ..] => LengthOfText(values, 1, token - Token.FixText),
        [Token.Text8, >= 32 and var length, ..] => LengthOfText(values, 2, length),
        [Token.UInt8, >= 0x20, ..] => 2,
        [Token.UInt16, > 0, _, ..] => 3,
        [Token.UInt32, var high, var next, _, _, ..] when (high | next) > 0 => 5,
        [Token.Float64, ..] when values.Length >= 9 && BinaryPrimitives.ReadDoubleBigEndian(values[1..]) > uint.MaxValue => 9,
        _ => 0,
    };

    private static int LengthOfText(ReadOnlySpan<byte> values, int header, int length) =>
        header + length <= values.Length && Utf8.IsValid(values.Slice(header, length)) ? header + length : 0;
}
