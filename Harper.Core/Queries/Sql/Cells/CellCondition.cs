using Harper.Core.Sql.Functions;

namespace Harper.Core.Sql.Cells;

/// <summary>A formula whose value is true, false or null.</summary>
internal abstract class CellCondition : CellFormula
{
    public sealed override Cell Of(Cell[] row) => Cell.Of(Test(row));

    public abstract override bool? Test(Cell[] row);

    public sealed class Comparison(string sign, CellFormula left, CellFormula right, SqlRun run) : CellCondition
    {
        private const int ShortText = 1000;

        private readonly bool _ifLess = sign[0] == '<', _ifEqual = sign[^1] == '=', _ifGreater = sign.Contains('>');

        public override bool? Test(Cell[] row)
        {
            var (one, other) = (left.Of(row), right.Of(row));
            if (one.IsNumeric && other.IsNumeric) return one.Number < other.Number ? _ifLess : one.Number > other.Number ? _ifGreater : _ifEqual;
            if (one.IsText && other.IsText && one.Text.Length < ShortText)
                return one.Text.SequenceCompareTo(other.Text) switch { < 0 => _ifLess, > 0 => _ifGreater, _ => _ifEqual };
            return one.IsNull || other.IsNull ? null : OfRare(one, other);
        }

        private bool? OfRare(Cell one, Cell other)
        {
            if (one.Kind != CellKind.Truth) run.Host.CheckDeadline();
            return Operators.Comparison(sign)(one.Box(), other.Box());
        }
    }

    /// <param name="decisive">The truth of one part that settles the whole.</param>
    public sealed class Junction(CellFormula[] parts, bool decisive) : CellCondition
    {
        public override bool? Test(Cell[] row)
        {
            bool? whole = !decisive;
            foreach (var part in parts)
            {
                var truth = part.Test(row);
                if (truth == decisive) return decisive;
                if (truth is null) whole = null;
            }
            return whole;
        }
    }

    public sealed class Not(CellFormula inner) : CellCondition
    {
        public override bool? Test(Cell[] row) => !inner.Test(row);
    }

    public sealed class IsNull(CellFormula inner) : CellCondition
    {
        public override bool? Test(Cell[] row) => inner.Of(row).IsNull;
    }

    public sealed class Among(CellFormula sought, HashSet<Cell> constants, SqlRun run) : CellCondition
    {
        private readonly bool? _otherwise = constants.Contains(default) ? null : false;

        public override bool? Test(Cell[] row)
        {
            var value = sought.Of(row);
            if (value.Size() > 1000) run.Host.CheckDeadline();
            return value.IsNull ? null : constants.Contains(value) | _otherwise;
        }
    }

    /// <param name="general">Decides where the pattern cannot.</param>
    public sealed class Like(CellFormula text, PlainPattern pattern, CellFormula general) : CellCondition
    {
        public override bool? Test(Cell[] row)
        {
            var value = text.Of(row);
            return value.IsNull ? null : (value.IsText ? pattern.Fits(value.Text) : null) ?? general.Test(row);
        }
    }
}
