using System.Buffers;
using System.Globalization;
using Harper.Core.Sql.Postgres;
using Harper.Core.Values;

namespace Harper.Core.Schema;

/// <summary>A numeric is stored as a number where its precision allows that without loss, and otherwise as a string.</summary>
internal sealed class NumericDescriptor() : TypeDescriptor(TypeFamily.Numeric, new(1700, 1231, "numeric", null, -1, 'N', PgForm.Numeric))
{
    /// <summary>A whole number of so many digits still has a place in an index.</summary>
    private const int WholeDigits = 290;

    public override string OpenApiFormat => "decimal";

    public override string CastName => ColumnValues.DecimalName;

    public override string PlainType(ColumnType type) => type switch
    {
        { Size: <= ColumnType.FloatDigits, Scale: >= 0 and <= ColumnType.FloatDigits } => "Float",
        { Size: <= WholeDigits, Scale: 0 } => "BigInt",
        _ => "String",
    };

    public override bool IsRanked(ColumnType type) => PlainType(type) == "String";

    public override bool HasOneForm(ColumnType type) => type.Size is not null;

    public override string Wanted(ColumnType type) => type.Size is { } digits
        ? $"a decimal number below 1e{digits - type.Scale}"
        : $"a decimal number with at most {DecimalText.MaxDigits} digits on either side of the point";

    public override string? CastConstant(ReadOnlySpan<byte> constant) => DecimalText.Parse(ColumnValues.TextOf(constant))?.ToString();

    public override string? RankOf(ColumnType type, string text) => DecimalText.Parse(text)?.Rank;

    public override bool TryStore(ColumnType type, ReadOnlySpan<byte> value, IBufferWriter<byte> into)
    {
        var given = DecimalText.Parse(ColumnValues.TextOf(value));
        if ((type.Size is { } precision ? given?.Fitted(precision, type.Scale) : given) is not { } number) return false;
        if (PlainType(type) == "BigInt") TypedValue.Whole(number.Digits, into);
        else if (PlainType(type) == "Float") new ValueWriter(into).Number(double.Parse(number.ToString(), CultureInfo.InvariantCulture));
        else new ValueWriter(into).Text(number.ToString());
        return true;
    }

    public override (string Least, string Most)? RangeOfEquals(ColumnType type, string text)
    {
        if (DecimalText.Parse(text) is not { } number) return null;
        var shortest = number.Scale == 0 ? number.ToString() : number.ToString().TrimEnd('0').TrimEnd('.');
        return (shortest, shortest + (shortest.Contains('.', StringComparison.Ordinal) ? "0~" : ".0~"));
    }
}
