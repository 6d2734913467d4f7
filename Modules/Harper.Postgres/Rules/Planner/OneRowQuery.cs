using Harper.Core.Keys;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Running;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// A query that computes its values from one row at most: the one under a key, one of VALUES, or one that a write has at hand. Most statements of programs
/// are such, and planning them would cost more than running them.
/// </summary>
internal sealed class OneRowQuery
{
    private readonly SqlRun _run;
    private readonly Func<List<string>, ValueTask<SourceRow?>> _read;

    /// <summary>The columns of the source, in the order of their slots.</summary>
    private readonly List<string> _columns = [];
    private readonly Formula[] _values;
    private readonly Formula? _condition;

    /// <param name="read">Gives the values of some columns; null: there is no row.</param>
    private OneRowQuery(SelectStatement query, SqlRun run, Func<List<string>, ValueTask<SourceRow?>> read)
    {
        (_run, _read, var formulas) = (run, read, new Formulas(run));
        _values = new Formula[query.Items.Count];
        for (var place = 0; place < _values.Length; place++) _values[place] = formulas.Of(Bound(query.Items[place].Value));
        _condition = query.Where is null ? null : formulas.Of(Bound(query.Where));
    }

    /// <summary>That of the stored row which it reads; null: it reads none.</summary>
    public KeyName? Key { get; private init; }

    /// <summary>Null: the query needs a plan.</summary>
    public static OneRowQuery? Of(SelectStatement query, PgLowering lowering)
    {
        if (query is not { With: [], From: [] or [_], Distinct: false, DistinctOn: [], GroupBy: [], Having: null, OrderBy: [], Offset: 0, Limit: not 0 })
            return null;
        var (source, run) = (query.From is [var only] ? only : null, lowering.Run);
        if (!query.Items.TrueForAll(item => IsPlain(item.Value, source)) || (query.Where is not null && !IsPlain(query.Where, source))) return null;
        if (source is null) return new OneRowQuery(query, run, _ => new(new SourceRow([], default)));
        if (source.Rows is ValuesList { Rows: [var row] } && row.TrueForAll(value => IsPlain(value, null)))
        {
            return new OneRowQuery(query, run, names =>
            {
                var values = Formulas.Evaluate(new Formulas(run).Of(row), []);
                return new(new SourceRow([.. names.Select(name => values[source.Columns.IndexOf(name)])], default));
            });
        }

        if (source.Alias is null || lowering.Uses.GetValueOrDefault(source.Alias) is not { } use) return null;
        if (use.RowsAtHand is { } rows) return rows is [var held] ? new OneRowQuery(query, run, names => new(RowOf(held, names))) : null;
        if (KeyIn(query.Where, use.Table) is not var (value, key)) return null;

        // A cursor reads later, and must find the row as it is now.
        _ = run.Host.Scope.ViewWithHiddenRows(use.Table.Database);
        if (!lowering.Context.Pending.Of(use.Table).Rows.TryGetValue(value, out var own)) return new OneRowQuery(query, run, StoredAsync) { Key = key };
        return new OneRowQuery(query, run, names => new(own is { } written ? RowOf(new RowAtHand(written, []), names) : null));

        SourceRow RowOf(RowAtHand one, List<string> names) => new(use.ValuesOf(one, names), one.Record);

        async ValueTask<SourceRow?> StoredAsync(List<string> names) =>
            await run.Host.Node.FindAsync(use.Table.Database, use.Table.Definition.Name, key).ConfigureAwait(false) is { } found
                ? RowOf(new RowAtHand(found.Record, []), names) : null;
    }

    public async ValueTask<bool> HasRowAsync() => await FindAsync().ConfigureAwait(false) is not null;

    /// <summary>Its row, with the record that this comes from; null: it has none.</summary>
    public async ValueTask<(object?[] Row, EncodedRecord Record)?> RowAsync() =>
        await FindAsync().ConfigureAwait(false) is { } found ? (SelectRows.Project(_values, found.Values, _run), found.Record) : null;

    public async IAsyncEnumerable<object?[]> ReadAsync()
    {
        if (await RowAsync().ConfigureAwait(false) is { } found) yield return found.Row;
    }

    /// <summary>Whether a value needs nothing but the row of a source.</summary>
    private static bool IsPlain(Expression value, TableSource? source)
    {
        if (value is not Call call) return value is Literal || (value is Column { Table: [var alias], Name: not null } && alias == source?.Alias);
        if (call.Detail is not null || (call.Function is null && (Aggregates.Is(call) || WordFunctions.Has(call.Name) || !Formulas.Knows(call)))) return false;
        foreach (var argument in call.Arguments)
            if (!IsPlain(argument, source)) return false;
        return true;
    }

    /// <summary>The only key that a condition lets pass. Null: it names none, or the table may store one value under several keys.</summary>
    private static (object Value, KeyName Name)? KeyIn(Expression? condition, PgTable table)
    {
        if (condition is Call { Name: "AND" } all) return all.Arguments.Select(part => KeyIn(part, table)).FirstOrDefault(key => key is not null);
        if (condition is not Call { Name: "=", Arguments: [Column { Name: { } name }, Literal { Value: { } value }] } || name != table.Definition.PrimaryKey
            || table.Definition.Declaration is null || table.Find(name) is not { IsTrusted: true, IsDirect: true } column
            || (column.Type.Form, value) is not ((PgForm.Whole, double) or (PgForm.Text or PgForm.Uuid, string)))
            return null;
        try
        {
            return value is double number && !(double.IsInteger(number) && Math.Abs(number) < 1L << 53) ? null
                : (value, KeyName.Of(SqlCodec.Encode(value), table.Definition.KeyType));
        }
        catch (KeyFormatException)
        {
            return null;
        }
    }

    private async ValueTask<SourceRow?> FindAsync()
    {
        _run.BeginRow();
        return await _read(_columns).ConfigureAwait(false) is { } row && Formulas.Holds(_condition, row.Values) ? row : null;
    }

    private Expression Bound(Expression value) => value.Replace(part =>
    {
        if (part is not Column { Name: { } name }) return null;
        if (!_columns.Contains(name)) _columns.Add(name);
        return new Field(part.At, 0, _columns.IndexOf(name), name, null);
    });

    private sealed record SourceRow(object?[] Values, EncodedRecord Record);
}
