using System.Globalization;
using System.Numerics;
using Harper.Core.Schema;
using Harper.Core.Sql.Kinds;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Running;

/// <summary>Lets a float into the exact decimals that one statement writes only if it surely gives what exact numbers would.</summary>
internal sealed class WrittenDecimals
{
    /// <summary>As a share of a float, this is more than the error of nine roundings.</summary>
    private const double Doubt = 1e-15;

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

    /// <summary>Whether all numbers within its error are rounded alike.</summary>
    private static bool IsFarFromHalf(double number, ColumnType type, Origin origin) => Math.Pow(10, type.Scale) is var units
        && Math.Abs((Math.Abs(number) * units % 1) - 0.5) > (Math.Abs(number) + origin.Excess) * units * Doubt;

    private Origin OriginOf(ValueOrigins origins) => new(
        origins.IsComputed, origins.IsExact, origins.Excess,
        [.. origins.Constants.Where(one => RoundedNumbers.DigitsOf(one, _text) is not null).Select(one => (double)one.Value!)]);

    private object? Settled(object? value, ColumnType type, Origin origin, string column, int at) => value switch
    {
        object?[] list => Array.ConvertAll(list, item => Settled(item, type, origin, column, at)),
        double or BigInteger when origin.IsComputed && (type.IsRanked || double.IsInfinity(origin.Excess)) => throw _text.Invalid(
            at, $"{column} is an exact decimal, and this dialect would compute it as a float: send the new value, or use PostgreSQL's port"),
        double number when origin is { IsExact: true, Rounded.Count: 0 } && _text.RoundedParameters is null && Math.Abs(number) < 1 / Doubt =>
            double.Parse(number.ToString("G15", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture),
        double number when origin.IsComputed && !IsFarFromHalf(number, type, origin) => throw _text.Invalid(
            at, $"{column} is an exact decimal, and the error of a float would decide which way it is rounded: send the new value, or use PostgreSQL's port"),
        double number when origin.IsComputed => number,
        double number when type.PlainType != "Float" && (origin.Rounded.Contains(Math.Abs(number)) || RoundedNumbers.IsParameter(value, _text)) =>
            throw _text.Invalid(at, $"{column} is an exact decimal, and this dialect would round so long a number to a float: send it as a text"),
        _ => value,
    };

    /// <param name="Rounded">The floats that stand for constants with more digits.</param>
    private sealed record Origin(bool IsComputed, bool IsExact, double Excess, HashSet<double> Rounded);
}
