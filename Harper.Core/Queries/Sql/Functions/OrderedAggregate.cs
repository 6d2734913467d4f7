using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Functions;

/// <summary>
/// The detail of an aggregate that has its own order, or a FILTER that a null cannot stand for. Its argument gives a list of the value and the values to sort
/// by, or null for a row that is left out.
/// </summary>
/// <param name="Function">The aggregate that gets the values in their order.</param>
internal sealed record OrderedAggregate(Call Function, Direction[] Order)
{
    public const string Name = "(ordered)";

    public Aggregate Begin(SqlRun run) => new Collecting(this, run);

    private int Compare(object?[] one, object?[] other)
    {
        for (var index = 0; index < Order.Length; index++)
            if (SqlOrder.Compare(one[index + 1], other[index + 1], Order[index]) is var order and not 0) return order;
        return 0;
    }

    private object? Of(IEnumerable<object?> values, SqlRun run)
    {
        switch (Function)
        {
            case { Name: "PERCENTILE_DISC", Arguments: [_, Literal { Value: double share }] }:
                var known = values.OfType<object>().ToList();
                return known.ElementAtOrDefault(Math.Max(0, (int)Math.Ceiling(share * known.Count) - 1));
            case { Name: "PERCENTILE_CONT", Arguments: [_, Literal { Value: double share }] }:
                var numbers = values.Select(SqlValue.Number).OfType<double>().ToList();
                var place = share * (numbers.Count - 1);
                return numbers.Count == 0 ? null : SqlValue.Of(double.Lerp(numbers[(int)place], numbers[(int)Math.Ceiling(place)], place % 1));
            default:
                var state = Aggregates.Of(Function, run)();
                foreach (var value in values) state.Add(value);
                return state.Result();
        }
    }

    private sealed class Collecting(OrderedAggregate plan, SqlRun run) : Aggregate
    {
        private readonly List<object?[]> _rows = [];

        public override long Add(object? value)
        {
            if (value is not object?[] row) return 0;
            _rows.Add(row);
            return SqlValue.Size(row) + 32;
        }

        public override object? Result() => plan.Of(_rows.Order(Comparer<object?[]>.Create(plan.Compare)).Select(row => row[0]), run);
    }
}
