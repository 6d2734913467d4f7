using Harper.Core.Operations;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Keeping;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>The joined rows of a sub-select, by the values that must equal those of the outer row: all of them, or those of a batch of keys.</summary>
internal sealed class MatchedRows
{
    private readonly BoundSelect _select;
    private readonly StatementState _state;
    private readonly OuterTies _ties;

    /// <summary>A plan serves all batches of about the same size.</summary>
    private readonly Dictionary<int, SelectPlan> _plans = [];

    /// <summary>The columns that the later steps read. They follow the key in a kept row.</summary>
    private readonly Field[] _fields;

    private KeyedRows _rows;

    public MatchedRows(BoundSelect select, OuterTies ties)
    {
        var binder = select.Binder;
        (_select, _state, _ties, _rows) = (select, binder.Scope.State, ties, new KeyedRows(ties.Equal.Count, isSet: false, binder.Scope.State.Kept));
        HashSet<int> used = [.. select.Shown.Concat(select.Keys).Concat(ties.Varying).SelectMany(CellFormulas.SlotsOf), .. select.StepSlots];
        _fields = [.. binder.Tables.SelectMany((table, number) => table.Slots.Keys.ToList().Select(name => binder.FieldOf(0, number, name)))
            .Where(field => used.Contains(field.Slot))];
    }

    /// <summary>How many rows the last reading gave.</summary>
    public long Read { get; private set; }

    /// <summary>False: a value has failed, perhaps for a row that nobody asks for.</summary>
    public ValueTask<bool> ReadAllAsync() => ReadAsync(Plan(SelectOf([])), _ => true, long.MaxValue);

    /// <summary>False: a value has failed, or the keys have too many rows.</summary>
    /// <param name="part">The place of the equality whose column must have one of the keys.</param>
    public ValueTask<bool> ReadAsync(int part, HashSet<object?> keys, long mostRows)
    {
        var filter = new KeyFilter(_state.Run.Host.StepBytes);
        foreach (var key in keys) filter.Add(CellFormulas.Stored(key));
        KeySieve[] sieves = KeySieve.Of(_ties.Equal[part].Inner, filter.Close()) is { } sieve ? [sieve] : [];
        var size = sieves is [] ? -1 : int.Log2(keys.Count) / 3;
        if (!_plans.TryGetValue(size, out var plan)) plan = _plans[size] = PlanOfBatch(sieves);
        plan = plan with { Tables = Array.ConvertAll(plan.Tables, table => table.Sieves is [] ? table : table with { Sieves = sieves }) };
        return ReadAsync(plan, row => keys.Contains(row[part]), mostRows);
    }

    /// <summary>Puts each row of a key into the slots of its columns.</summary>
    public IEnumerable<Task?> Find(Formula[] key, Cell[] row)
    {
        foreach (var kept in _rows.Find(Formulas.Evaluate(key, [])))
        {
            if (_state.Run.NextRow() is { } pause) yield return pause;
            for (var index = 0; index < _fields.Length; index++) row[_fields[index].Slot] = Cell.Unbox(kept[key.Length + index]);
            yield return null;
        }
    }

    /// <summary>What a column has in the rows of some keys, each of which is one value.</summary>
    public IEnumerable<object?> ValuesOf(Field field, IEnumerable<object?> keys) => Array.FindIndex(_fields, field.IsSameAs) is >= 0 and var index
        ? keys.SelectMany(key => _rows.Find([key])).Select(kept => kept[1 + index]) : [];

    private BoundSelect SelectOf(Field[] last)
    {
        var items = _ties.Equal.Select(pair => pair.Inner).Concat(_fields).Concat(last).Select(value => new SelectItem(value, "")).ToList();
        return new BoundSelect(_select.Binder, items, Conditions.All(_ties.Fixed)) { Names = [.. items.Select(item => item.Name)], SkipsAttributes = true };
    }

    private SelectPlan Plan(BoundSelect select) => _state.WithValues(() => new SelectPlanner(select, _state.Run).Plan());

    /// <summary>An index may give the rows in any order. Those of one key are then sorted as a run of its own would give them.</summary>
    private SelectPlan PlanOfBatch(KeySieve[] sieves)
    {
        var binder = _select.Binder;
        var isSorted = _select.TakesAnyOrder || (binder.Tables is [var only] && only.Definition.Allows(Schema.TableFeature.IndexAlone));
        Field[] order = isSorted ? [] : [.. Enumerable.Range(0, binder.Tables.Length).Select(binder.KeyOf)];
        return Plan(SelectOf(order) with { IgnoresOrder = true, Sieves = sieves }) with { Sort = new Direction[order.Length] };
    }

    private async ValueTask<bool> ReadAsync(SelectPlan plan, Func<object?[], bool> isWanted, long mostRows)
    {
        // A reading that has failed may have left rows on their way to the scratch file.
        _rows.Clear();
        (_rows, Read) = (new KeyedRows(_ties.Equal.Count, isSet: false, _state.Kept), 0);
        try
        {
            await _state.ReadAsync(new SelectSource(plan, [], _state.Run), Keep, _rows.CloseAsync).ConfigureAwait(false);
            if (Read <= mostRows) return true;
        }
        catch (OperationError error) when (error.Status == 400)
        {
            // Each run then searches for its own rows, and fails if these do.
        }

        _rows.Clear();
        return false;

        bool Keep(object?[] row)
        {
            // Null equals nothing.
            if (Array.IndexOf(row, null, 0, _ties.Equal.Count) < 0 && isWanted(row)) _rows.Add(row[..(_ties.Equal.Count + _fields.Length)]);
            return ++Read <= mostRows;
        }
    }
}
