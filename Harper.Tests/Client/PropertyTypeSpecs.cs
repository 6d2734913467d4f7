using System.Globalization;
using System.Linq.Expressions;
using System.Text.Json;
using System.Text.Json.Serialization;
using Harper.Client;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Client;

/// <summary>Whatever type a property has, a query gives what LINQ in memory gives. It runs on the node if the stored form has the order of C#.</summary>
[Collection(nameof(ClientNode))]
[Slow]
public sealed class PropertyTypeSpecs(ClientNode node)
{
    /// <summary>Odd, so that a sample has types with and without null.</summary>
    private const int Stride = 7;

    private readonly List<string> _faults = [];
    private Random _random = new(0);
    private int _types;

    [JsonConverter(typeof(JsonStringEnumConverter<Named>))]
    private enum Named { Small, Medium, Large }

    private enum Wide : long { Below = -5, None = 0, Far = 1L << 40 }

    private interface IRow<T>
    {
        string Id { get; init; }

        T Value { get; init; }
    }

    [Fact]
    [Sampled]
    public async Task Filters_orders_extremes_and_groups_should_be_those_of_a_list()
    {
        for (var seed = 0; LongRun.Continues(seed, 1, 50); seed++)
        {
            _random = new Random(seed);
            await BothAsync(true, () => _random.Next(2) == 0);
            await BothAsync(true, () => Pick('a', 'B', '9', '1', 'ä', ' ', '\''));
            await BothAsync(true, () => (sbyte)Whole(), bound => row => row.Value > bound, bound => row => row.Value <= bound);
            await BothAsync(true, () => (byte)Whole(), bound => row => row.Value > bound, bound => row => row.Value <= bound);
            await BothAsync(true, () => (short)Whole(), bound => row => row.Value >= bound, bound => row => row.Value != bound);
            await BothAsync(true, () => (ushort)Whole(), bound => row => row.Value < bound, bound => row => row.Value == bound);
            await BothAsync(true, () => (int)Whole(), bound => row => row.Value <= bound, bound => row => row.Value > bound);
            await BothAsync(true, () => (uint)Whole(), bound => row => row.Value > bound, bound => row => row.Value < bound);
            await BothAsync(true, Whole, bound => row => row.Value > bound, bound => row => row.Value >= bound);
            await BothAsync(true, () => (ulong)Whole(), bound => row => row.Value > bound, bound => row => row.Value < bound);
            await BothAsync(true, () => (Half)Fraction(), bound => row => row.Value > bound);
            await BothAsync(true, () => (float)Fraction(), bound => row => row.Value >= bound, bound => row => !(row.Value < bound));
            await BothAsync(true, () => Fraction() * Pick(1, 1e-9, 1e25), bound => row => row.Value <= bound, bound => row => row.Value >= bound);
            await BothAsync(true, () => Math.Round((decimal)Fraction(), 2), bound => row => row.Value > bound, bound => row => row.Value == bound);
            await BothAsync(true, () => new Guid(_random.GetItems<byte>([0, 9, 10, 127, 128, 255], 16)), bound => row => row.Value > bound);
            await BothAsync(true, Time, bound => row => row.Value < bound, bound => row => row.Value >= bound);
            await CompareAsync<Row<DateTime>, DateTime>(
                true, () => Pick(Time(), new DateTime(9999, 12, 31, 0, 0, 0, DateTimeKind.Utc)), bound => row => row.Value < bound);
            await BothAsync(true, () => new DateTimeOffset(Time()).ToOffset(TimeSpan.FromHours(_random.Next(-9, 9))), bound => row => row.Value > bound);
            await BothAsync(true, () => DateOnly.FromDateTime(Time()), bound => row => row.Value <= bound, bound => row => row.Value != bound);
            await BothAsync(true, () => TimeOnly.FromDateTime(Time()), bound => row => row.Value > bound);
            await BothAsync(true, () => (Size)_random.Next(3), bound => row => row.Value > bound, bound => row => row.Value == bound);
            await BothAsync(true, () => Pick(Enum.GetValues<Wide>()), bound => row => row.Value < bound, bound => row => row.Value >= bound);
            await CompareAsync<Row<string?>, string?>(true, () => Pick("a", "B", "", "10", "9", "ä", "a b", "2020-01-01", null));

            await BothAsync(false, () => TimeSpan.FromMinutes(Pick(-30, -20, -5, 0, 90, 1200, 1800, 15000)), bound => row => row.Value > bound);
            await BothAsync(false, () => (Named)_random.Next(3), bound => row => row.Value > bound, bound => row => row.Value < bound);
            await BothAsync(false, () => (Int128)Whole(), bound => row => row.Value > bound);
            await CompareAsync<Row<Version?>, Version?>(false, () => new Version(Pick(1, 9, 10), Pick(2, 11)), bound => row => row.Value > bound);
            await CompareAsync<Quoted<long>, long>(false, () => Pick(9L, 20, 60, 100, 1000, -3), bound => row => row.Value > bound);
            await CompareAsync<Quoted<int?>, int?>(false, () => Pick<int?>(9, 20, 100, -3, null), bound => row => row.Value == bound);
            await CompareAsync<Quoted<double>, double>(false, Fraction, bound => row => row.Value < bound);
            await CompareAsync<Dated, DateOnly>(false, () => DateOnly.FromDateTime(Time()), bound => row => row.Value < bound);
        }
        Assert.True(_faults.Count == 0, $"{_faults.Count} differences:\n{string.Join('\n', _faults.Take(100))}");
    }

