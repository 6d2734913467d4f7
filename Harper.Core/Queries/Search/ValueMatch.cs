using System.Text;
using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>
/// Decides whether a value matches a comparison. A list matches if one of its elements does. An absent value equals null and lies in no range.
/// </summary>
internal static class ValueMatch
{
    /// <summary>Compares the value at the condition's path. If there are lists on the path, each of their objects is tried.</summary>
    public static bool Matches(in EncodedRecord record, SearchCondition.Comparison comparison)
    {
        if (!RecordReader.TryFind(record, comparison.Path[0], out var value)) return !comparison.IsStored && Matches(AttributePath.Undefined, comparison);
        // A patch removes an attribute by leaving it undefined, which is no stored null.
        if (comparison is { IsStored: true, Operand.Class: ValueClass.Null } && new ValueReader(value).Kind == ValueKind.Undefined) return false;
        return MatchesFrom(value, comparison);
    }

    /// <param name="value">The value of the first attribute of the condition's path.</param>
    public static bool MatchesFrom(ReadOnlySpan<byte> value, SearchCondition.Comparison comparison) =>
        // The same reader walks the whole path, since nested objects may refer to names that were defined earlier in the value.
        comparison.Path.Length == 1 ? Matches(value, comparison) : MatchesWithin(new ValueReader(value), 1, comparison);

    private static bool MatchesWithin(ValueReader reader, int step, SearchCondition.Comparison comparison)
    {
        if (reader.Kind == ValueKind.Array && step < comparison.Path.Length)
        {
            for (var left = reader.ReadArray(); left > 0; left--)
            {
                if (MatchesWithin(reader, step, comparison)) return true;
                reader.Skip();
            }
            return false;
        }
        if (step == comparison.Path.Length) return Matches(reader.ReadRaw(), comparison);
        return AttributePath.Enter(ref reader, comparison.Path[step]) ? MatchesWithin(reader, step + 1, comparison) : Matches(AttributePath.Undefined, comparison);
    }

    private static bool Matches(ReadOnlySpan<byte> value, SearchCondition.Comparison comparison)
    {
        var reader = new ValueReader(value);
        if (reader.Kind != ValueKind.Array) return MatchesOne(value, comparison);
        // A list is compared with a list as a whole, and so is a key that is an array.
        if (comparison.IsKey || (comparison.Operand.Class == ValueClass.Other && comparison.Comparator != Comparator.Contains)) return MatchesOne(value, comparison);
        for (var left = reader.ReadArray(); left > 0; left--)
        {
            if (comparison.Operand.Class == ValueClass.Other)
            {
                if (ValueComparison.Equal(reader.ReadRaw(), comparison.Operand.Value)) return true;
                continue;
            }
            if (SearchOperand.ClassOf(reader.Kind) is ValueClass.Null or ValueClass.Other) reader.Skip();
            else if (MatchesOne(reader.ReadRaw(), comparison)) return true;
        }
        return comparison is { Comparator: Comparator.NotEqual, Operand.Class: ValueClass.Null };
    }

    private static bool MatchesOne(ReadOnlySpan<byte> value, SearchCondition.Comparison comparison)
    {
        var operand = comparison.Operand;
        var kind = SearchOperand.ClassOf(value);
        // No index holds NaN, so it is compared with no number.
        if (kind == ValueClass.Number && SortPlaces.Of(value) == SortPlace.Other) kind = ValueClass.Other;
        return comparison.Comparator switch
        {
            Comparator.Equals => Equal(value, kind, operand),
            // An object differs from null and from other objects or lists. With anything else it is not compared, so it does not match.
            Comparator.NotEqual => kind != ValueClass.Null && !Equal(value, kind, operand) && (kind != ValueClass.Other || operand.Class is ValueClass.Null or ValueClass.Other),
            Comparator.LessThan => kind == operand.Class && Compare(value, operand) < 0,
            Comparator.LessThanEqual => kind == operand.Class && Compare(value, operand) <= 0,
            Comparator.GreaterThan => kind == operand.Class && Compare(value, operand) > 0,
            Comparator.GreaterThanEqual => kind == operand.Class && Compare(value, operand) >= 0,
            Comparator.Between => kind == operand.Class && Compare(value, operand) >= (comparison.IsOpenBelow ? 1 : 0)
                && kind == comparison.High!.Class && Compare(value, comparison.High) <= (comparison.IsOpenAbove ? -1 : 0),
            _ when operand.Class != ValueClass.Text => false,
            Comparator.StartsWith => kind == ValueClass.Text && new ValueReader(value).ReadText().StartsWith(operand.Sought.Text),
            Comparator.EndsWith => ValueText.Of(value, stackalloc byte[ValueText.MaxBytes]).EndsWith(operand.Sought.Text) && kind is not (ValueClass.Null or ValueClass.Other),
            Comparator.ContainsAnyCase => kind is not (ValueClass.Null or ValueClass.Other)
                && operand.Sought.IsIn(InCapitals(ValueText.Of(value, stackalloc byte[ValueText.MaxBytes]))),
            _ => kind is not (ValueClass.Null or ValueClass.Other) && operand.Sought.IsIn(ValueText.Of(value, stackalloc byte[ValueText.MaxBytes])),
        };
    }

    /// <summary>The sought text was put into capitals when its condition was bound.</summary>
    private static byte[] InCapitals(ReadOnlySpan<byte> text) => Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(text).ToUpperInvariant());

    private static bool Equal(ReadOnlySpan<byte> value, ValueClass kind, SearchOperand operand)
    {
        if (kind == operand.Class && (kind == ValueClass.Null || ValueComparison.Equal(value, operand.Value))) return true;
        foreach (var other in operand.Others)
            if (kind == other.Class && ValueComparison.Equal(value, other.Value)) return true;
        return false;
    }

    /// <summary>The sign of the order.</summary>
    private static int Compare(ReadOnlySpan<byte> value, SearchOperand operand) => Math.Sign(ValueComparison.Compare(value, operand.Value));
}
