using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Harper.Core.Json;
using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>Converts single values to the text that JSON shows. So parts of a number are found like parts of a text.</summary>
internal static class ValueText
{
    /// <summary>Enough space for any number, date or boolean. Texts and large integers do not use it.</summary>
    public const int MaxBytes = 64;

    /// <summary>The value's text, which lies in the value itself or in the given space; empty: lists, objects and some other values have no text.</summary>
    public static ReadOnlySpan<byte> Of(ReadOnlySpan<byte> value, Span<byte> space)
    {
        var reader = new ValueReader(value);
        switch (reader.Kind)
        {
            case ValueKind.Text:
                return reader.ReadText();
            case ValueKind.Number:
                var number = reader.ReadNumber();
                return double.IsFinite(number) ? space[..JsonNumber.Write(space, number)] : default;
            case ValueKind.BigInteger:
                return Encoding.ASCII.GetBytes(reader.ReadBigInteger().ToString(CultureInfo.InvariantCulture));
            case ValueKind.Date:
                var date = reader.ReadDate();
                return double.IsNaN(date) ? default : space[..JsonDate.Write(space, date)];
            case ValueKind.Boolean:
                Utf8Formatter.TryFormat(reader.ReadBoolean(), space, out var length, 'l');
                return space[..length];
            default:
                return default;
        }
    }
}
