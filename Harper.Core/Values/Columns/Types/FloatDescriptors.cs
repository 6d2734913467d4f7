using System.Buffers;
using System.Globalization;
using Harper.Core.Sql.Postgres;
using Harper.Core.Values;

namespace Harper.Core.Schema;

internal sealed class DoubleDescriptor() : TypeDescriptor(TypeFamily.Double, new(701, 1022, "float8", "double precision", 8, 'N', PgForm.Float))
{
    public override string PlainType(ColumnType type) => "Float";

    public override bool Narrows(ColumnType type) => false;
}

internal sealed class RealDescriptor() : TypeDescriptor(TypeFamily.Real, new(700, 1021, "float4", "real", 4, 'N', PgForm.Float))
{
    public override string OpenApiFormat => "float";

    /// <summary>A real is stored with the digits that it is shown with, so that 0.1 comes back as 0.1. That keeps the order.</summary>
    public static double Stored(float real) => double.Parse(real.ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);

    public override string PlainType(ColumnType type) => "Float";

    public override string Wanted(ColumnType type) => "a number (from -3.4e38 to 3.4e38)";

    public override bool TryStore(ColumnType type, ReadOnlySpan<byte> value, IBufferWriter<byte> into)
    {
        var isNumber = float.TryParse(ColumnValues.TextOf(value), NumberStyles.Float, CultureInfo.InvariantCulture, out var real);
        if (!isNumber || !float.IsFinite(real)) return false;

        // Only SQL creates a negative zero, because it first checks that all members can read one.
        var wasZero = new ValueReader(value) is { Kind: ValueKind.Number } number && number.ReadNumber() == 0;
        new ValueWriter(into).SignedNumber(real == 0 && !wasZero ? 0 : Stored(real));
        return true;
    }
}
