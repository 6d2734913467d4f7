using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Cells;

/// <summary>The order and equality of <see cref="SqlOrder"/>, for cells. Texts in UTF-8 have the order of their code points.</summary>
internal sealed class CellOrder : IEqualityComparer<Cell>
{
    public static readonly CellOrder Equality = new();

    /// <summary>Differs from process to process, so that nobody can store numbers that all have one hash.</summary>
    private static readonly ulong Seed = (ulong)HashCode.Combine(1) * 0x9E3779B97F4A7C15;

    public static int Compare(in Cell left, in Cell right)
    {
        if (left.IsNumeric && right.IsNumeric) return left.Number < right.Number ? -1 : left.Number > right.Number ? 1 : 0;
        if (left.IsText && right.IsText) return left.Text.SequenceCompareTo(right.Text);
        if (left.IsNull || right.IsNull) return (right.IsNull ? 1 : 0) - (left.IsNull ? 1 : 0);
        return CompareExact(left, right) ?? SqlOrder.Compare(left.Box(), right.Box());
    }

    /// <summary>Compares two integers or two small numerics without boxing them. Returns null for other values.</summary>
    public static int? CompareExact(in Cell left, in Cell right)
    {
        if (left.TryGetInteger(out var one) && right.TryGetInteger(out var other)) return one.CompareTo(other);
        return left.AsDecimal() is { } first && right.AsDecimal() is { } second ? first.CompareTo(second) : null;
    }

    public static int Compare(in Cell left, in Cell right, Direction direction)
    {
        var order = Compare(left, right);
        return (left.IsNull || right.IsNull ? direction.NullsLast : direction.Descending) ? -order : order;
    }

    public static int Hash(in Cell cell)
    {
        if (cell.IsNumeric) return Hash(cell.Number);
        if (!cell.IsText) return cell.IsNull ? 0 : HashOfBoxed(cell);
        var hash = default(HashCode);
        hash.AddBytes(cell.Text);
        return hash.ToHashCode();
    }

    /// <summary>A number with the order of the value, as far as 64 bits tell it: values with the same number must still be compared.</summary>
    public static ulong Beginning(in Cell cell, Direction direction)
    {
        if (cell.IsNull) return direction.NullsLast ? ulong.MaxValue : 0;
        var (rank, bits) = cell.Kind switch
        {
            CellKind.Truth => (1UL, 0UL),
            CellKind.Text => (3UL, BitsOf(cell.Text)),
            CellKind.Boxed when cell.TryGetInteger(out var integer) => (2UL, BitsOf(integer)),
            CellKind.Boxed when (cell.AsDecimal()?.ToDouble() ?? (cell.Box() as Postgres.PgNumeric)?.ToDouble()) is { } near => (4UL, BitsOf(near)),
            CellKind.Boxed => cell.Box() is string ? (3UL, BitsOf(cell.AsStored().Text))
                : SqlOrder.IsNumber(cell.Box()) ? (2UL, BitsOf(SqlValue.Number(cell.Box())!.Value)) : (4UL, 0UL),
            _ => (2UL, BitsOf(cell.Number)),
        };
        var beginning = (rank << 61) | (bits >> 3);
        return direction.Descending ? ~beginning : beginning;
    }

    bool IEqualityComparer<Cell>.Equals(Cell x, Cell y) => Compare(x, y) == 0;

    int IEqualityComparer<Cell>.GetHashCode(Cell obj) => Hash(obj);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Hash(double number)
    {
        var bits = (BitConverter.DoubleToUInt64Bits(number + 0d) ^ Seed) * 0xBF58476D1CE4E5B9;
        return (int)(((bits ^ (bits >> 32)) * 0x94D049BB133111EB) >> 32);
    }

    private static int HashOfBoxed(in Cell cell) => cell.Boxed switch
    {
        // Up to 1,024 neighbouring integers round to one double, and only one of them equals it.
        _ when cell.TryGetInteger(out var integer) => Hash(integer) + (int)(integer - (long)(double)integer),
        _ when cell.AsDecimal() is { } small => small.ValueHash(),
        Postgres.PgNumeric large => large.GetHashCode(),
        string => Hash(cell.AsStored()),
        var value => SqlOrder.IsNumber(value) ? Hash(SqlValue.Number(value)!.Value) : SqlOrder.Equality.GetHashCode(value),
    };

    private static ulong BitsOf(double number) => BitConverter.DoubleToUInt64Bits(number + 0d) is var bits && number < 0 ? ~bits : bits | (1UL << 63);

    private static ulong BitsOf(ReadOnlySpan<byte> text)
    {
        if (text.Length >= 8) return BinaryPrimitives.ReadUInt64BigEndian(text);
        var bits = 0UL;
        for (var at = 0; at < text.Length; at++) bits |= (ulong)text[at] << (56 - (8 * at));
        return bits;
    }
}
