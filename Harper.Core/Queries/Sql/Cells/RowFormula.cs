using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Cells;

/// <summary>An expression of a plan. Its general formula has checked it, and says what it means. Its formula over cells gives the same without boxes.</summary>
internal sealed class RowFormula(Expression source, Formula general, Formulas formulas)
{
    /// <summary>Each operator takes a lane, so a block would need too much memory for more.</summary>
    public const int MostOperators = 128;

    private CellFormula? _cells;
    private int? _operators;

    public Expression Source => source;

    public Formula General => general;

    public CellFormula Cells => _cells ??= new CellFormulas(formulas).Of(formulas.WithSlots(source), general);

    public int[] Slots => field ??= [.. CellFormulas.SlotsOf(source).Distinct()];

    public int Operators => _operators ??= source.Parts().OfType<Call>().Sum(call => call.Name == "IN" ? 1 : Math.Max(1, call.Arguments.Length - 1));

    /// <inheritdoc cref="CellFormula.Of(RowBlock)"/>
    public Lane? Of(RowBlock block) => (block.Run is null ? _cells : Cells) is { } cells && Operators <= MostOperators ? cells.Of(block) : null;

    public static RowFormula Of(Expression source, Formulas formulas) => new(source, formulas.Of(source), formulas);

    public static RowFormula[] Of(IEnumerable<Expression> sources, Formulas formulas) => [.. sources.Select(source => Of(source, formulas))];

    /// <summary>Null: there is no condition.</summary>
    public static RowFormula? All(List<Expression> conditions, Formulas formulas) =>
        conditions.Count == 0 ? null : Of(conditions is [var only] ? only : new Call(conditions[0].At, "AND", [.. conditions]), formulas);

    public static CellFormula[] CellsOf(RowFormula[] formulas) => Array.ConvertAll(formulas, formula => formula.Cells);
}
