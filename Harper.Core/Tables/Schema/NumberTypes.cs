namespace Harper.Core.Schema;

/// <summary>The ranges of declared number types, and their names in messages.</summary>
public static class NumberTypes
{
    private const double MostLong = 9007199254740992;

    /// <summary>The range of a type; null: it has none.</summary>
    public static (double Least, double Most)? RangeOf(string? type) => type switch
    {
        "Int" => (int.MinValue, int.MaxValue),
        "Long" => (-MostLong, MostLong),
        _ => null,
    };

    internal static (double Least, double Most)? RangeOf(AttributeDefinition attribute) =>
        attribute.Column is { Family: TypeFamily.SmallInt, IsArray: false } ? (short.MinValue, short.MaxValue) : RangeOf(attribute.Type);

    /// <summary>What a value of the type must be, in the original's words; null: it is not a number type.</summary>
    public static string? Wanted(string? type) => type switch
    {
        "Int" => "an integer (from -2147483648 to 2147483647)",
        "Long" => "an integer (from -9007199254740992 to 9007199254740992)",
        "BigInt" => "a bigint",
        "Float" => "a number",
        _ => null,
    };
}
