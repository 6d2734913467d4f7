using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Harper.Client;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Client;

/// <summary>Where SQL and C# differ, a query has the result of C#: its value, its exception, and its calls of the program's code.</summary>
[Collection(nameof(ClientNode))]
[Slow]
public sealed class SameResultSpecs(ClientNode node) : IAsyncLifetime
{
    private static readonly DateTime Noon = new(2024, 5, 1, 12, 0, 0, DateTimeKind.Utc);

    private readonly List<string> _notices = [], _faults = [], _calls = [];
    private IQuery<Row> _rows = null!;
    private List<Row> _all = null!;

    private interface IDiary
    {
        int Note(int number);
    }

    private int Drawn => Note(_calls.Count);

    public async ValueTask InitializeAsync()
    {
        var table = await node.Noting(_notices).EnsureTableAsync<Row>("t" + Guid.NewGuid().ToString("N"));
        await table.InsertAsync(
        [
            new Row("a", 3, (1L << 32) + 5, 0.1f, 0.1 + 0.2, Noon, new Stay(Noon.AddTicks(7))),
            new Row("b", int.MaxValue, long.MaxValue, 0.7f, 1e308, Noon.AddMilliseconds(1), new Stay(Noon.AddTicks(3))),
            new Row("c", 0, (1L << 53) + 1, 16_777_216f, 0, Noon.AddMilliseconds(-1), new Stay(Noon)),
            new Row("d", -3, -7, -2.3f, -4, Noon, new Stay(Noon.AddTicks(5))),
            new Row("e", 3, 5, 0, 2.5, Noon.AddYears(-60), new Stay(Noon.AddTicks(10_001))),
        ]);
        _all = await (_rows = table.OrderBy(row => row.Id)).ToListAsync();
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Numbers_should_wrap_round_and_fail_as_they_do_in_the_program()
    {
        await FindAsync(
            isOnNode: true, row => row.Count + 1 < 0, row => row.Count * row.Count == 1, row => -2 - row.Count - 3 > 5, row => row.Count * 2 == -2,
            row => row.Big + 1 < 0, row => (int)row.Big == 5, row => (uint)row.Count > 5, row => (ulong)row.Big > 6, row => row.Big * 4 == -4,
            row => row.Big == 9007199254740992d, row => row.Count == 2147483648f, row => row.Share > 0.1, row => row.Share == 0.1, row => row.Share >= 0.7,
            row => row.Share * 10 == 7, row => row.Share + 1 == row.Share, row => row.Share + 0.2f == 0.3f, row => row.Share / 3 * 3 == row.Share,
            row => row.Count != 0 && 7 / row.Count == 2, row => checked(row.Count - 1) == 2, row => row.Size < 9 && (float)row.Size == 0.3f,
            row => Math.Abs(row.Share) == 2.3f, row => (row.Count > 0 ? row.Share : 0.7f) == 0.7f, row => row.Share != 0.7);
        await FindAsync(
            isOnNode: false, row => checked(row.Count + 1) > 0, row => checked((int)row.Big) > 0, row => 7 / row.Count > 0, row => 7 % row.Count > 0,
            row => 7m / row.Count > 0, row => 1 / row.Size > 5, row => row.Size * 10 > 5, row => (int)row.Size == int.MaxValue, row => row.Big * row.Big == 1,
            row => row.Size < 9 && (decimal)row.Size == 0.3m, row => Math.Abs(row.Count + 1) > 0, row => Math.Pow(row.Size, 2) > 20);
        await OnNodeAsync(rows => rows.CountAsync(row => row.Count + 1 < 0), all => all.Count(row => row.Count + 1 < 0));
        await OnNodeAsync(rows => rows.CountAsync(row => row.Share > 0.1), all => all.Count(row => row.Share > 0.1));
        await OnNodeAsync(rows => rows.SumAsync(row => (double)row.Share), all => all.Sum(row => (double)row.Share));
        await SameAsync(rows => rows.SumAsync(row => row.Count), all => all.Sum(row => row.Count));
        await OnNodeAsync(rows => rows.CountBy(row => (int)row.Big).ToListAsync(), all => all.CountBy(row => (int)row.Big));
        await SameAsync(rows => rows.CountAsync(row => 7 / row.Count > 0), all => all.Count(row => 7 / row.Count > 0));
        await SameAsync(rows => rows.OrderBy(row => 1 / row.Size).FirstAsync(), all => all.MinBy(row => 1 / row.Size));
        AssertNoFaults();
    }

    [Fact]
    public async Task A_quotient_that_only_the_last_of_many_records_makes_infinite_should_not_break_the_answer_off()
    {
        var table = await node.Remote.EnsureTableAsync<Row>("t" + Guid.NewGuid().ToString("N"));
        await table.InsertAsync(Enumerable.Range(1000, 2000).Select(number => _all[0] with { Id = $"{number}", Size = 2999 - number }));
        Assert.Equal(2000, (await table.Where(row => 1 / row.Size > 0).ToListAsync()).Count);
    }

    [Fact]
    public async Task Times_should_be_compared_to_the_tick()
    {
        foreach (var bound in (DateTime[])[Noon, Noon.AddTicks(5), Noon.AddTicks(1), Noon.AddYears(-60).AddTicks(9999)])
        {
            DateTime[] listed = [bound];
            await FindAsync(
                isOnNode: true, row => row.At < bound, row => row.At <= bound, row => row.At > bound, row => bound <= row.At, row => row.At == bound,
                row => !(row.At >= bound), row => row.At != bound, row => listed.Contains(row.At), row => row.Stay.From < bound, row => row.Stay.From == bound,
                row => listed.Contains(row.Stay.From), row => row.Stay.From > row.At, row => row.At == row.Stay.From);
        }
        await OnNodeAsync(rows => rows.OrderBy(row => row.Stay.From).ToListAsync(), all => all.OrderBy(row => row.Stay.From));
        await OnNodeAsync(rows => rows.Select(row => row.Stay.From).Distinct().ToListAsync(), all => all.Select(row => row.Stay.From).Distinct());
        await OnNodeAsync(rows => rows.MaxAsync(row => row.Stay.From), all => all.Max(row => row.Stay.From));
        AssertNoFaults();
    }

    [Fact]
    public async Task Code_with_effects_should_be_called_once_for_each_element()
    {
        var (diary, noted) = ((IDiary)new Diary(_calls), (Func<int, int>)Note);
        Func<Row, int>[] selectors =
        [
            row => Note(row.Count), row => diary.Note(row.Count), row => noted(row.Count), _ => Drawn, row => new Diary(_calls, row.Id).Size,
            row => Note(row.Count) > 0 || true ? 1 : 0, row => row.Count > 0 & Note(1) > 0 ? 1 : 0, row => Note(row.Count) > 0 ? 5 : 5,
        ];
        foreach (var selector in selectors)
        {
            var each = _all.ToAsyncEnumerable().Select(selector);
            await SameAsync(rows => rows.Select(selector).ToListAsync(), all => all.Select(selector));
            await SameAsync(rows => rows.Select(selector).Skip(2).ToListAsync(), _ => each.Skip(2).ToBlockingEnumerable());
            await SameAsync(rows => rows.Select(selector).CountAsync(), all => all.Select(selector).ToList().Count);
            await SameAsync(rows => rows.Select(selector).Select(one => one - one).ToListAsync(), all => all.Select(selector).Select(one => one - one));
            await SameAsync(rows => rows.Select(selector).Distinct().ToListAsync(), all => all.Select(selector).Distinct());
            await SameAsync(rows => rows.GroupBy(row => row.Count, selector).CountAsync(), all => all.GroupBy(row => row.Count, selector).Count());
        }
        await SameAsync(rows => rows.CountAsync(row => Note(1) > 0 || true), all => all.Count(row => Note(1) > 0 || true));
        await SameAsync(rows => rows.CountAsync(row => diary.Note(1) > 0), all => all.Count(row => diary.Note(1) > 0));
        await OnNodeAsync(rows => rows.Select(row => Note(row.Count)).Take(2).ToListAsync(), all => all.Select(row => Note(row.Count)).Take(2));
        await OnNodeAsync(rows => rows.Select(row => Mapped(row)).Skip(2).ToListAsync(), all => all.Select(Mapped).Skip(2));
        await OnNodeAsync(rows => rows.CountAsync(row => Over(1).Contains(row.Count)), _ => 2);
        AssertNoFaults();
    }

    [Fact]
    public async Task Objects_should_hold_and_equal_what_their_own_code_says()
    {
        await SameAsync(rows => rows.Select(row => new Card { Least = row.Count }).CountAsync(card => card.Least == 0), _ => 2);
        await SameAsync(rows => rows.Select(row => new Card { Plain = row.Count, Resets = 1 }).CountAsync(card => card.Plain == 1), _ => 5);
        await SameAsync(rows => rows.Select(row => new Unsigned(row.Count)).CountAsync(one => one.Count == 3), _ => 3);
        await SameAsync(rows => rows.Select(row => new Unsigned(row.Count)).Distinct().CountAsync(), _ => 3);
        await SameAsync(rows => rows.GroupBy(row => new Unequal(row.Count)).CountAsync(), _ => 5);
        await SameAsync(rows => rows.Select(row => new Partly(row.Id, row.Count)).Distinct().CountAsync(), _ => 4);
        await SameAsync(rows => rows.Select(row => new { row.Count, List = new List<int>() }).Distinct().CountAsync(), _ => 5);
        await OnNodeAsync(rows => rows.Select(row => new Card { Plain = row.Count }).CountAsync(card => card.Plain == 3), _ => 2);
        await OnNodeAsync(rows => rows.Select(row => new Unequal(row.Count)).CountAsync(one => one.Count == 3), _ => 2);
        await OnNodeAsync(rows => rows.GroupBy(row => new LongStay(row.At, row.Count)).CountAsync(same => same.Key.From == Noon), _ => 2);
        var unsigned = new HashSet<int>([3], EqualityComparer<int>.Create((one, other) => Math.Abs(one) == Math.Abs(other), _ => 0));
        var sorted = new SortedSet<string>(["A"], StringComparer.OrdinalIgnoreCase);
        IEnumerable<string> keys = new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase) { ["B"] = 1 }.Keys;
        var (plain, ordered) = (new HashSet<int> { 3 }, new SortedSet<int> { 0 });
        await FindAsync(isOnNode: false, row => unsigned.Contains(row.Count));
        await FindAsync(
            isOnNode: true, row => sorted.Contains(row.Id), row => keys.Contains(row.Id), row => plain.Contains(row.Count), row => ordered.Contains(row.Count));
        AssertNoFaults();
    }

