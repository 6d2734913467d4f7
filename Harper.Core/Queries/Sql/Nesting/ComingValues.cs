using Harper.Core.Operations;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>
/// Guesses which values the next rows of a SELECT will have, so that its sub-selects can read their tables once for many of them. A wrong guess only costs
/// time.
/// </summary>
internal sealed class ComingValues(ColumnBinder binder)
{
    /// <summary>The rows that wait before the step which is being computed.</summary>
    public IEnumerable<object?[]> Waiting { get; set; } = [];

    /// <summary>Has the rows for the next runs of this SELECT; null: each run reads its own.</summary>
    public OuterMatching? Matching { get; set; }

    /// <summary>Nothing is known of a value that is computed from several.</summary>
    /// <param name="most">At each level no more values are looked at.</param>
    public IEnumerable<object?> Of(Expression value, int most)
    {
        StatementState.CheckStack();
        if (value is Field field) return OfField(field, most).Take(most);
        if (value is Call { Detail: OuterValue(var owner, var place, _) }) return owner.Binder.Coming.Of(owner.Arguments[place], most);
        if (!Formulas.IsOfOneRow(value) || value.Parts().Any(NotesDifferences)) return [];
        if (value.Parts().Where(IsInput).ToList() is not [var input, ..] inputs || !inputs.TrueForAll(input.IsSameAs)) return [];
        var formula = new Formulas(binder.Scope.Run).Of(value.Replace(part => IsInput(part) ? new SlotValue(0).For(part) : null));
        return Of(input, most).Select(given => Tried(formula, given));
    }

    private static bool IsInput(Expression part) => part is Field or Call { Detail: OuterValue };

    /// <summary>A guess must not change <see cref="SqlRun.Subtracted"/>, nor depend on it.</summary>
    private static bool NotesDifferences(Expression part) => part is Call { Name: "-" or Functions.KindFunctions.Part };

    private IEnumerable<object?> OfField(Field field, int most)
    {
        foreach (var row in Waiting) yield return field.Slot < row.Length ? row[field.Slot] : null;
        var table = binder.Tables.ElementAtOrDefault(field.Table);
        var later = Matching?.Coming(field, most) ?? (table?.Definition.Find(field.Name) is { } column ? table.Rows?.Coming(column.Id, most) : null);
        foreach (var value in later ?? []) yield return value;
    }

    private object? Tried(Formula formula, object? given)
    {
        try
        {
            binder.Scope.Run.BeginRow();
            return formula([given]);
        }
        catch (OperationError error) when (error.Status is 400 or 413)
        {
            // That row may never ask.
            return null;
        }
    }
}
