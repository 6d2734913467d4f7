using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>
/// The detail of a bound call whose value is no function of its arguments: a sub-select, a column of an outer row, or what a step has computed.
/// </summary>
internal interface ILateValue
{
    /// <summary>The value is known now, and stays the same until the SELECT that is being planned has ended.</summary>
    bool IsKnown { get; }

    SourceColumn Column { get; }

    Formula FormulaOf(Formula[] arguments);
}

/// <summary>A value that a step has put into a slot.</summary>
internal sealed record SlotValue(int Slot) : ILateValue
{
    public bool IsKnown => false;

    public SourceColumn Column => new("");

    public Call For(Expression value) => new(value.At, "(slot)", []) { Detail = this, Time = value.Time };

    public Formula FormulaOf(Formula[] arguments) => Formulas.Slot(Slot);
}

/// <summary>A value that a sub-select takes from the row for which it runs.</summary>
internal sealed record OuterValue(OuterValues Owner, int Place, SourceColumn Column) : ILateValue
{
    public bool IsKnown => Owner.Binder.Scope.State.KnowsValues;

    public Formula FormulaOf(Formula[] arguments) => _ => Owner.Values[Place];
}