    [Fact]
    public async Task A_subscription_should_refuse_a_comparison_that_the_node_would_make_by_letters()
    {
        var rows = await node.NewTableAsync<Row<TimeSpan>>(Way.InProcess);
        Assert.Contains("another order", Assert.Throws<NotSupportedException>(() => rows.Where(row => row.Value > TimeSpan.Zero).SubscribeAsync()).Message);
    }

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private long Whole() =>
        Pick(0, 1, 9, 10, 100, -1, -20, 200, 40_000, int.MaxValue, int.MinValue, (1L << 53) + 1, (1L << 53) + 2, long.MaxValue, long.MinValue);

    private double Fraction() => Pick(0, 0.1, -0.1, 9, 10, 2.5, -20.75, 100.3, 1000);

    private DateTime Time() => new DateTime(Pick(987, 1969, 2024), Pick(2, 11), Pick(3, 28), Pick(0, 9, 23), 5, 0, Pick(0, 50, 500), DateTimeKind.Utc);

    private async Task BothAsync<T>(
        bool isOnNode, Func<T> draw, Func<T, Func<Row<T>, bool>>? test = null, Func<T?, Func<Row<T?>, bool>>? ofNullable = null) where T : struct
    {
        await CompareAsync(isOnNode, draw, test);
        await CompareAsync(isOnNode, () => _random.Next(4) == 0 ? null : (T?)draw(), ofNullable);
    }

    private async Task CompareAsync<TRow, T>(bool isOnNode, Func<T> draw, Func<T, Func<TRow, bool>>? test = null) where TRow : class, IRow<T>, new()
    {
        if (_types++ % Stride >= SampledAttribute.Share(Stride)) return;
        if (await Record.ExceptionAsync(() => AskAsync(isOnNode, draw, test)) is { } failure) _faults.Add($"{typeof(TRow)}: {failure.Message}");
    }

