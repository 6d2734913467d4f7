using System.Numerics;
using Harper.Core.Json;
using Harper.Core.Sql.Cells;

namespace Harper.Core.Sql.Functions;

/// <summary>SUM, and AVG. The total is boxed only while it is a big integer.</summary>
internal sealed class Total(bool isMean) : MergingAggregate
{
    private Cell _total = Cell.Of(0d);
    private long _count;

    public override (object? Value, long Count) Partial => (_total.Box(), _count);

    public override long Merge(object? value, long count)
    {
        // A total that has overflowed is null, and stays so.
        (_total, _count) = (value is null ? default : Plus(value), _count + count);
        return 0;
    }

    public override long Add(object? value)
    {
        if (SqlValue.Numeric(value) is { } number) (_total, _count) = (Plus(number), _count + 1);
        return 0;
    }

    public override long Add(in Cell value)
    {
        if (!value.IsNumeric || !_total.IsNumber || (!isMean && WouldRound(_total.Number, value.Number))) return Add(value.Box());
        _total = Cell.OfResult(_total.Number + value.Number);
        _count++;
        return 0;
    }

    public override object? Result() => isMean ? SqlValue.Of(SqlValue.Number(_total.Box()) / _count) : _total.Box();

    /// <summary>Whether two whole numbers that a float64 holds have a sum that it may not hold.</summary>
    public static bool WouldRound(double total, double number) => Math.Abs(total + number) >= JsonNumber.FirstInexact
        && double.IsInteger(total) && double.IsInteger(number) && Math.Max(Math.Abs(total), Math.Abs(number)) <= JsonNumber.FirstInexact;

    public static object? Sum(object? total, object? number) =>
        NumberFunctions.Add(total is double one && number is double other && WouldRound(one, other) ? new BigInteger(one) : total, number);

    private Cell Plus(object number) => Cell.Unbox(isMean ? NumberFunctions.Add(_total.Box(), number) : Sum(_total.Box(), number));
}

/// <summary>MIN with the sign -1, and MAX with 1. Of equal values the first is kept.</summary>
internal sealed class Extreme(int sign) : MergingAggregate
{
    private Cell _chosen;

    public override (object? Value, long Count) Partial => (_chosen.Box(), 0);

    public override long Merge(object? value, long count) => Add(value);

    public override long Add(object? value) => Add(Cell.Unbox(value));

    public override long Add(in Cell value)
    {
        if (value.IsNull || (!_chosen.IsNull && Math.Sign(CellOrder.Compare(value, _chosen)) != sign)) return 0;
        var before = _chosen.Size();
        _chosen = value.Copy();
        return _chosen.Size() - before;
    }

    public override object? Result() => _chosen.Box();
}

/// <summary>An aggregate with DISTINCT.</summary>
internal sealed class EachOnce(Aggregate inner) : Aggregate
{
    private readonly HashSet<Cell> _seen = new(CellOrder.Equality);

    public override long Add(object? value) => Add(Cell.Unbox(value));

    public override long Add(in Cell value) =>
        (value.IsText && _seen.Contains(value)) || !_seen.Add(value.Copy()) ? 0 : value.Size() + 32 + inner.Add(value);

    public bool Has(in Cell value) => _seen.Contains(value);

    /// <summary>Adds a value that the caller knows to be new, without remembering it.</summary>
    public long AddNew(in Cell value) => inner.Add(value);

    public override object? Result() => inner.Result();
}