    private static Card Mapped(Row row)
    {
        var lines = new List<string>();
        foreach (var letter in row.Id.Reverse()) lines.Add($"{letter}: {row.Size:0.0}");
        return new Card { Plain = lines.Count(line => line.Length > row.Count), Least = string.Join(",", row.Id, row.Id, "x").Length };
    }

    private static List<int> Over(int least) => new List<int> { 0, 3 }.FindAll(number => number > least);

    private int Note(int number)
    {
        _calls.Add($"{number}");
        return number;
    }

    private void AssertNoFaults() => Assert.True(_faults.Count == 0, $"{_faults.Count} differences:\n{string.Join('\n', _faults)}");

    /// <summary>Asks for the records, which may be a search, and for their count, which is SQL.</summary>
    private async Task FindAsync(bool isOnNode, params Expression<Func<Row, bool>>[] tests)
    {
        foreach (var test in tests)
        {
            var found = _all.Where(test.Compile()).Select(row => row.Id);
            await SameAsync(rows => rows.Where(test).Select(row => row.Id).ToListAsync(), _ => found, isOnNode, $"{test}");
            await SameAsync(rows => rows.Where(test).CountAsync(), _ => found.Count(), isOnNode, $"the count of {test}");
        }
    }

    private Task OnNodeAsync<T>(
        Func<IQuery<Row>, ValueTask<T>> query, Func<List<Row>, object?> onList, [CallerArgumentExpression(nameof(query))] string story = "") =>
        SameAsync(query, onList, isOnNode: true, story);

