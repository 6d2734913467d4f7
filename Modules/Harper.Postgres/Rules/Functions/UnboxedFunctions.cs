using Harper.Core.Schema;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;

namespace Harper.Core.Sql.Postgres;

/// <summary>The <see cref="SqlFunction.OfCells"/> of bigint and numeric. Overflows and errors are left to the general functions.</summary>
internal static class UnboxedFunctions
{
    private static readonly Dictionary<FunctionSignature, Func<Cell, Cell, Cell>> BySignature = new()
    {
        [Binary("+", PgType.Numeric)] = OfDecimals((left, right) => left.Plus(right)),
        [Binary("-", PgType.Numeric)] = OfDecimals((left, right) => left.Minus(right)),
        [Binary("*", PgType.Numeric)] = OfDecimals((left, right) => left.Times(right)),
        [Binary("+", PgType.Int8)] = OfIntegers((left, right) => (Int128)left + right),
        [Binary("-", PgType.Int8)] = OfIntegers((left, right) => (Int128)left - right),
        [Binary("*", PgType.Int8)] = OfIntegers((left, right) => Math.BigMul(left, right)),
        [Binary("/", PgType.Int8)] = OfIntegers((left, right) => right is 0 or -1 ? null : left / right),
        [Binary("%", PgType.Int8)] = OfIntegers((left, right) => right is 0 or -1 ? null : left % right),
        [Binary("&", PgType.Int8)] = OfIntegers((left, right) => left & right),
        [Binary("|", PgType.Int8)] = OfIntegers((left, right) => left | right),
        [new(PgFunctionCatalog.Cast, [PgType.Int2], PgType.Numeric)] = ToNumeric,
        [new(PgFunctionCatalog.Cast, [PgType.Int4], PgType.Numeric)] = ToNumeric,
        [new(PgFunctionCatalog.Cast, [PgType.Int8], PgType.Numeric)] = ToNumeric,
    };

    public static Func<Cell, Cell, Cell>? Find(FunctionSignature signature) => BySignature.GetValueOrDefault(signature);

    /// <summary>Reads the stored values of a column.</summary>
    public static Func<Cell, Cell, Cell>? ReaderOf(ColumnType? column) => column switch
    {
        not { Family: TypeFamily.Numeric, IsArray: false } => null,
        { PlainType: "Float", Scale: var scale } => (stored, _) => stored.IsNumber ? Of(SmallDecimal.Of(stored.Number, scale)) : default,
        { PlainType: "BigInt" } => ToNumeric,
        { Scale: var scale } => (stored, _) => SmallDecimal.Parse(stored.Text) is { } number && number.Scale >= scale ? Of(number) : default,
    };

    private static FunctionSignature Binary(string name, PgType type) => new(name, [type, type], type);

    private static Cell Of(SmallDecimal? number) => number is { } small ? Cell.OfDecimal(small) : default;

    private static Cell ToNumeric(Cell value, Cell _) => value.TryGetInteger(out var integer) ? Cell.OfDecimal(new(integer, 0)) : default;

    private static Func<Cell, Cell, Cell> OfDecimals(Func<SmallDecimal, SmallDecimal, SmallDecimal?> compute) =>
        (left, right) => left.AsDecimal() is { } one && right.AsDecimal() is { } other ? Of(compute(one, other)) : default;

    private static Func<Cell, Cell, Cell> OfIntegers(Func<long, long, Int128?> compute) => (left, right) =>
    {
        if (!left.TryGetInteger(out var one) || !right.TryGetInteger(out var other)) return default;
        return compute(one, other) is { } result && result == (long)result ? Cell.OfInteger((long)result) : default;
    };
}
