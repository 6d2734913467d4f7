using System.Collections.Immutable;
using System.Numerics;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Kinds;

/// <summary>
/// Follows a written value back through all that only hands it on, such as CASE, sub-selects and WITH. Where a name could mean several columns, all count.
/// </summary>
internal sealed class ValueOrigins
{
    private readonly HashSet<Expression> _seen = new(ReferenceEqualityComparer.Instance);
    private bool _isOperand, _hasShortProduct;

    /// <summary>Something on the way makes a new value.</summary>
    public bool IsComputed { get; private set; }

    /// <summary>Its error is that of a few roundings of a float which is larger by so much. Infinite: no bound is known.</summary>
    public double Excess { get; private set; }

    /// <summary>The first 15 digits of its float are all of it.</summary>
    public bool IsExact => _hasShortProduct && _seen.Count == 1;

    /// <summary>The constants that it may be or come from, apart from their signs.</summary>
    public List<Literal> Constants { get; } = [];

    public static ValueOrigins Of(WriteStatement statement, int place)
    {
        var (origins, scope) = (new ValueOrigins(), ImmutableStack.Create<Statement>(statement));
        if (statement is ChangeStatement change) origins.Follow(change.Values[place], scope);
        else if (statement is InsertStatement { Query: { } query }) origins.Follow(query, place, scope);
        return origins;
    }

    /// <param name="value">Stands in the VALUES of the statement.</param>
    public static ValueOrigins Of(InsertStatement statement, Expression value)
    {
        var origins = new ValueOrigins();
        origins.Follow(value, ImmutableStack.Create<Statement>(statement));
        return origins;
    }

    private static bool IsAsterisk(SelectItem item) => item.Value is Column { Name: null };

    /// <summary>Of a constant, without its sign; null: it is none.</summary>
    private static double? SizeOf(Expression value) => value switch
    {
        Literal { Value: double number } => Math.Abs(number),
        Call { Name: "*", Arguments: [Literal { Value: -1d }, Literal { Value: double number }] } => Math.Abs(number),
        _ => null,
    };

    private static int? DigitsOf(Expression value) =>
        SizeOf(value) is { } size && DecimalText.Parse(SqlValue.Text(size)) is { } read ? $"{read.Digits}".Length : null;

    private void Follow(Expression value, ImmutableStack<Statement> scope)
    {
        if (!_seen.Add(value)) return;
        Nesting.StatementState.CheckStack();
        switch (value)
        {
            case Literal { MayBeName: true, Value: string word }:
                Follow(new Column(value.At, [], word), scope);
                break;
            case Literal constant:
                Constants.Add(constant);
                break;
            case Column column:
                foreach (var source in scope.OfType<SelectStatement>().SelectMany(select => select.From))
                    if (column.Table is not [var name] || name == source.Alias || name == source.Table.Value) Follow(source, column.Name, null, scope);
                break;
            case Call { Detail: SubQuery inner }:
                Follow(inner.Query, 0, scope);
                break;
            case Call call when HandedOn(call) is { } given:
                foreach (var part in given) Follow(part, scope);
                break;
            default:
                (IsComputed, Excess) = (true, Math.Max(Excess, ExcessOf(value, scope)));
                _hasShortProduct |= value is Call { Name: "*", Arguments: [var one, var other] } && DigitsOf(one) + DigitsOf(other) <= ColumnType.FloatDigits;
                break;
        }
    }

    /// <summary>Only one step from given numbers has a bound. A sum keeps the error of its terms, which may be far larger unless one is a constant.</summary>
    private double ExcessOf(Expression value, ImmutableStack<Statement> scope)
    {
        if (_isOperand || value is not Call { Name: "+" or "-" or "*" or "/", Arguments: [var one, var other] } step) return double.PositiveInfinity;
        var operands = new ValueOrigins { _isOperand = true };
        operands.Follow(one, scope);
        operands.Follow(other, scope);
        Constants.AddRange(operands.Constants);
        return operands.IsComputed ? double.PositiveInfinity : step.Name is "*" or "/" ? 0 : SizeOf(one) ?? SizeOf(other) ?? double.PositiveInfinity;
    }

    /// <summary>Null: the call computes. One that chooses among values of several types turns them all into floats.</summary>
    private static IEnumerable<Expression>? HandedOn(Call call) => call switch
    {
        { Name: "*", Arguments: [Literal { Value: -1d }, Literal { Value: double or BigInteger } number] } => [number],
        { Name: "COUNT" or "ROW_NUMBER" or "RANK" or "DENSE_RANK" } => [],
        { Name: "[]" or "ARRAY" or "ARRAY_AGG" } => call.Arguments,
        { Name: "->" or "JSON_EXTRACT", Arguments: [var whole, _] } => [whole],
        { Name: "MIN" or "MAX" or "LEAST" or "GREATEST", Arguments: not [Column] } => null,
        _ => HandedValues.Hands(call) ? HandedValues.Given(call) : null,
    };

    /// <param name="place">Null: any column.</param>
    private void Follow(SelectStatement select, int? place, ImmutableStack<Statement> scope)
    {
        Nesting.StatementState.CheckStack();
        scope = scope.Push(select);
        if (select is { Items: [var only], From: [{ Rows: not null } source] } && IsAsterisk(only)) Follow(source, null, place, scope);
        else if (place < select.Items.Count && !select.Items.Exists(IsAsterisk)) Follow(select.Items[place.Value].Value, scope);
        else select.Items.ForEach(item => Follow(item.Value, scope));
    }

    private void Follow(TableSource source, string? name, int? place, ImmutableStack<Statement> scope)
    {
        if (name is not null && source.Columns.IndexOf(name) is >= 0 and var renamed) (name, place) = (null, renamed);
        switch (source.Rows)
        {
            case Derived derived:
                Follow([derived.Query], name, place, scope);
                break;
            case Compound compound:
                Follow(compound.Parts.ConvertAll(part => part.Query), name, place, scope);
                break;
            case ValuesList list:
                foreach (var value in list.Rows.SelectMany(row => place < row.Count ? [row[place.Value]] : row)) Follow(value, scope);
                break;
            case Series series:
                if (!series.Arguments.TrueForAll(bound => bound is Literal { Value: double whole } && double.IsInteger(whole)))
                    (IsComputed, Excess) = (true, double.PositiveInfinity);
                break;
            case null when !source.HasDatabase:
                foreach (var common in scope.SelectMany(statement => statement.With).Where(common => common.Name == source.Table.Value))
                {
                    var listed = name is null ? -1 : common.Columns.IndexOf(name);
                    Follow([common.Query], listed < 0 ? name : null, listed < 0 ? place : listed, scope);
                }

                break;
        }
    }

    /// <param name="queries">The first names the columns of all.</param>
    private void Follow(List<SelectStatement> queries, string? name, int? place, ImmutableStack<Statement> scope)
    {
        if (name is not null && queries[0].Items is var items && !items.Exists(IsAsterisk))
        {
            // A word in double quotes that names a column gives its name to the item.
            place = items.FindIndex(item => item.Name == name || item.Name == $"\"{name}\"");
            if (place < 0) return;
        }

        foreach (var query in queries) Follow(query, place, scope);
    }
}
