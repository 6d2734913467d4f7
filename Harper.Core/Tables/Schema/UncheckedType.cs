namespace Harper.Core.Schema;

/// <summary>The types that can be declared without binding writers, as an import does. They are stored in three bits, which earlier versions ignore.</summary>
internal enum UncheckedType : byte { None, String, Float, Boolean, Int, Long, BigInt, Date }

internal static class UncheckedTypes
{
    /// <summary>Its name in operations. Clients take a <c>type</c> for a promise that all values have it.</summary>
    public const string Field = "unchecked_type";

    /// <summary>Each holds the values of those before it. PostgreSQL's clients read a BigInt as <c>numeric</c>, which has fractions too.</summary>
    private static readonly UncheckedType[] Numbers = [UncheckedType.Int, UncheckedType.Long, UncheckedType.Float, UncheckedType.BigInt];

    public static string[] Names { get; } = Enum.GetNames<UncheckedType>()[1..];

    public static UncheckedType Of(string? name) => (UncheckedType)(Array.IndexOf(Names, name) + 1);

    public static string? Name(this UncheckedType type) => type == UncheckedType.None ? null : Names[(int)type - 1];

    /// <summary>The narrowest type that holds the values of both. The order does not matter, so all nodes end with the same.</summary>
    public static UncheckedType Widened(this UncheckedType type, UncheckedType other)
    {
        if (type == other || other == UncheckedType.None) return type;
        if (type == UncheckedType.None) return other;
        var (one, two) = (Array.IndexOf(Numbers, type), Array.IndexOf(Numbers, other));
        return one < 0 || two < 0 ? UncheckedType.String : Numbers[Math.Max(one, two)];
    }
}
