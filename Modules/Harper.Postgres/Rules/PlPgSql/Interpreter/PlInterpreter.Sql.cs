using static Harper.Core.Sql.Postgres.PlStatement;

namespace Harper.Core.Sql.Postgres;

internal sealed partial class PlInterpreter
{
    private static PgType RowTypeOf(PlResult result) => result.RowType ?? throw PgError.Of("42P11", "the query does not return rows");

    private ValueTask<PlValue> EvaluateAsync(PlSql expression) => TryEvaluate(expression) is { } value ? new(value) : SelectAsync(expression);

    private PlValue? TryEvaluate(PlSql sql)
    {
        if (sql.Term is null) return null;
        var (types, values) = _frame.Read(sql.References);
        return _frame.Bindings.TryEvaluate(sql, types, values);
    }

    private async ValueTask<PlValue> SelectAsync(PlSql expression)
    {
        var (result, row) = await FirstRowAsync(new PlQuery(expression), limit: 2).ConfigureAwait(false);
        if (row.Type.Fields.Length != 1) throw PgError.Syntax($"query returned {row.Type.Fields.Length} columns");
        return result.Count > 1 ? throw PgError.Of("21000", "query returned more than one row") : row.Field(0);
    }

    /// <param name="limit">How many rows to read.</param>
    private async ValueTask<(PlResult Result, PlValue Row)> FirstRowAsync(PlQuery query, long limit = long.MaxValue)
    {
        object? first = null;
        var result = await QueryAsync(query, row =>
        {
            first ??= row.Value;
            return --limit > 0;
        }).ConfigureAwait(false);
        return (result, new PlValue(first, result.RowType ?? PgType.Record));
    }

    private async ValueTask<PlResult> QueryAsync(PlQuery query, Func<PlValue, bool> take)
    {
        var (sql, arguments) = query;
        if (arguments is not null) return await DynamicAsync(sql, arguments, take).ConfigureAwait(false);
        var (types, values) = _frame.Read(sql.References);
        _running = sql is { IsExpression: true, Term: not null } ? null : (sql.Text, sql.IsExpression);
        var result = await host.RunAsync(sql, types, values, take).ConfigureAwait(false);
        _running = null;
        return result;
    }

    private async ValueTask<PlResult> DynamicAsync(PlSql source, List<PlSql> arguments, Func<PlValue, bool> take)
    {
        var text = await TextAsync(source).ConfigureAwait(false) ?? throw PgError.Of("22004", "query string argument of EXECUTE is null");
        if (text.Length > PlLimits.DynamicSqlChars) throw PgError.Of("54000", $"EXECUTE takes at most {PlLimits.DynamicSqlChars} characters");
        var (types, values) = (new PgType[arguments.Count], new object?[arguments.Count]);
        var bytes = 0L;
        for (var index = 0; index < types.Length; index++)
        {
            (values[index], types[index]) = (await EvaluateAsync(arguments[index]).ConfigureAwait(false)).Resolved;
            bytes = PlLimits.CheckMemory(bytes + SqlValue.Size(values[index]));
        }

        _running = (text, IsExpression: false);
        var result = await Session.RunAsync(text, types, values, take).ConfigureAwait(false);
        _running = null;
        return result;
    }

    private async ValueTask ExecuteAsync(Execute execute)
    {
        var (query, into) = (execute.Query, execute.Into);
        var statement = query.Using is null ? query.Sql.Statement : null;
        if (statement is PgStatement.WithWrites with) statement = with.Primary;
        var needsOneRow = into is { NeedsOneRow: true } || statement is PgStatement.Write;
        var limit = statement is null ? long.MaxValue : needsOneRow ? 2 : 1;
        var (result, row) = await FirstRowAsync(query, limit).ConfigureAwait(false);
        _rowCount = statement is PgStatement.Read ? Math.Min(result.Count, limit) : result.Count;
        if (statement is PgStatement.Read or PgStatement.Write) SetFound(result.Count > 0);
        if (into is null)
        {
            if (statement is null || result.RowType is null) return;

            // Earlier releases discarded the rows of RETURNING in a DO block.
            if (statement is PgStatement.Write && call.Declaration.Id is "") return;
            throw PgDiagnostics.Error("42601", "query has no destination for result data", new() { Hint = "Add INTO, or use PERFORM." });
        }

        if (result.RowType is null) throw PgError.Syntax("INTO used with a command that cannot return data");
        if (result.Count == 0 && into.NeedsOneRow) throw PgError.Of("P0002", "query returned no rows");
        if (result.Count > 1 && needsOneRow) throw PgError.Of("P0003", "query returned more than one row");
        _frame.AssignRow(into.Targets, row);
    }

    private async ValueTask PerformAsync(PlSql query)
    {
        _running = (query.Text, IsExpression: false);
        _rowCount = TryEvaluate(query) is not null ? 1 : (await QueryAsync(new PlQuery(query), static _ => true).ConfigureAwait(false)).Count;
        _running = null;
        SetFound(_rowCount > 0);
    }

    private async ValueTask InvokeAsync(PlSql sql)
    {
        var (result, row) = await FirstRowAsync(new PlQuery(sql)).ConfigureAwait(false);
        for (var index = 0; index < row.Type.Fields.Length; index++)
        {
            var argument = result.OutputArguments![index];
            if ((argument is PgTerm.Named named ? named.Variable : argument) is not PgTerm.Parameter parameter)
                throw PgError.Syntax($"the argument for the output parameter \"{row.Type.Fields[index].Name}\" is not writable");
            var (variable, field, _) = sql.References[parameter.Number - 1];
            if (variable.IsConstant) throw PlSource.Constant(variable);
            _frame.Assign(new PlTarget(variable, field is { } name ? [new PlSelector(name)] : []), row.Field(index));
        }
    }

    private string? FindName(PlVariable cursor) => _frame[cursor] is var (name, type) && type == PgType.Refcursor ? (string?)name
        : throw PgError.Mismatch($"variable \"{cursor.Name}\" must be of type cursor or refcursor");

    private string NameOf(PlVariable cursor) => FindName(cursor) ?? throw PgError.Of("22004", $"cursor variable \"{cursor.Name}\" is null");

    private async ValueTask OpenAsync(Open open, bool isPinned)
    {
        var name = FindName(open.Cursor);
        if (name is null && open.Cursor.IsConstant) throw PlSource.Constant(open.Cursor);
        open.Cursor.Cursor?.Parameters.ForEach(_frame.Declare);
        foreach (var argument in open.Arguments) await AssignAsync(argument).ConfigureAwait(false);
        using var buffer = new PlRowBuffer(host, maySpill: false);
        var type = RowTypeOf(await QueryAsync(open.Query, buffer.Add).ConfigureAwait(false));
        name = await Session.OpenCursorAsync(name, type, [.. buffer.Rows], open.IsForwardOnly, isPinned).ConfigureAwait(false);
        _frame.Define(open.Cursor, name, PgType.Refcursor);
    }

    private async ValueTask FetchAsync(Fetch fetch)
    {
        var name = NameOf(fetch.Cursor);
        var count = await IntegerAsync(fetch.Count, "the position of a cursor").ConfigureAwait(false);
        (var row, _rowCount) = await Session.FetchAsync(name, fetch.Direction, count).ConfigureAwait(false);
        if (fetch.Targets is { } targets) _frame.AssignRow(targets, row);
        SetFound(_rowCount > 0);
    }
}
