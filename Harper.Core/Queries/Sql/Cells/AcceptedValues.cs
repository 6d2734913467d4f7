using System.Runtime.CompilerServices;

namespace Harper.Core.Sql.Cells;

/// <summary>The numbers are those on the wire.</summary>
[Flags]
internal enum PlainKinds : byte { None = 0, Texts = 1, WholeNumbers = 2, Fractions = 4, Dates = 8, Truths = 16, BigIntegers = 32 }

/// <summary>The plain values for which a function of one value is true and cannot fail. Null is always among them.</summary>
internal sealed record AcceptedValues(PlainKinds Kinds)
{
    /// <param name="general">Judges all other values.</param>
    public CellCondition Of(int slot, CellFormula general) => new Condition(this, slot, general);

    public bool Has(in Cell value) => value.Kind switch
    {
        CellKind.Null => true,
        CellKind.Number => Has(value.Number),
        CellKind.Text => Has(PlainKinds.Texts),
        CellKind.Date => Has(PlainKinds.Dates),
        CellKind.Truth => Has(PlainKinds.Truths),
        _ => Has(PlainKinds.BigIntegers) && value.TryGetInteger(out _),
    };

    private bool Has(double number) => double.IsNaN(number) || Has((long)number == number ? PlainKinds.WholeNumbers : PlainKinds.Fractions);

    private bool Has(PlainKinds kinds) => (Kinds & kinds) == kinds;

    private sealed class Condition(AcceptedValues accepted, int slot, CellFormula general) : CellCondition
    {
        public override bool? Test(Cell[] row) => accepted.Has(row[slot]) ? true : general.Test(row);

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        public override Lane? Of(RowBlock block)
        {
            var lane = block[slot];
            if (lane is NumberLane { Kind: CellKind.Date } && accepted.Has(PlainKinds.Dates)) return block.Filled(1, CellKind.Truth);
            if (lane is not NumberLane { Kind: CellKind.Number } numbers) return block.Test(lane, row => accepted.Has(lane[row]) ? 1 : RowBlock.Undecided);
            foreach (var number in numbers.Values.AsSpan(0, block.Count))
                if (!accepted.Has(number)) return null;
            return block.Filled(1, CellKind.Truth);
        }
    }
}
