using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>The parts of a sorted answer, in their order.</summary>
internal enum SortPlace : byte
{
    /// <summary>A boolean, a number, a date or a text: an index holds it.</summary>
    Single,

    /// <summary>A list, an object, or another value that has no place of its own in an index.</summary>
    Other,

    /// <summary>Null, or no value.</summary>
    Missing,
}

internal static class SortPlaces
{
    public static SortPlace Of(ReadOnlySpan<byte> value)
    {
        var reader = new ValueReader(value);
        return reader.Kind switch
        {
            ValueKind.Null or ValueKind.Undefined => SortPlace.Missing,
            ValueKind.Text or ValueKind.Boolean => SortPlace.Single,
            ValueKind.Number when !double.IsNaN(reader.ReadNumber()) => SortPlace.Single,
            ValueKind.Date when !double.IsNaN(reader.ReadDate()) => SortPlace.Single,
            ValueKind.BigInteger when double.IsFinite(reader.ReadNumber()) => SortPlace.Single,
            _ => SortPlace.Other,
        };
    }
}
