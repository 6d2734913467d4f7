using Harper.Core.Search;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Running;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>
/// Serves a sub-select whose WHERE wants values to equal those of the outer row. Its tables are read and joined once for the keys of many outer rows, or for
/// all, and each run finds its rows by hash. All else is computed only in the runs, so nothing fails for a row that does not ask.
/// </summary>
internal sealed class OuterMatching
{
    private const int ManyPartners = 32;

    private readonly BoundSelect _select;
    private readonly StatementState _state;
    private readonly OuterTies _ties;
    private readonly BoundTable? _lookedUp;

    /// <summary>The equality by whose column batches are read; -1: there are none.</summary>
    private int _part;

    /// <summary>The keys of the batch at hand, and how many runs it has served.</summary>
    private HashSet<object?> _keys = [];
    private int _served;

    /// <summary>What runs and batches may still cost, in records, before the tables are read for all keys; null: there was no run.</summary>
    private double? _credit;
    private bool _hasAll;
    private MatchedRows? _rows;
    private SelectPlan? _plan;
    private Formula? _key;

    private OuterMatching(BoundSelect select)
    {
        (_select, _state, _ties) = (select, select.Binder.Scope.State, new OuterTies(select));
        var tables = select.Binder.Tables;
        _served = RowsAhead.WorthOf(tables) / RowsAhead.Growth;
        _lookedUp = _ties.LookedUp;
        var column = _lookedUp is not null ? null : _ties.Searched ?? _ties.Equal.Select(pair => pair.Inner).OfType<Field>().FirstOrDefault();
        _part = column is null || tables[column.Table].Source.Join != JoinKind.Inner
            || Array.Exists(tables, table => table.Rows is not null || table.Source.Join.HasFlag(JoinKind.Right))
            ? -1 : _ties.Equal.FindIndex(pair => pair.Inner.IsSameAs(column));
    }

    public object?[] Step => ["match", null, _part >= 0 ? "the outer rows in batches of keys, or by hash once that is cheaper"
        : !HasIndex ? "the outer row by hash" : "the outer row by key or index, or by hash once that is cheaper"];

    private bool HasIndex => _ties.Searched is not null || _lookedUp is not null;

    private MatchedRows Rows => _rows ??= new MatchedRows(_select, _ties);

    /// <summary>A run of its own may read far fewer records than its key has.</summary>
    private bool MayStopEarly => _select.IsProbed || _ties.Varying.Count > 0 || _ties.Equal.Count > 1 || (_select.IsGrouped
        ? _select.Keys is [] && _select.Shown.SelectMany(value => value.Parts()).OfType<Call>().Where(Aggregates.Is)
            .All(call => call.Name is "MIN" or "MAX" or "COUNT")
        : _select.Limit is not null && (_select.Order is not [var first, ..] || IsInIndex(first.Value)));

    /// <summary>Null: no equality ties the SELECT to the outer row.</summary>
    /// <param name="select">Its tables and joins do not depend on the outer row.</param>
    public static OuterMatching? Of(BoundSelect select) =>
        select.Binder.Tables.Length > 0 && new OuterMatching(select) is { _ties.Equal.Count: > 0 } matching ? matching : null;

    /// <summary>The plan for the current outer row; null: this run must search for its own rows.</summary>
    public async ValueTask<SelectPlan?> PlanAsync(Func<BoundSelect, SelectPlan> plan)
    {
        if (_keys.Count > 0 && Key() is var key && (key is null || _keys.Contains(key))) _served++;
        else if (!_hasAll && !await ReadAsync().ConfigureAwait(false)) return null;
        if (_plan is not null) return _plan;
        var formulas = new Formulas(_state.Run);
        var (keys, filter) = (formulas.Of(_ties.Equal.Select(pair => pair.Outer)), RowFormula.All(_ties.Varying, formulas));
        _select.Binder.Coming.Matching = this;
        return _plan = plan(_select with { ReadsTables = false }) with { Matched = row => Rows.Find(keys, row).Where(filter, row) };
    }

    /// <summary>The values of a column in the rows of the next runs, as far as these are at hand.</summary>
    public IEnumerable<object?> Coming(Field field, int most) =>
        _ties.Equal is [var (_, outer)] ? Rows.ValuesOf(field, _select.Binder.Coming.Of(outer, most)) : [];

    private bool IsInIndex(Expression value) => Kinds.Forms.FieldIn(value) is { } field && _select.Binder.Tables[field.Table].Definition is var table
        && (field.Name == table.PrimaryKey || table.Indexes.Any(index => index.Attributes.Contains(field.Name)));

    private object? Key() => (_key ??= new Formulas(_state.Run).Of(_ties.Equal[_part].Outer))([]);

    /// <summary>False: no rows are at hand for this run.</summary>
    private async ValueTask<bool> ReadAsync()
    {
        var (isFirst, column) = (_credit is null, _part >= 0 ? (Field)_ties.Equal[_part].Inner : _ties.Searched);
        var table = column is null ? _lookedUp : _select.Binder.Tables[column.Table];
        var records = table is null ? 0 : _state.Run.Sizes.Records(table);
        _keys = [];
        if (_credit < 0) return (_hasAll = await Rows.ReadAllAsync().ConfigureAwait(false)) || GiveUp();

        // Without an index, each reading passes the whole table.
        var cost = table is null ? 1 : ReadRules.Of(table.Definition).RecordsPerRun + (HasIndex ? 0 : records / 4);
        _credit = (_credit ?? records) - cost - (table?.Source.Uncommitted?.CostOf(null) ?? 0);
        if (_part < 0 || NextKeys() is not { } keys || (isFirst && keys.Count == 1)) return false;
        var mostRows = MayStopEarly && _ties.Searched is not null ? 2L * ManyPartners * (keys.Count + ManyPartners) : long.MaxValue;
        if (mostRows < long.MaxValue && _state.Run.Sizes.Values(table!, column!) is > 0 and var values && records > values * ManyPartners) _part = -1;
        else if (await Rows.ReadAsync(_part, keys, mostRows).ConfigureAwait(false)) (_keys, _served, _credit) = (keys, 1, _credit - (Rows.Read / 2));
        else _part = -1;
        return _part >= 0;
    }

    /// <summary>A batch grows with the use that the one before had, since a condition may keep most outer rows from asking. Null: the key is null.</summary>
    private HashSet<object?>? NextKeys()
    {
        if (Key() is not { } own) return null;
        var (keys, most) = (new HashSet<object?>(SqlOrder.Equality) { own }, Math.Min(RowsAhead.Most, _served * RowsAhead.Growth));
        var bytes = 0L;
        foreach (var key in _select.Binder.Coming.Of(_ties.Equal[_part].Outer, most * RowsAhead.Growth))
        {
            if (key is not null && keys.Add(key)) bytes += SqlValue.Size(key);
            if (keys.Count >= most || bytes > _state.Run.Host.StepBytes / 16) break;
        }

        return keys;
    }

    private bool GiveUp()
    {
        _credit = double.PositiveInfinity;
        return false;
    }
}
