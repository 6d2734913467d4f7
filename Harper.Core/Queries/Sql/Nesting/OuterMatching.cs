using Harper.Core.Operations;
using Harper.Core.Search;
using Harper.Core.Sql.Keeping;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>
/// Serves a sub-select whose WHERE wants values to equal those of the outer row. Its tables are read and joined once, and each run finds its rows by hash.
/// </summary>
internal sealed class OuterMatching
{
    private readonly BoundSelect _select;
    private readonly StatementState _state;
    private readonly OuterTies _ties;
    private long? _runsLeft;
    private SelectPlan? _plan;

    private OuterMatching(BoundSelect select) => (_select, _state, _ties) = (select, select.Binder.Scope.State, new OuterTies(select));

    /// <summary>A table of which an index serves an equality; null: there is none.</summary>
    private BoundTable? Searched => _ties.Searched is { } inner ? _select.Binder.Tables[inner.Table] : null;

    public object?[] Step => ["match", null, Searched is null ? "the outer row by hash" : "the outer row by key or index, or by hash once that is cheaper"];

    /// <summary>Null: no equality ties the SELECT to the outer row.</summary>
    /// <param name="select">Its tables and joins do not depend on the outer row.</param>
    public static OuterMatching? Of(BoundSelect select) =>
        select.Binder.Tables.Length > 0 && new OuterMatching(select) is { _ties.Equal.Count: > 0 } matching ? matching : null;

    /// <summary>Counts a run, and returns whether the runs so far have cost as much as reading the tables.</summary>
    public bool IsDue()
    {
        _runsLeft ??= Searched is not { Source.Database: var database, Definition: var table } ? 1
            : 1 + (_state.Run.Host.Scope.View(database).Count(table, exact: false) / ReadRules.Of(table).RecordsPerRun);
        return _runsLeft-- <= 0;
    }

    /// <summary>Null: a value has failed, perhaps for a row that nobody asks for. Each run must then search for its own rows.</summary>
    public async ValueTask<SelectPlan?> PlanAsync(Func<BoundSelect, SelectPlan> plan)
    {
        if (_plan is not null) return _plan;
        var (binder, formulas) = (_select.Binder, new Formulas(_state.Run));
        var fields = binder.Tables.SelectMany((table, number) => table.Slots.Keys.ToList().Select(name => binder.FieldOf(0, number, name))).ToArray();
        var items = _ties.Equal.Select(pair => pair.Inner).Concat(fields).Select(value => new SelectItem(value, "")).ToList();
        var whole = new BoundSelect(binder, items, Conditions.All(_ties.Fixed)) { Names = [.. items.Select(item => item.Name)] };
        var rows = new KeyedRows(_ties.Equal.Count, isSet: false, _state.Kept);
        var source = new SelectSource(_state.WithValues(() => new SelectPlanner(whole, _state.Run).Plan()), [], _state.Run);
        try
        {
            await _state.ReadAsync(source, Keep, rows.CloseAsync).ConfigureAwait(false);
        }
        catch (OperationError error) when (error.Status == 400)
        {
            rows.Clear();
            _runsLeft = long.MaxValue;
            return null;
        }

        var (key, filter) = (formulas.Of(_ties.Equal.Select(pair => pair.Outer)), formulas.All(_ties.Varying));
        return _plan = plan(_select with { ReadsTables = false, AfterJoins = _ => _select.AfterJoins?.Invoke(MatchesAsync()) ?? MatchesAsync() });

        bool Keep(object?[] row)
        {
            // Null equals nothing.
            if (Array.IndexOf(row, null, 0, _ties.Equal.Count) < 0) rows.Add(row[..items.Count]);
            return true;
        }

        async IAsyncEnumerable<object?[]> MatchesAsync()
        {
            foreach (var kept in rows.Find(Formulas.Evaluate(key, [])))
            {
                await _state.Run.NextRowAsync().ConfigureAwait(false);
                var row = new object?[binder.Width];
                for (var index = 0; index < fields.Length; index++) row[fields[index].Slot] = kept[_ties.Equal.Count + index];
                if (Formulas.Holds(filter, row)) yield return row;
            }
        }
    }
}
