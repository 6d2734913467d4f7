using Harper.Core.Sql.Planning;

namespace Harper.Core.Sql.Cells;

/// <summary>Computes a value from a row of cells.</summary>
internal abstract class CellFormula
{
    public abstract Cell Of(Cell[] row);

    public virtual bool? Test(Cell[] row) => Of(row).Truth;

    public sealed class Slot(int slot) : CellFormula
    {
        public override Cell Of(Cell[] row) => row[slot];
    }

    public sealed class Constant(Cell value) : CellFormula
    {
        public override Cell Of(Cell[] row) => value;
    }

    /// <summary>Boxes the slots that a general formula reads.</summary>
    /// <param name="slots">Null: all.</param>
    public sealed class Boxing(Formula general, int[]? slots) : CellFormula
    {
        private object?[]? _boxed;

        public override Cell Of(Cell[] row)
        {
            _boxed ??= new object?[row.Length];
            for (var index = 0; index < (slots?.Length ?? row.Length); index++)
            {
                var slot = slots?[index] ?? index;
                _boxed[slot] = row[slot].Box();
            }
            return Cell.Unbox(general(_boxed));
        }
    }

    /// <summary>Arithmetic on two numbers. Other values go to the general function.</summary>
    public sealed class Arithmetic(char sign, CellFormula left, CellFormula right, Func<object?, object?, object?> general) : CellFormula
    {
        public override Cell Of(Cell[] row)
        {
            var (one, other) = (left.Of(row), right.Of(row));
            if (!one.IsNumber || !other.IsNumber) return one.IsNull || other.IsNull ? default : Cell.Unbox(general(one.Box(), other.Box()));
            var (a, b) = (one.Number, other.Number);
            return Cell.OfResult(sign switch { '+' => a + b, '-' => a - b, '*' => a * b, '/' => a / b, _ => a % b });
        }
    }

    /// <summary>Pairs of a condition and its value, and last the value for all other rows.</summary>
    public sealed class Choice(CellFormula[] parts) : CellFormula
    {
        public override Cell Of(Cell[] row)
        {
            for (var index = 0; index < parts.Length - 1; index += 2)
                if (parts[index].Test(row) == true) return parts[index + 1].Of(row);
            return parts[^1].Of(row);
        }
    }

    public sealed class FirstKnown(CellFormula[] parts) : CellFormula
    {
        public override Cell Of(Cell[] row)
        {
            var known = default(Cell);
            foreach (var part in parts)
                if (part.Of(row) is var value && known.IsNull) known = value;
            return known;
        }
    }
}
