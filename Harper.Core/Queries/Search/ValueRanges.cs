using System.Text;
using Harper.Core.Keys;
using Harper.Core.Reading;

namespace Harper.Core.Search;

/// <summary>
/// Finds the range of ordered-binary keys for a comparison. In that form null is 00, booleans are 06 and 07, numbers lie from 08 up to 1B and texts from 1B on,
/// so that each class of values is one range.
/// </summary>
internal static class ValueRanges
{
    private static readonly ReadOnlyMemory<byte>? NumbersFrom = new byte[] { 0x08 };
    private static readonly ReadOnlyMemory<byte>? TextsFrom = new byte[] { 0x1B };
    private static readonly ReadOnlyMemory<byte>? BooleansFrom = new byte[] { 0x06 };

    public static readonly IndexRange All = default(IndexRange) with { FromInclusive = true, ToInclusive = true };

    /// <summary>The range that contains all values that match a comparison; null: there is no such range.</summary>
    public static IndexRange? Of(SearchCondition.Comparison comparison)
    {
        if (comparison.Operand.IndexKey is not { } key) return null;
        var operand = comparison.Operand;
        return comparison.Comparator switch
        {
            Comparator.Equals => new IndexRange(key, true, key, true),
            Comparator.LessThan => Below(new IndexRange(ClassFrom(operand.Class)), operand, false),
            Comparator.LessThanEqual => Below(new IndexRange(ClassFrom(operand.Class)), operand, true),
            Comparator.GreaterThan => Above(new IndexRange(null, true, ClassTo(operand.Class), false), operand, false),
            Comparator.GreaterThanEqual => Above(new IndexRange(null, true, ClassTo(operand.Class), false), operand, true),
            Comparator.Between when comparison.High!.IndexKey is not null =>
                Below(Above(All, operand, !comparison.IsOpenBelow), comparison.High, !comparison.IsOpenAbove),
            Comparator.StartsWith when operand.Class == ValueClass.Text => Prefix(operand.Text, key),
            _ => null,
        };
    }

    private static IndexRange Above(IndexRange range, SearchOperand low, bool inclusive) => OrderedText.FirstEscaped(low.Text) is var at and >= 0
        ? range with { From = KeyOf(low.Text[..at]), FromInclusive = true }
        : range with { From = low.IndexKey, FromInclusive = inclusive };

    private static IndexRange Below(IndexRange range, SearchOperand high, bool inclusive) => OrderedText.FirstEscaped(high.Text) is var at and >= 0
        ? range with { To = KeyOf([.. high.Text[..at], OrderedText.Escape + 1]), ToInclusive = false }
        : range with { To = high.IndexKey, ToInclusive = inclusive };

    private static byte[] KeyOf(ReadOnlySpan<byte> text) => SearchOperand.Of(Encoding.UTF8.GetString(text)).IndexKey!;

    /// <summary>
    /// The range of the texts with a prefix. Whether control characters are escaped in a key depends on the text's length, so a prefix with such characters
    /// need not be a prefix of the key. Then the range is that of all texts.
    /// </summary>
    private static IndexRange Prefix(ReadOnlySpan<byte> text, byte[] key)
    {
        if (text.IsEmpty || text.ContainsAnyInRange((byte)0, (byte)0x1F)) return new IndexRange(TextsFrom);
        var to = key.ToArray();
        // UTF-8 has no byte FF, so the last byte can always be raised.
        to[^1]++;
        return new IndexRange(key, true, to, false);
    }

    private static ReadOnlyMemory<byte>? ClassFrom(ValueClass kind) => kind switch
    {
        ValueClass.Number => NumbersFrom,
        ValueClass.Text => TextsFrom,
        ValueClass.Boolean => BooleansFrom,
        _ => null,
    };

    private static ReadOnlyMemory<byte>? ClassTo(ValueClass kind) => kind switch
    {
        ValueClass.Number => TextsFrom,
        ValueClass.Boolean => NumbersFrom,
        _ => null,
    };
}
