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

        public override Lane? Of(RowBlock block)
        {
            if (left.Of(block) is not { } one || right.Of(block) is not { } other) return null;
            if (one is NumberLane first && other is NumberLane second && first.IsNumeric == second.IsNumeric)
                return block.Compare(first, second, _ifLess, _ifEqual, _ifGreater);
            return block.Test(right is Constant or Steady ? one : null, row => OfAlike(one[row], other[row]));
        }

        private double OfAlike(in Cell one, in Cell other)
        {
            if (one.IsNull || other.IsNull) return double.NaN;
            if (one.Kind == other.Kind && one.Kind != CellKind.Boxed && one.Text.Length < ShortText)
                return NumberLane.Of(Holds(CellOrder.Compare(one, other)));
            return CellOrder.CompareExact(one, other) is { } order ? NumberLane.Of(Holds(order)) : RowBlock.Undecided;
        }

        private bool Holds(int order) => order switch { < 0 => _ifLess, > 0 => _ifGreater, _ => _ifEqual };

        private bool? OfRare(Cell one, Cell other)
        {
            if (CellOrder.CompareExact(one, other) is { } order) return Holds(order);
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

        public override Lane? Of(RowBlock block)
        {
            var whole = parts.FirstOrDefault()?.Test(block);
            for (var index = 1; index < parts.Length && whole is not null; index++)
                whole = parts[index].Test(block) is { } next ? block.Join(whole, next, decisive) : null;
            return whole;
        }

        /// <summary>The conditions that must all hold for a formula to hold.</summary>
        public static IEnumerable<CellFormula> Split(CellFormula whole) => (whole as Junction)?.Required?.SelectMany(Split) ?? [whole];

        private CellFormula[]? Required => decisive ? null : parts;
    }

    public sealed class Not(CellFormula inner) : CellCondition
    {
        public override bool? Test(Cell[] row) => !inner.Test(row);

        public override Lane? Of(RowBlock block) =>
            inner.Test(block) is { } truths ? block.Compare(truths, block.Filled(0, CellKind.Truth), ifLess: false, ifEqual: true, ifGreater: false) : null;
    }

    public sealed class IsNull(CellFormula inner) : CellCondition
    {
        public override bool? Test(Cell[] row) => inner.Of(row).IsNull;

        public override Lane? Of(RowBlock block) => inner.Of(block) switch
        {
            null => null,
            NumberLane numbers => block.Nulls(numbers),
            var lane => block.Test(lane, row => lane[row].IsNull ? 1 : 0),
        };
    }

    /// <param name="values">Null: they are not in memory, and the general formula finds them.</param>
    public sealed class Among(CellFormula sought, Func<CellSet?> values, CellFormula? general, SqlRun run) : CellCondition
    {
        public override bool? Test(Cell[] row) => values() is { } set ? set.Has(sought.Of(row), run) : general!.Test(row);

        public override Lane? Of(RowBlock block) => values() is { } set && sought.Of(block) is { } lane ? set.Has(lane, block) : null;
    }

    /// <param name="general">Decides where the pattern cannot.</param>
    public sealed class Like(CellFormula text, PlainPattern pattern, CellFormula general) : CellCondition
    {
        public override bool? Test(Cell[] row)
        {
            var value = text.Of(row);
            return value.IsNull ? null : (value.IsText ? pattern.Fits(value.Text) : null) ?? general.Test(row);
        }

        public override Lane? Of(RowBlock block) => text.Of(block) is not { } lane ? null : block.Test(lane, row => lane[row] is var value && value.IsNull
            ? double.NaN : value.IsText && pattern.Fits(value.Text) is { } fits ? NumberLane.Of(fits) : RowBlock.Undecided);
    }
}
