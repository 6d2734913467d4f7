using System.Buffers;
using System.Numerics;
using Harper.Core.Sql.Postgres;
using Harper.Core.Values;

namespace Harper.Core.Schema;

internal sealed class IntegerDescriptor(TypeFamily family, TypeEntry entry) : TypeDescriptor(family, entry)
{
    public static IEnumerable<IntegerDescriptor> All =>
    [
        new(TypeFamily.SmallInt, new(21, 1005, "int2", "smallint", 2, 'N', PgForm.Whole)),
        new(TypeFamily.Integer, new(23, 1007, "int4", "integer", 4, 'N', PgForm.Whole)),
        new(TypeFamily.BigInt, new(20, 1016, "int8", "bigint", 8, 'N', PgForm.Whole)),
        new(TypeFamily.Regconfig, new(3734, 3735, "regconfig", null, 4, 'N', PgForm.Whole)),
    ];

    public override string? OpenApiFormat => Bits == 32 ? null : $"int{Bits}";

    private int Bits => 8 * Entry.Length;

    public override string PlainType(ColumnType type) => Bits == 64 ? "BigInt" : "Int";

    public override bool Narrows(ColumnType type) => Bits != 32;

    public override string Wanted(ColumnType type) => $"an integer (from {long.MinValue >> (64 - Bits)} to {long.MaxValue >> (64 - Bits)})";

    public override bool TryStore(ColumnType type, ReadOnlySpan<byte> value, IBufferWriter<byte> into)
    {
        if (WholeOf(value) is not { } whole || whole.GetBitLength() >= Bits) return false;
        TypedValue.Whole(whole, into);
        return true;
    }

    private static BigInteger? WholeOf(ReadOnlySpan<byte> value)
    {
        var reader = new ValueReader(value);
        if (reader.Kind == ValueKind.Number && reader.ReadNumber() is var small && !LargeNumbers.IsLarge(small))
            return double.IsInteger(small) ? new BigInteger(small) : null;
        if (DecimalText.Parse(ColumnValues.TextOf(value)) is not { } number) return null;
        var (whole, fraction) = BigInteger.DivRem(number.Digits, BigInteger.Pow(10, number.Scale));
        return fraction.IsZero ? whole : null;
    }
}
