using System.Collections.Immutable;
using System.Numerics;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Kinds;

/// <summary>
/// Follows a written value back through all that only hands it on, such as CASE, sub-selects and WITH. Where a name could mean several columns, all count.
/// </summary>
internal sealed class ValueOrigins
{
    private readonly HashSet<Expression> _seen = new(ReferenceEqualityComparer.Instance);

    /// <summary>Something on the way makes a new value.</summary>
    public bool IsComputed { get; private set; }

    /// <summary>It may be a difference, which keeps the error of the larger numbers that it comes from.</summary>
    public bool MayCancel { get; private set; }

    /// <summary>The constants that it may be, apart from their signs.</summary>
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
                IsComputed = true;
                MayCancel |= value.Parts().Any(part => part is Call { Name: not ("*" or "/") });
                break;
        }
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
                IsComputed |= !series.Arguments.TrueForAll(bound => bound is Literal { Value: double whole } && double.IsInteger(whole));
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
