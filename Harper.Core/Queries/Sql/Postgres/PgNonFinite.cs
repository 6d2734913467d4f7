using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// The NaN of real and double precision, which equals itself and is greater than all numbers. The engine uses the NaN of a double
/// for null. The infinities are plain doubles, and <see cref="PgNumeric"/> has its own three values.
/// </summary>
internal sealed class PgNonFinite : PgValue
{
    public static readonly PgNonFinite NaN = new();

    private PgNonFinite() { }

    protected override object?[] Parts => [];

    /// <summary>A float or numeric as a double, or null if it is finite or no number.</summary>
    public static double? Of(object? value) => value switch
    {
        double number => double.IsFinite(number) ? null : number,
        PgNumeric number => number.NonFinite,
        PgNonFinite => double.NaN,
        _ => null,
    };

    /// <summary>A float as the engine holds it.</summary>
    public static object Box(double number) => double.IsNaN(number) ? NaN : number;

    public static double? Parse(string text) => text.AsSpan().Trim() is not [.., 'n' or 'N' or 'f' or 'F' or 'y' or 'Y'] ? null
        : text.Trim().ToLowerInvariant() switch
        {
            "nan" => double.NaN,
            "inf" or "+inf" or "infinity" or "+infinity" => double.PositiveInfinity,
            "-inf" or "-infinity" => double.NegativeInfinity,
            _ => null,
        };

    /// <summary>JSON has no such numbers, so other APIs would show them as null, and leave them out of sums.</summary>
    public static OperationError NotStored() => PgError.NotServed("storing NaN or Infinity", "use NULL");

    public override int CompareTo(PgValue other) => other == this ? 0 : 1;

    public override string ToString() => "NaN";
}
