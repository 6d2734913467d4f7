using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;

namespace Harper.Core.Sql.Postgres;

/// <summary>The aggregates that PostgreSQL's types need beyond those of the engine.</summary>
internal static class PgAggregates
{
    public const string ExactSum = "(exact sum)", Squares = "(squares)";

    /// <summary>Adds whole numbers or numerics to a numeric, or intervals to one.</summary>
    internal sealed class ExactTotal : Aggregate
    {
        private Int128? _whole;
        private PgValue? _other;

        public override long Add(in Cell value)
        {
            if (!value.IsNumber || (long)value.Number != value.Number) return Add(value.Box());
            _whole = (_whole ?? 0) + (long)value.Number;
            return 0;
        }

        public override long Add(object? value)
        {
            if (value is PgNumeric number) _other = (_other as PgNumeric)?.Plus(number) ?? number;
            else if (value is PgInterval span) _other = (_other as PgInterval)?.Plus(span) ?? span;
            else if (value is not null) _whole = (_whole ?? 0) + PgValue.Long(value);
            return 0;
        }

        public override object? Result() => _whole is { } whole ? PgNumeric.Of(whole) : _other;
    }

    /// <summary>
    /// The sum of the products of the distances of pairs from their means. It follows Youngs and Cramer, as PostgreSQL does, so the last digits agree.
    /// </summary>
    internal sealed class SumOfSquares : Aggregate
    {
        private double _count, _ones, _others, _products;

        public override long Add(object? value)
        {
            if (value is not object?[] { Length: >= 2 } pair || Array.IndexOf(pair, null) >= 0) return 0;
            var (one, other) = (PgValue.Float(pair[0]!), PgValue.Float(pair[1]!));
            (_count, _ones, _others) = (_count + 1, _ones + one, _others + other);
            if (_count > 1) _products += ((one * _count) - _ones) * ((other * _count) - _others) / (_count * (_count - 1));
            return 0;
        }

        public override object? Result() => _count == 0 ? null : PgValue.Narrowed(_products, PgType.Float8);
    }
}
