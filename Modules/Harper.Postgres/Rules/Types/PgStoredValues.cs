using System.Numerics;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>The ways between the values of a declared column as the engine holds them, and the plain ones that records have.</summary>
internal sealed class PgStoredValues(ColumnType column, PgType type)
{
    private readonly PgType _element = type.Element ?? type;
    private readonly ColumnType _single = column.Element;
    private readonly double _unit = Math.Pow(10, column.Scale);

    /// <summary>The engine compares stored values and constants as they are. Those of other types need <see cref="Spelled"/>, or must be read.</summary>
    public bool ComparesAsStored => !column.IsArray && (column.Family == TypeFamily.Numeric ? !column.IsRanked
        : column.Family is TypeFamily.Boolean or TypeFamily.SmallInt or TypeFamily.Integer or TypeFamily.BigInt or TypeFamily.Double
            or TypeFamily.Text or TypeFamily.Varchar or TypeFamily.Uuid);

    private Func<object, object?> Fitted => field ??= column.Size is not { } size ? value => value
        : PgCasts.Sizing(_element, column.Family == TypeFamily.Numeric ? [size, column.Scale] : [size], CastPlace.Assignment);

    public static SqlOpaque Binary(string digits)
    {
        var encoded = new ByteBuilder();
        new ValueWriter(encoded).Binary(Convert.FromHexString(digits));
        return new SqlOpaque(encoded.Written.ToArray());
    }

    /// <summary>Null: the stored value is none of the type.</summary>
    public object? Read(object stored)
    {
        if (!column.IsArray) return ReadOne(stored);
        if (stored is not object?[] items) return null;
        var read = new object?[items.Length];
        for (var place = 0; place < items.Length; place++)
            if (items[place] is { } item && (read[place] = ReadOne(item)) is null) return null;
        return read;
    }

    /// <summary>Rounds a value to the sizes of the column, or refuses it, and gives what is stored.</summary>
    public object? Write(object value) =>
        column.IsArray ? Array.ConvertAll((object?[])value, item => item is null ? null : Spelled(Fitted(item)!)) : Spelled(Fitted(value)!);

    /// <summary>A single value in the stored form. One that the column could not hold equals no stored value, but has its place among them.</summary>
    public object? Spelled(object value) => column.Family switch
    {
        TypeFamily.Real => ColumnValues.OfReal((float)PgValue.Float(value)),
        TypeFamily.Numeric => OfNumeric((PgNumeric)value),
        TypeFamily.Char => PgValue.Text(value).TrimEnd(' '),
        TypeFamily.Date or TypeFamily.Time or TypeFamily.Timestamp or TypeFamily.TimestampTz =>
            PgTime.EndlessText(value) ?? TimeText.Of(PgTime.Checked(PgTime.Of(value)), column.Family),
        TypeFamily.Interval when value is PgInterval span => new IntervalText(span.Months, span.Days, span.Micros).ToString(),
        TypeFamily.Jsonb => StoredJson.Of(PgJson.Parse((string)value)),
        TypeFamily.Bytea => Binary((string)value),
        TypeFamily.Inet or TypeFamily.Enum => value.ToString(),
        _ => value,
    };

    private object? OfNumeric(PgNumeric number)
    {
        if (column.PlainType == "Float") return number.ToDouble();
        if (column.PlainType == "BigInt") return SqlValue.Whole(number.Digits);
        return (column.Size is not null && number.Rounded(column.Scale) is var scaled && scaled.Equals(number) ? scaled : number).ToString();
    }

    private object? ReadOne(object stored) => (column.Family, stored) switch
    {
        (TypeFamily.Jsonb, _) => StoredJson.TextOf(stored),
        (TypeFamily.Boolean, bool) or (TypeFamily.BigInt, BigInteger) => stored,
        (TypeFamily.SmallInt or TypeFamily.Integer or TypeFamily.BigInt, double number) when double.IsInteger(number) => stored,
        (TypeFamily.Real, double or BigInteger) => (double)RealOf(stored),
        (TypeFamily.Double, double or BigInteger) => PgValue.Float(stored),
        (TypeFamily.Numeric, double number) when column.PlainType == "Float" && Math.Round(number * _unit) is var digits && digits / _unit == number =>
            new PgNumeric(new BigInteger(digits), column.Scale),
        (TypeFamily.Numeric, double or BigInteger or string) => DecimalText.Parse(PgValue.Text(stored)) is { } exact ? Scaled(exact) : null,
        (TypeFamily.Bytea, SqlOpaque bytes) when ValueSample.SortOf(bytes.Encoded) == Sorts.Bytes =>
            Convert.ToHexStringLower(new ValueReader(bytes.Encoded).ReadBinary()),
        (_, string text) => ReadText(text),
        _ => null,
    };

    /// <summary>Rounding the stored double again could miss the real whose digits it has.</summary>
    private static float RealOf(object stored) => float.Parse(PgValue.Text(stored), System.Globalization.CultureInfo.InvariantCulture);

    /// <summary>A value from before the column had its scale gets the zeros, and loses no digit.</summary>
    private PgNumeric Scaled(DecimalText stored) =>
        new PgNumeric(stored.Digits, stored.Scale) is var number && number.Scale < column.Scale ? number.Rounded(column.Scale) : number;

    private object? ReadText(string text) => column.Family switch
    {
        TypeFamily.Text or TypeFamily.Varchar or TypeFamily.Uuid or TypeFamily.Json => text,
        TypeFamily.Char => PgCasts.Padded(text, column.Size ?? 0),
        TypeFamily.Date or TypeFamily.Time or TypeFamily.Timestamp or TypeFamily.TimestampTz =>
            TimeText.Parse(text, column.Family) is { } time ? PgTime.Value(time) : PgTime.Endless(text, _element),
        TypeFamily.Interval => IntervalText.Parse(text) is { } span ? new PgInterval(span.Months, span.Days, span.Micros) : null,
        TypeFamily.Inet or TypeFamily.Enum => _single.RankOf(text) is { } rank ? new PgRankedText(text, rank) : null,
        _ => null,
    };
}
