using System.Text.Unicode;

namespace Harper.Core.Values;

/// <summary>Finds the end of the first value of a span.</summary>
public static class ValueLength
{
    /// <exception cref="ValueFormatException">The span does not begin with a whole value.</exception>
    public static int Of(ReadOnlySpan<byte> values)
    {
        // Most values tell their length by their first byte, and need no reader.
        var length = values.Length < 2 ? 0 : values[0] switch
        {
            >= Token.FixText and < Token.Null => 1 + (values[0] & 0x1F),
            < Token.FirstInlineRecord or Token.Null or Token.False or Token.True => 1,
            Token.Float64 => 9,
            Token.UInt8 => 2,
            Token.UInt16 => 3,
            Token.UInt32 => 5,
            Token.Text8 => 2 + values[1],
            _ => 0,
        };
        return length > 0 && length <= values.Length ? length : BySkipping(values);
    }

    private static int BySkipping(ReadOnlySpan<byte> values)
    {
        var reader = new ValueReader(values);
        reader.Skip();
        return reader.Position;
    }

    /// <summary>
    /// Checks bytes from outside: the span must hold exactly so many values, each complete in itself, none nested too deep, and every text valid UTF-8.
    /// </summary>
    /// <exception cref="ValueFormatException">The span does not pass the check.</exception>
    public static void Check(ReadOnlySpan<byte> values, int count) => Check(values, count, checksText: true);

    /// <summary>Checks one value that SQL has computed and nobody stores. SQL marks values such as numerics with a name that is not UTF-8.</summary>
    internal static void CheckComputed(ReadOnlySpan<byte> value) => Check(value, 1, checksText: false);

    private static void Check(ReadOnlySpan<byte> values, int count, bool checksText)
    {
        for (; count > 0; count--)
        {
            // Each value gets its own reader, because a value may not use names that another one defines.
            var reader = new ValueReader(values);
            Check(ref reader, 0, checksText);
            values = values[reader.Position..];
        }

        if (!values.IsEmpty) throw new ValueFormatException($"{values.Length} bytes follow the last value.");
    }

    private static void Check(ref ValueReader reader, int depth, bool checksText)
    {
        if (depth > ValueReader.MaxDepth) throw ValueFormatException.TooDeep();
        var inside = 0;
        switch (reader.Kind)
        {
            case ValueKind.Text when checksText:
                CheckText(reader.ReadText());
                break;
            case ValueKind.BigInteger:
                reader.ReadBigInteger();
                break;
            case ValueKind.Array:
                inside = reader.ReadArray();
                break;
            case ValueKind.Map:
                inside = 2 * reader.ReadMap();
                break;
            case ValueKind.Record:
                var names = reader.ReadRecord();
                inside = names.Count;
                for (var i = 0; i < inside; i++) CheckText(names.Next());
                break;
            default:
                reader.Skip();
                break;
        }

        for (; inside > 0; inside--) Check(ref reader, depth + 1, checksText);
    }

    private static void CheckText(ReadOnlySpan<byte> text)
    {
        if (!Utf8.IsValid(text)) throw new ValueFormatException("A text is no valid UTF-8.");
    }
}
