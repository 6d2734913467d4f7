using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>A bound name from WITH.</summary>
internal sealed class CommonRows
{
    private readonly CommonTable _table;
    private readonly SelectScope _scope;
    private readonly CommonRows? _hidden;
    private readonly int _height;

    /// <summary>Null while its own SELECT is being bound.</summary>
    private readonly KeptRows? _rows;

    private RecursiveRows? _rounds;
    private int _readers;

    public CommonRows(CommonTable table, SelectScope scope)
    {
        (_table, _scope, _hidden) = (table, scope, scope.Common.GetValueOrDefault(table.Name));
        var uses = scope.Outer?.Uses;
        var inner = scope with { Common = scope.Common.SetItem(table.Name, this), Recurring = table.MayRecur ? this : null };
        (var rows, _height) = scope.State.Measure(() => SelectBinder.RowsOf(table.Query, inner));
        _rows = new KeptRows(FromTables.Named(rows, table.Columns, table.At, scope.Run), scope.State) { Varies = scope.Outer?.Uses != uses };
    }

    /// <summary>The rows that the name stands for where it is read; null: the stored table of that name.</summary>
    public RowSource? For(TableSource reader, SelectScope scope)
    {
        if (_rows is not { } rows) return WithinItself(reader, scope);
        scope.State.Reach(_height);
        if (rows.Varies) scope.Outer!.DependOn(_scope.Outer!);
        rows.IsShared |= ++_readers > 1 || scope.Outer != _scope.Outer || scope.IsInRound;
        return rows;
    }

    /// <summary>Binds the UNION that gives the rows of a recursive name; null: this is another one.</summary>
    public RowSource? Rounds(Compound compound, SelectScope scope)
    {
        if (_table.Query.From is not [{ Rows: var own }] || !ReferenceEquals(own, compound)) return null;
        var first = SelectBinder.RowsOf(compound.Parts[0].Query, scope with { Recurring = null });
        var rounds = _rounds = new RecursiveRows(_table, FromTables.Named(first, _table.Columns, _table.At, scope.Run).Columns, scope.Run);
        List<(CompoundPart Part, RowSource Rows)> start = [(compound.Parts[0], first)], again = [];
        foreach (var part in compound.Parts.Skip(1))
        {
            rounds.IsRead = false;
            var rows = SelectBinder.RowsOf(Bare(part.Query), scope with { IsInRound = true });
            (rounds.IsRead ? again : start).Add((part, CombinedRows.Fitting(rows, first, part, scope.Run)));
            if (again.Count > 0 && (!rounds.IsRead || part.Operator != "UNION" || part.All != again[0].Part.All))
                throw scope.Run.Text.Invalid(part.At, $"the SELECTs that read {_table.Name} must come last, all after UNION or all after UNION ALL");
        }
        _rounds = null;
        if (again.Count > 0 && _table.Query.OrderBy is [var term, ..])
            throw scope.Run.Text.Invalid(term.Value.At, "ORDER BY is not supported in a recursion: order the SELECT that reads it");
        var started = CombinedRows.Of(start, scope.Run);
        return again.Count == 0 ? started : rounds.Of(started, again.ConvertAll(term => term.Rows), keepsRepeats: again[0].Part.All);
    }

    private static SelectStatement Bare(SelectStatement query) =>
        query is { IsInParentheses: true, From: [{ Rows: Derived inner }], OrderBy: [], Limit: null, Offset: 0, With: [] } ? Bare(inner.Query) : query;

    private RowSource? WithinItself(TableSource reader, SelectScope scope)
    {
        if (!_table.MayRecur)
            return _hidden?.For(reader, scope) ?? (scope.Run.Host.Scope.Find(reader.Database, reader.Table) is not null ? null
                : throw scope.Run.Text.Invalid(reader.At, $"{_table.Name} is no table that you may read: if it is to read itself, write WITH RECURSIVE"));
        if (scope.Recurring != this || _rounds is not { IsRead: false } rounds)
            throw scope.Run.Text.Invalid(reader.At, $"{_table.Name} can read itself only in the FROM of a SELECT after UNION, and there only once");
        rounds.IsRead = true;
        return rounds.LastRound;
    }
}
