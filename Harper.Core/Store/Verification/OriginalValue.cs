using Harper.Core.Values;

namespace Harper.Core.Verification;

/// <summary>Compares a value with that of an original, which stores some values in another form than it got them. In doubt two values are equal.</summary>
internal static class OriginalValue
{
    /// <summary>Sums differ in their last digits when the additions came in another order.</summary>
    private const double Rounding = 1e-12;

    private static readonly ValueTree Absent = new(ValueKind.Null, [], [], []);

    /// <param name="here">Empty: the record lacks the attribute.</param>
    public static bool MayBeEqual(ReadOnlySpan<byte> here, ReadOnlySpan<byte> there)
    {
        try
        {
            return here.SequenceEqual(there) || MayBeEqual(here.IsEmpty ? Absent : ValueTree.Of(here), there.IsEmpty ? Absent : ValueTree.Of(there));
        }
        catch (ValueFormatException)
        {
            // A map can have keys that are no names.
            return true;
        }
    }

    private static bool MayBeEqual(ValueTree here, ValueTree there)
    {
        var (ours, theirs) = (KindOf(here), KindOf(there));
        if (ours is null || theirs is null) return true;
        if (ours != theirs) return !(ours == ValueKind.Null || theirs == ValueKind.Null || (IsPlain(ours) && IsPlain(theirs)));
        var one = new ValueReader(here.Leaf);
        var other = new ValueReader(there.Leaf);
        return ours switch
        {
            ValueKind.Boolean => one.ReadBoolean() == other.ReadBoolean(),
            ValueKind.Text => one.ReadText().SequenceEqual(other.ReadText()),
            ValueKind.Binary => one.ReadBinary().SequenceEqual(other.ReadBinary()),
            ValueKind.Number => AreNear(one.ReadNumber(), other.ReadNumber()),

            // JavaScript's dates have whole milliseconds.
            ValueKind.Date => Math.Abs(one.ReadDate() - other.ReadDate()) < 1,
            ValueKind.Array => here.Parts.Length == there.Parts.Length && here.Parts.Zip(there.Parts).All(pair => MayBeEqual(pair.First, pair.Second)),
            ValueKind.Record => MayBeEqual(here.Members(), there.Members()),
            _ => true,
        };
    }

    private static bool MayBeEqual(Dictionary<string, ValueTree> here, Dictionary<string, ValueTree> there) =>
        here.Keys.Union(there.Keys).All(name => MayBeEqual(here.GetValueOrDefault(name, Absent), there.GetValueOrDefault(name, Absent)));

    private static bool AreNear(double first, double second) =>
        first.Equals(second) || (!(double.IsInteger(first) && double.IsInteger(second)) && Math.Abs(first - second) <= Slack(first, second));

    /// <summary>A sum near zero keeps the rounding of its much greater parts.</summary>
    private static double Slack(double first, double second) => Math.Max(1e-6, Rounding * Math.Max(Math.Abs(first), Math.Abs(second)));

    private static bool IsPlain(ValueKind? kind) => kind is ValueKind.Number or ValueKind.Text or ValueKind.Boolean;

    /// <summary>Null: the value is not compared. An original renames or obeys names such as <c>__proto__</c> and <c>__op__</c>.</summary>
    private static ValueKind? KindOf(ValueTree value) => value.Kind switch
    {
        ValueKind.Undefined => ValueKind.Null,
        ValueKind.BigInteger => ValueKind.Number,
        ValueKind.Blob or ValueKind.Extension => null,
        ValueKind.Date when double.IsNaN(new ValueReader(value.Leaf).ReadDate()) => null,
        ValueKind.Record when value.Names.Any(name => name.StartsWith('~') || name.StartsWith("__", StringComparison.Ordinal)) => null,
        var kind => kind,
    };
}
