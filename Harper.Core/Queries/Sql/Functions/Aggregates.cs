using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Functions;

/// <summary>The state of one aggregate in one group.</summary>
internal abstract class Aggregate
{
    /// <returns>The bytes by which the state has grown.</returns>
    public abstract long Add(object? value);

    /// <inheritdoc cref="Add(object?)"/>
    public virtual long Add(in Cell value) => Add(value.Box());

    public abstract object? Result();
}

/// <summary>An aggregate that several nodes can work on, each with its own rows.</summary>
internal abstract class MergingAggregate : Aggregate
{
    public abstract (object? Value, long Count) Partial { get; }

    /// <summary>Takes in the <see cref="Partial"/> of another.</summary>
    /// <returns>The bytes by which the state has grown.</returns>
    public abstract long Merge(object? value, long count);
}

/// <summary>The aggregate functions. All but ARRAY leave out nulls, and those of numbers leave out what is no number.</summary>
internal static class Aggregates
{
    public static bool Has(string name) => Find(name) is not null;

    /// <summary>MIN and MAX of several values are functions of one row.</summary>
    public static bool Is(Call call) => call.Detail is OrderedAggregate
        || Has(call.Name) && call is { Arguments.Length: 1 } or { Name: "GROUP_CONCAT", Arguments: [_, Literal { Value: string }] };

    public static bool DependsOnOrder(Call call) => call.Name is "FIRST" or "LAST" or "ARRAY" or "GROUP_CONCAT" or "MODE" or OrderedAggregate.Name;

    public static Func<Aggregate> Of(Call call, SqlRun run)
    {
        if (call.Detail is OrderedAggregate ordered) return () => ordered.Begin(run);
        var begin = Find(call.Name)!;
        return () => call.Distinct ? new EachOnce(begin(call, run)) : begin(call, run);
    }

    /// <summary>Null: the aggregate needs all its rows in one place.</summary>
    public static MergingAggregate? Merging(Call call) => call.Name switch
    {
        "COUNT" => new Count(),
        "SUM" or "AVG" or "MEAN" => new Total(isMean: call.Name != "SUM"),
        "MIN" or "MAX" => new Extreme(call.Name == "MIN" ? -1 : 1),
        Postgres.PgAggregates.ExactSum => new Postgres.PgAggregates.ExactTotal(),
        _ => null,
    };

    private static Func<Call, SqlRun, Aggregate>? Find(string name) => name switch
    {
        "COUNT" => (_, _) => new Count(),
        "SUM" => (_, _) => new Total(isMean: false),
        "DECIMAL_SUM" => (_, _) => new DecimalFunctions.Sum(),
        "AVG" or "MEAN" => (_, _) => new Total(isMean: true),
        Postgres.PgAggregates.ExactSum => (_, _) => new Postgres.PgAggregates.ExactTotal(),
        Postgres.PgAggregates.Squares => (_, _) => new Postgres.PgAggregates.SumOfSquares(),
        "PROD" => (_, _) => new Numbers(1d, NumberFunctions.Multiply, (product, count) => count == 0 ? null : product),
        "MIN" => (_, _) => new Extreme(-1),
        "MAX" => (_, _) => new Extreme(1),
        "FIRST" => (_, _) => new Chosen((first, _) => first),
        "LAST" => (_, _) => new Chosen((_, last) => last),
        "VAR" => (_, _) => new Spread((squares, count) => squares / (count - 1)),
        "VARP" => (_, _) => new Spread((squares, count) => squares / count),
        "STDEV" => (_, _) => new Spread((squares, count) => Math.Sqrt(squares / (count - 1))),
        "STDEVP" or "STD" or "STDDEV" => (_, _) => new Spread((squares, count) => Math.Sqrt(squares / count)),
        "ARRAY" => (_, _) => new Collected(values => values.ToArray()),
        "GROUP_CONCAT" => (call, run) => new Collected(values => values.TrueForAll(value => value is null) ? null
            : TextFunctions.Join(call.Arguments is [_, Literal { Value: string separator }] ? separator : ",", values, run)),
        "MEDIAN" => (_, _) => new Collected(values => SqlValue.Of(Median(NumbersOf(values)))),
        "MAD" => (_, _) => new Collected(values => Median(NumbersOf(values)) is { } middle ? SqlValue.Of(Median(NumbersOf(values).Select(number => Math.Abs(number - middle)))) : null),
        "MODE" => (_, _) => new Collected(Modes),
        _ => null,
    };

    private static IEnumerable<double> NumbersOf(List<object?> values) => values.Select(SqlValue.Number).OfType<double>();

    private static double? Median(IEnumerable<double> numbers) =>
        numbers.Order().ToArray() is { Length: > 0 } sorted ? (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2 : null;

    private static object?[]? Modes(List<object?> values) => values.OfType<object>().CountBy<object, object>(value => value, SqlOrder.Equality)
        .GroupBy(counted => counted.Value, counted => counted.Key).MaxBy(same => same.Key)?.ToArray();

    private sealed class Count : MergingAggregate
    {
        private double _count;

        public override (object? Value, long Count) Partial => (null, (long)_count);

        public override long Merge(object? value, long count)
        {
            _count += count;
            return 0;
        }

        public override long Add(object? value) => Add(Cell.Unbox(value));

        public override long Add(in Cell value)
        {
            if (!value.IsNull) _count++;
            return 0;
        }

        public override object? Result() => _count;
    }

    private sealed class Numbers(object? total, Func<object?, object?, object?> add, Func<object?, long, object?> end) : Aggregate
    {
        private long _count;

        public override long Add(object? value)
        {
            if (SqlValue.Numeric(value) is { } number) (total, _count) = (add(total, number), _count + 1);
            return 0;
        }

        public override object? Result() => end(total, _count);
    }

    private sealed class Chosen(Func<object?, object?, object?> choose) : Aggregate
    {
        private object? _chosen;

        public override long Add(object? value)
        {
            var before = _chosen;
            if (value is not null) _chosen = before is null ? value : choose(before, value);
            return ReferenceEquals(before, _chosen) ? 0 : SqlValue.Size(_chosen) - SqlValue.Size(before);
        }

        public override object? Result() => _chosen;
    }

    /// <summary>Welford's method, which keeps its precision for large numbers that lie close together.</summary>
    private sealed class Spread(Func<double, long, double> end) : Aggregate
    {
        private long _count;
        private double _mean;
        private double _squares;

        public override long Add(object? value)
        {
            if (SqlValue.Number(value) is not { } number) return 0;
            var distance = number - _mean;
            _mean += distance / ++_count;
            _squares += distance * (number - _mean);
            return 0;
        }

        public override object? Result() => _count == 0 ? null : SqlValue.Of(end(_squares, _count));
    }

    private sealed class Collected(Func<List<object?>, object?> end) : Aggregate
    {
        private readonly List<object?> _values = [];

        public override long Add(object? value)
        {
            _values.Add(value);
            return SqlValue.Size(value) + 16;
        }

        public override object? Result() => end(_values);
    }
}