    private async Task SameAsync<T>(
        Func<IQuery<Row>, ValueTask<T>> query, Func<List<Row>, object?> onList, bool isOnNode = false,
        [CallerArgumentExpression(nameof(query))] string story = "")
    {
        _notices.Clear();
        var (expected, found) = (await ShownAsync(() => Task.FromResult(onList(_all))), await ShownAsync(async () => await query(_rows)));
        if (found != expected || (isOnNode && _notices.Count > 0)) _faults.Add($"{story}: {found} for {expected}. {_notices.FirstOrDefault()}");

        async Task<string> ShownAsync(Func<Task<object?>> run)
        {
            _calls.Clear();
            var result = "";
            var failure = await Record.ExceptionAsync(async () => result = JsonSerializer.Serialize(await run()));
            return $"{result}{(failure is ArithmeticException ? failure.GetType().Name : failure?.Message)} after ({string.Join(' ', _calls)})";
        }
    }

    private sealed record Row(string Id, int Count, long Big, float Share, double Size, DateTime At, Stay Stay);

    private record Stay(DateTime From);

    private sealed record LongStay(DateTime From, int Days) : Stay(From);

    private sealed record Unsigned(int Count)
    {
        public int Count { get; } = Math.Abs(Count);
    }

    private sealed record Partly(string Id, int Count)
    {
        public bool Equals(Partly? other) => Count == other?.Count;

        public override int GetHashCode() => Count;
    }

    private sealed class Unequal(int Count)
    {
        public int Count { get; } = Count;
    }

    private sealed class Card
    {
        public int Plain { get; set; }

        public int Least { get; set => field = Math.Max(0, value); }

        public int Resets { get; set => field = Plain = value; }
    }

    private sealed class Diary(List<string> lines) : IDiary
    {
        public Diary(List<string> lines, string first) : this(lines) => lines.Add(first);

        public int Size => lines.Count;

        public int Note(int number)
        {
            lines.Add($"{number}");
            return number;
        }
    }
}