    private async Task AskAsync<TRow, T>(bool isOnNode, Func<T> draw, Func<T, Func<TRow, bool>>? test) where TRow : class, IRow<T>, new()
    {
        List<string> notices = [];
        var rows = await node.Noting(notices).EnsureTableAsync<TRow>("t" + Guid.NewGuid().ToString("N"));
        await rows.InsertAsync(Enumerable.Range(10, 12).Select(number => new TRow { Id = $"{number}", Value = draw() }));
        var all = await rows.OrderBy(row => row.Id).ToListAsync();

        foreach (var filter in Filters<TRow, T>(draw))
        {
            await SameAsync(
                $"{filter}", all.Where(filter.Compile()).Select(row => row.Id), () => Ids(rows.Where(filter).OrderBy(row => row.Id)), mayRefuse: true);
            await SameAsync($"the count of {filter}", all.Count(filter.Compile()), async () => await rows.CountAsync(filter));
        }
        await SameAsync(
            "the search downwards", all.OrderByDescending(row => row.Value).ThenBy(row => row.Id).Take(7).Select(row => row.Id),
            () => Ids(rows.OrderByDescending(row => row.Value).ThenBy(row => row.Id).Take(7)));
        await SameAsync(
            "the order in SQL", all.OrderBy(row => row.Value).ThenBy(row => row.Id).Select(row => row.Id),
            () => Ids(rows.Where(row => row.Id.Length == 2).OrderBy(row => row.Value).ThenBy(row => row.Id)));

        // A delegate sees what the program reads for an attribute that a record lacks.
        await node.By(Way.InProcess).Table<Bare>(rows.Name).InsertAsync(new Bare("99"));
        all = await rows.OrderBy(row => row.Id).ToListAsync();
        var (values, found) = (all.ConvertAll(row => row.Value), rows.Select(row => row.Value));
        foreach (var bound in test is null ? [] : new[] { draw(), draw(), all[^1].Value })
            await SameAsync($"the delegate for {bound}", all.Count(test!(bound)), async () => await rows.CountAsync(test!(bound)));
        await SameAsync("the order", values.Order(), async () => await found.Order().ToListAsync());
        await SameAsync("the least", values.Min(), async () => await found.MinAsync());
        await SameAsync("the greatest", values.Max(), async () => await found.MaxAsync());
        await SameAsync("the distinct ones", values.Distinct(), async () => await found.Distinct().ToListAsync());
        await SameAsync(
            "the groups", all.GroupBy(row => row.Value).OrderByDescending(same => same.Key).Select(same => new { same.Key, Count = same.Count() }),
            async () => await rows.GroupBy(row => row.Value).OrderByDescending(same => same.Key)
                .Select(same => new { same.Key, Count = same.Count() }).ToListAsync());
        await SameAsync(
            "the extremes of groups",
            all.GroupBy(row => row.Id.Substring(0, 1)).Select(same => new[] { same.Min(row => row.Value), same.Max(row => row.Value) }),
            async () => await rows.GroupBy(row => row.Id.Substring(0, 1))
                .Select(same => new[] { same.Min(row => row.Value), same.Max(row => row.Value) }).ToListAsync());

        static async Task<object?> Ids(IQuery<TRow> query) => (await query.ToListAsync()).Select(row => row.Id);

        async Task SameAsync(string story, object? onList, Func<Task<object?>> onNode, bool mayRefuse = false)
        {
            notices.Clear();
            var (expected, answer) = (JsonSerializer.Serialize(onList), "");
            var failure = await Record.ExceptionAsync(async () => answer = JsonSerializer.Serialize(await onNode()));
            if (failure is NotSupportedException && mayRefuse && !isOnNode) return;
            if (answer != expected || (isOnNode && notices.Count > 0))
                _faults.Add($"{typeof(TRow).Name} of {Nullable.GetUnderlyingType(typeof(T))?.Name + typeof(T).Name}, {story}: {answer} for {expected}. "
                    + (failure?.Message ?? notices.FirstOrDefault()));
        }
    }

    /// <summary>Comparisons with a value as the compiler builds them, each as a search and as SQL.</summary>
    private IEnumerable<Expression<Func<TRow, bool>>> Filters<TRow, T>(Func<T> draw)
    {
        var (row, plain) = (Expression.Parameter(typeof(TRow), "row"), Nullable.GetUnderlyingType(typeof(T)) ?? typeof(T));
        var number = plain.IsEnum ? Enum.GetUnderlyingType(plain) : plain == typeof(char) ? typeof(int) : null;
        var compared = number is null ? typeof(T) : plain == typeof(T) ? number : typeof(Nullable<>).MakeGenericType(number);
        ExpressionType[] kinds = plain == typeof(bool) || plain == typeof(string) ? [ExpressionType.Equal, ExpressionType.NotEqual]
            : [Pick(ExpressionType.Equal, ExpressionType.NotEqual), Pick(ExpressionType.LessThan, ExpressionType.LessThanOrEqual), ExpressionType.GreaterThan];
        var needsSql = Expression.Equal(Expression.Property(Expression.Property(row, "Id"), "Length"), Expression.Constant(2));
        foreach (var kind in kinds)
        {
            var test = Expression.MakeBinary(kind, Side(Expression.Property(row, "Value")), Side(Expression.Constant(draw(), typeof(T))));
            yield return Expression.Lambda<Func<TRow, bool>>(test, row);
            yield return Expression.Lambda<Func<TRow, bool>>(Expression.AndAlso(Expression.Not(test), needsSql), row);
        }

        Expression Side(Expression side) => number is null ? side : Expression.Convert(side, compared);
    }

    private sealed record Bare(string Id);

    private sealed class Row<T> : IRow<T>
    {
        public string Id { get; init; } = "";

        public T Value { get; init; } = default!;
    }

    private sealed class Quoted<T> : IRow<T>
    {
        public string Id { get; init; } = "";

        [JsonNumberHandling(JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString)]
        public T Value { get; init; } = default!;
    }

    private sealed class Dated : IRow<DateOnly>
    {
        public string Id { get; init; } = "";

        [JsonConverter(typeof(DayFirst))]
        public DateOnly Value { get; init; }
    }

    private sealed class DayFirst : JsonConverter<DateOnly>
    {
        private const string Form = "dd.MM.yyyy";

        public override DateOnly Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.GetString() is { } text ? DateOnly.ParseExact(text, Form, CultureInfo.InvariantCulture) : default;

        public override void Write(Utf8JsonWriter writer, DateOnly value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString(Form, CultureInfo.InvariantCulture));
    }
}
