using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>The values that one sub-select takes from the SELECT around it. Those of SELECTs further out are handed on from level to level.</summary>
/// <param name="visible">How many tables of the outer SELECT may be named.</param>
internal sealed class OuterValues(ColumnBinder binder, int visible)
{
    public ColumnBinder Binder => binder;

    /// <summary>How the outer SELECT computes each value.</summary>
    public List<Expression> Arguments { get; } = [];

    /// <summary>The values for the current run.</summary>
    public object?[] Values { get; set; } = [];

    /// <summary>Grows with each use, so that a binder can tell whether a part of a statement depends on the outer row.</summary>
    public int Uses { get; private set; }

    public static bool IsIn(Expression expression) => expression.Parts().Any(part => part is Call { Detail: OuterValue });

    public bool Names(string word) => binder.NamesColumn(word, null, visible);

    /// <summary>Null: no outer SELECT has that column.</summary>
    public Expression? Find(Column column) => binder.Find(column, null, visible) is { } found ? Pass(found) : null;

    /// <summary>Makes an expression of the outer SELECT a value of the inner one.</summary>
    public Expression Pass(Expression outer)
    {
        Uses++;
        var place = Arguments.FindIndex(outer.IsSameAs);
        if (place < 0) Arguments.Add(outer);
        var passed = new OuterValue(this, place < 0 ? Arguments.Count - 1 : place, binder.Describe(outer, ""));
        return passed.Column.Describing(new Call(outer.At, "(outer)", []) { Detail = passed });
    }

    /// <summary>Makes this sub-select depend on all values of one around it, or of itself.</summary>
    public List<Expression> DependOn(OuterValues owner) => (owner == this ? [.. Arguments] : binder.Scope.Outer!.DependOn(owner)).ConvertAll(Pass);
}
