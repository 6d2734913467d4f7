using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>A WITH query, or the primary query, of a statement that writes within WITH. It runs once, and its readers share the rows.</summary>
internal sealed class StatementPart
{
    /// <summary>Null for a query.</summary>
    public WriteLowering? Write { get; set; }

    /// <summary>Null for a write without RETURNING.</summary>
    public Lowered? Output { get; set; }

    public List<StatementPart> Reads { get; } = [];

    /// <summary>Those of the current execution.</summary>
    public IReadOnlyCollection<object?[]> Rows { get; set; } = [];
}

/// <summary>Lowers a statement that writes within WITH to parts that run one after the other (ADR 55).</summary>
internal sealed class WithLowering
{
    private const int MaxParts = 1000;

    private readonly PgLowering _statement;
    private PgScope _scope;
    private StatementPart _current = new();

    public WithLowering(PgStatement.WithWrites written, PgLowering statement)
    {
        (_statement, _scope) = (statement, new PgScope(statement));
        if (written.With.Count > MaxParts) throw PgError.TooComplex($"it has more than {MaxParts} WITH queries");
        var named = new QueryLowering(_scope).InBindingOrder(written.With).Select(Add).ToList();
        Primary = Lower(written.Primary as PgStatement.Write, BoundStatement.QueryOf(written.Primary));

        // As in PostgreSQL, the writes that nothing reads run last, and in reverse order.
        Schedule(Primary);
        foreach (var part in named.Where(one => one.Write is not null).Reverse()) Schedule(part);
    }

    public StatementPart Primary { get; }

    /// <summary>In the order in which they run. A query that nothing reads is left out.</summary>
    public List<StatementPart> Parts { get; } = [];

    /// <summary>Forgets the rows of an execution.</summary>
    public void Clear()
    {
        foreach (var part in Parts)
        {
            part.Rows = [];
            part.Write?.Clear();
        }
    }

    private void Schedule(StatementPart part)
    {
        if (Parts.Contains(part)) return;
        Nesting.StatementState.CheckStack();
        part.Reads.ForEach(Schedule);
        Parts.Add(part);
    }

    private StatementPart Lower(PgStatement.Write? write, PgQuery? query)
    {
        var part = _current = new StatementPart();
        part.Write = write is null ? null : new WriteLowering(write, _statement, _scope);
        part.Output = write is null ? new QueryLowering(_scope).Lower(query!) : part.Write!.Returning;
        return part;
    }

    private StatementPart Add(PgCommon common)
    {
        var recurs = common.MayRecur && common.Reads.Contains(common.Name);
        if (recurs && common.Write is { } write && write.Table.Path[^1].Value != common.Name)
            throw PgError.Of("42P19", $"recursive query \"{common.Name}\" must not contain data-modifying statements", common.At);
        var itself = PgQuery.Select.AllOf(new PgFrom.Table(common.At, [new PgName(common.Name)])) with { With = [common] };
        var part = Lower(common.Write, recurs ? itself : common.Query);
        var columns = part.Output?.Columns ?? [];
        if (common.Columns.Count > columns.Count)
            throw PgError.Of("42P10", $"WITH query \"{common.Name}\" has fewer columns than the {common.Columns.Count} specified", common.At);

        var name = _statement.NewName();
        _statement.Materialized[name] = new Provided(_ => MadeRows.Of(part.Rows, part.Rows.Count, columns.Count));
        _scope = _scope with { Common = _scope.Common.SetItem(common.Name, (name, Read)) };
        return part;

        Lowered Read()
        {
            if (part.Output is null)
                throw PgError.Of(PgError.NotServedState, $"WITH query \"{common.Name}\" does not have a RETURNING clause", common.At);
            if (!_current.Reads.Contains(part)) _current.Reads.Add(part);
            var renamed = columns.Select((column, place) => column with { Name = common.Columns.ElementAtOrDefault(place).Value ?? column.Name });
            return Lowered.Of([.. renamed], []);
        }
    }
}
