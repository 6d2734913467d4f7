using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>
/// Computes the columns that need a sub-select only for the rows of the page. Until then such a column carries the values that it is computed from.
/// </summary>
internal sealed class PageValues(BoundSelect select)
{
    private readonly ComputedSlots _computed = new(select.Binder, RowsAhead.Usual);
    private readonly List<(int Column, int[] Inputs, int Slot)> _columns = [];

    /// <summary>Null: there is nothing to do.</summary>
    public RowStep? Step
    {
        get
        {
            if (_computed.StepOf(new Formulas(select.Binder.Scope.Run)) is not { } step) return null;
            var answer = select.Binder.NewSlot();
            return rows => step(rows.Select(row => Unpacked(row, answer))).Select(row => Filled(row, answer));
        }
    }

    /// <summary>Whether no step before the page needs this column.</summary>
    public static bool MayWait(BoundSelect select, Expression value) => select is { Limit: not null, Distinct: false } && SubSelect.IsNeededFor(value)
        && !value.Parts().Any(part => part is Call call && (Aggregates.Is(call) || call.Detail is Windows.WindowCall))
        && !select.Order.Exists(term => term.Value.IsSameAs(value));

    /// <summary>What stands in a column until the page is known.</summary>
    public Expression Postpone(int column, Expression value)
    {
        Expression[] inputs = [.. value.Parts().Where(part => part is Field or Call { Detail: SlotValue }).DistinctBy(SlotOf)];
        _columns.Add((column, Array.ConvertAll(inputs, SlotOf), _computed.SlotOf(value)));
        return inputs is [var only] ? only : new Call(value.At, "[]", inputs);

        static int SlotOf(Expression input) => Cells.CellFormulas.SlotsOf(input).First();
    }

    private object?[] Unpacked(object?[] answer, int slot)
    {
        var row = new object?[select.Binder.Width];
        foreach (var (column, inputs, _) in _columns)
            for (var input = 0; input < inputs.Length; input++) row[inputs[input]] = inputs.Length == 1 ? answer[column] : ((object?[])answer[column]!)[input];
        row[slot] = answer;
        return row;
    }

    private object?[] Filled(object?[] row, int slot)
    {
        var answer = (object?[])row[slot]!;
        foreach (var (column, _, computed) in _columns) answer[column] = row[computed];
        return answer;
    }
}
