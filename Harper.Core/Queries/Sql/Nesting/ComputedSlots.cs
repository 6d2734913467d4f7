using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>A step that checks conditions and then computes values into slots. Unlike other steps it can wait for sub-selects.</summary>
/// <param name="ahead">How many rows first wait before it (<see cref="RowsAhead"/>); 0: each must be the one that was read last.</param>
internal sealed class ComputedSlots(ColumnBinder binder, int ahead)
{
    private readonly List<Expression> _conditions = [], _fields = [];
    private readonly List<(Expression Value, int Slot)> _values = [];

    public bool IsEmpty => _conditions.Count == 0 && _values.Count == 0;

    /// <summary>The slots that it reads, or has handed out as they are.</summary>
    public IEnumerable<int> Inputs => Expressions.Concat(_fields).SelectMany(Cells.CellFormulas.SlotsOf);

    private IEnumerable<Expression> Expressions => _conditions.Concat(_values.Select(computed => computed.Value));

    public void Require(Expression condition) => _conditions.Add(condition);

    /// <summary>Takes over those parts of a condition that are volatile or need a sub-select for each row, and returns the others.</summary>
    public Expression? Take(Expression? condition)
    {
        if (condition is null || !IsNeededFor(condition)) return condition;
        var parts = Conditions.Split(condition).ToLookup(IsNeededFor);
        _conditions.AddRange(parts[true]);
        return Conditions.All(parts[false]);
    }

    /// <summary>The value itself, or its slot if it is volatile or needs a sub-select for each row.</summary>
    public Expression Lift(Expression value) => IsNeededFor(value) ? new SlotValue(SlotOf(value)).For(value) : value;

    public int SlotOf(Expression value)
    {
        if (value is Field field)
        {
            _fields.Add(field);
            return field.Slot;
        }

        binder.Scope.Run.Host.CheckDeadline();
        if (_values.Find(known => known.Value.IsSameAs(value)) is (not null, var slot) && !value.Parts().Any(Formulas.IsVolatile)) return slot;
        _values.Add((value, binder.NewSlot()));
        return _values[^1].Slot;
    }

    /// <summary>Null: there is nothing to do.</summary>
    public RowStep? StepOf(Formulas formulas)
    {
        if (IsEmpty) return null;
        var (conditions, values) = (formulas.Of(_conditions), formulas.Of(_values.Select(computed => computed.Value)));
        var waits = ahead > 0 && Expressions.Any(SubSelect.IsNeededFor);
        Call[] volatileCalls = binder.Scope.State.VolatileCalls == 0 ? [] : [.. Expressions.SelectMany(VolatileValues.CallsIn)];
        return rows => ComputeAsync(waits && !binder.Scope.Run.TakesLocks ? RowsAhead.Of(rows, ahead, binder) : rows, conditions, values, volatileCalls);
    }

    private bool IsNeededFor(Expression value) =>
        SubSelect.IsNeededFor(value) || (binder.Scope.State.VolatileCalls > 0 && JoinConditions.IsVolatile(value));

    private async IAsyncEnumerable<object?[]> ComputeAsync(IAsyncEnumerable<object?[]> rows, Formula[] conditions, Formula[] values, Call[] volatileCalls)
    {
        var state = binder.Scope.State;
        await foreach (var row in rows.ConfigureAwait(false))
        {
            var results = volatileCalls.Length == 0 ? null : new VolatileResults(state);
            foreach (var call in volatileCalls) (call.Detail as SubSelect)?.Forget();
            var holds = true;
            for (var index = 0; holds && index < conditions.Length; index++)
                holds = SqlValue.Truth(await state.EvaluateAsync(conditions[index], row, results).ConfigureAwait(false)) == true;
            if (!holds) continue;
            for (var index = 0; index < values.Length; index++)
                row[_values[index].Slot] = await state.EvaluateAsync(values[index], row, results).ConfigureAwait(false);
            yield return row;
        }
    }
}
