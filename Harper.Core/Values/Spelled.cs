using System.Text;

namespace Harper.Core.Values;

/// <summary>Reads values as programs spell them in conditions.</summary>
internal static class Spelled
{
    /// <summary>True and false in any case, and 1 and 0; null: the text is neither.</summary>
    public static bool? Truth(string text) => text is "1" or "0" ? text == "1" : bool.TryParse(text, out var truth) ? truth : null;

    /// <summary>The same for an encoded text or number.</summary>
    public static bool? Truth(ReadOnlySpan<byte> value)
    {
        var reader = new ValueReader(value);
        return reader.Kind switch
        {
            ValueKind.Text => Truth(Encoding.UTF8.GetString(reader.ReadText())),
            ValueKind.Number => reader.ReadNumber() switch { 0 => false, 1 => true, _ => null },
            _ => null,
        };
    }
}
