using System.Runtime.CompilerServices;

namespace Harper.Core.Sql.Cells;

/// <summary>The plain values for which a function of one value is true and cannot fail. Null is always among them.</summary>
internal sealed record AcceptedValues(bool Texts, bool WholeNumbers, bool Fractions)
{
    /// <param name="general">Judges all other values.</param>
    public CellCondition Of(int slot, CellFormula general) => new Condition(this, slot, general);

    private bool Has(in Cell value) => value.IsNull || (value.IsText ? Texts : value.IsNumber && Has(value.Number));

    private bool Has(double number) => double.IsNaN(number) || ((long)number == number ? WholeNumbers : Fractions);

    private sealed class Condition(AcceptedValues accepted, int slot, CellFormula general) : CellCondition
    {
        public override bool? Test(Cell[] row) => accepted.Has(row[slot]) ? true : general.Test(row);

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        public override Lane? Of(RowBlock block)
        {
            var lane = block[slot];
            if (lane is not NumberLane { Kind: CellKind.Number } numbers) return block.Test(lane, row => accepted.Has(lane[row]) ? 1 : RowBlock.Undecided);
            foreach (var number in numbers.Values.AsSpan(0, block.Count))
                if (!accepted.Has(number)) return null;
            return block.Filled(1, CellKind.Truth);
        }
    }
}
