using System.Globalization;
using System.Numerics;
using Harper.Core.Schema;
using Harper.Core.Sql.Kinds;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Running;

/// <summary>Keeps what this dialect's floats have rounded out of the exact decimals that one statement writes.</summary>
internal sealed class WrittenDecimals
{
    /// <summary>As a share of a column's last digit, this is more than the error of floats that count up to ten billion of them.</summary>
    private const double Doubt = 1e-5;

    private readonly WriteStatement _statement;
    private readonly SqlText _text;
    private readonly (int Place, ColumnType Type, Origin Origin)[] _columns;

    public WrittenDecimals(WriteStatement statement, TableDefinition? table, SqlText text)
    {
        (_statement, _text) = (statement, text);
        _columns =
        [
            .. from place in Enumerable.Range(0, statement.Columns.Count)
               let type = table?.Find(statement.Columns[place])?.Column
               where type?.Family == TypeFamily.Numeric
               select (place, type, OriginOf(ValueOrigins.Of(statement, place))),
        ];
    }

    /// <param name="written">The row of VALUES that has given them; null: the statement has none.</param>
    public object?[] Settled(object?[] values, List<Expression>? written = null)
    {
        foreach (var (place, type, origin) in _columns)
        {
            if (values[place] is not (double or BigInteger or object?[])) continue;
            var value = written?[place] ?? (_statement as ChangeStatement)?.Values[place];
            var own = written is null ? origin : OriginOf(ValueOrigins.Of((InsertStatement)_statement, written[place]));
            values[place] = Settled(values[place], type, own, _statement.Columns[place], value?.At ?? _statement.Table.At);
        }

        return values;
    }

    private static bool LacksDigits(object computed, ColumnType type) =>
        type.IsRanked || (type.PlainType == "BigInt" && computed is double number && LargeNumbers.IsLarge(number));

    /// <summary>As in PostgreSQL, a float counts with 15 digits. So an error in its last bits does not decide which way a half is rounded.</summary>
    private static double WithoutNoise(double number, ColumnType type) =>
        number.ToString("G15", CultureInfo.InvariantCulture) is var digits && DecimalText.Parse(digits)?.Scale > type.Scale
            ? double.Parse(digits, CultureInfo.InvariantCulture) : number;

    private static bool IsNearlyHalf(double number, ColumnType type) =>
        Math.Abs((Math.Abs(number) * Math.Pow(10, type.Scale) % 1) - 0.5) < Doubt
        && DecimalText.Parse(number.ToString("G15", CultureInfo.InvariantCulture))?.Scale > type.Scale + 1;

    private Origin OriginOf(ValueOrigins origins) => new(
        origins.IsComputed, origins.MayCancel,
        [.. origins.Constants.Where(one => RoundedNumbers.DigitsOf(one, _text) is not null).Select(one => (double)one.Value!)]);

    private object? Settled(object? value, ColumnType type, Origin origin, string column, int at) => value switch
    {
        object?[] list => Array.ConvertAll(list, item => Settled(item, type, origin, column, at)),
        double or BigInteger when origin.IsComputed && LacksDigits(value, type) => throw _text.Invalid(
            at, $"{column} is an exact decimal, and this dialect would compute it as a float: send the new value, or use PostgreSQL's port"),
        double number when origin.MayCancel && IsNearlyHalf(number, type) => throw _text.Invalid(
            at, $"{column} is an exact decimal, and the error of a float would decide which way it is rounded: send the new value, or use PostgreSQL's port"),
        double number when origin.IsComputed => WithoutNoise(number, type),
        double number when type.PlainType != "Float" && (origin.Rounded.Contains(Math.Abs(number)) || RoundedNumbers.IsParameter(value, _text)) =>
            throw _text.Invalid(at, $"{column} is an exact decimal, and this dialect would round so long a number to a float: send it as a text"),
        _ => value,
    };

    /// <param name="Rounded">The floats that stand for constants with more digits.</param>
    private sealed record Origin(bool IsComputed, bool MayCancel, HashSet<double> Rounded);
}
