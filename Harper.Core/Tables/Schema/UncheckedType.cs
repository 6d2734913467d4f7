namespace Harper.Core.Schema;

/// <summary>The types that can be declared without binding writers, as an import does. They are stored in three bits, which earlier versions ignore.</summary>
internal enum UncheckedType : byte { None, String, Float, Boolean, Int, Long, BigInt, Date }

internal static class UncheckedTypes
{
    /// <summary>Its name in operations. Clients take a <c>type</c> for a promise that all values have it.</summary>
    public const string Field = "unchecked_type";

    public static string[] Names { get; } = Enum.GetNames<UncheckedType>()[1..];

    public static UncheckedType Of(string? name) => (UncheckedType)(Array.IndexOf(Names, name) + 1);

    public static string? Name(this UncheckedType type) => type == UncheckedType.None ? null : Names[(int)type - 1];
}
