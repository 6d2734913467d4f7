using Xunit;
using static Harper.Tests.Histories.Register;

namespace Harper.Tests.Histories;

/// <summary>The checker itself, on histories that are small enough to judge by eye or by trying every order.</summary>
public sealed class LinearizabilitySpecs
{
    private const double Never = double.PositiveInfinity;

    [Fact]
    public void A_read_beside_a_write_should_be_allowed_to_see_either_value()
    {
        Assert.True(Holds((0, 1, Put("a")), (2, 9, Put("b")), (3, 4, Read("a")), (5, 6, Read("b"))));
        Assert.False(Holds((0, 1, Put("a")), (2, 9, Put("b")), (3, 4, Read("b")), (5, 6, Read("a"))));
    }

    [Fact]
    public void A_stale_read_and_a_value_that_nobody_wrote_should_be_found()
    {
        Assert.False(Holds((0, 1, Put("a")), (2, 3, Put("b")), (4, 5, Read("a"))));
        Assert.False(Holds((0, 1, Read("a")), (2, 3, Put("a"))));
    }

    [Fact]
    public void Exactly_one_of_two_racing_writers_should_have_to_win()
    {
        Assert.True(Holds((0, 5, Differs(Absent)), (1, 4, Swap(Absent, "b"))));
        Assert.False(Holds((0, 5, Swap(Absent, "a")), (1, 4, Swap(Absent, "b"))));
        Assert.False(Holds((0, 5, Differs(Absent)), (1, 4, Differs(Absent))));
    }

    [Fact]
    public void A_write_without_an_answer_should_take_effect_at_any_later_time_but_once_at_most()
    {
        Assert.True(Holds((0, Never, Put("a")), (1, 2, Read(Absent))));
        Assert.True(Holds((0, Never, Put("a")), (1, 2, Put("b")), (3, 4, Read("b")), (5, 6, Read("a"))));
        Assert.False(Holds((0, Never, Put("a")), (1, 2, Read("a")), (3, 4, Put("b")), (5, 6, Read("a"))));
    }

    [Fact]
    public void Many_writes_without_an_answer_should_not_make_the_search_explode() => Assert.True(Holds(
    [
        .. Enumerable.Range(0, 60).Select(i => ((double)i, Never, Put($"lost{i}"))),
        .. Enumerable.Range(100, 50).SelectMany(i => new[] { (i, i + 0.1, Put($"v{i}")), (i + 0.2, i + 0.3, Read($"v{i}")) }),
    ]));

    [Fact]
    public void A_lock_should_have_one_holder_until_its_time_is_over_and_rising_fences()
    {
        var first = new Call<Lease>(0, 1, "a", Lease.Granted("a", 5, sureUntil: 10, end: 1));
        bool Follows(double start, long fence, params Call<Lease>[] between) => Linearizability.Violation(
            Lease.Free, [first, .. between, new(start, start + 1, "b", Lease.Granted("b", fence, start + 10, start + 1))]) is null;

        Assert.Equal((false, true, false), (Follows(4, 6), Follows(11, 6), Follows(11, 5)));
        Assert.True(Follows(4, 6, new Call<Lease>(2, 3, "release", Lease.Released("a"))));
        Assert.False(Follows(11, 6, new Call<Lease>(2, 3, "lost", Lease.Lost("a", 3))));
        Assert.False(Follows(11, 6, new Call<Lease>(8, 9, "renew", Lease.Renewed("a", 18))));
    }

    [Fact]
    public void The_checker_should_agree_with_trying_every_order()
    {
        var (random, linearizable) = (new Random(1), 0);
        for (var round = 0; round < 3000; round++)
        {
            string Value() => ((string[])[Absent, "a", "b"])[random.Next(3)];
            var calls = Enumerable.Range(0, 6).Select(_ => random.Next(10)).Select(start => new Call<string>(
                start, random.Next(4) == 0 ? Never : start + random.Next(5), "",
                random.Next(5) switch { 0 => Read(Value()), 1 => Swap(Value(), Value()), 2 => Differs(Value()), 3 => Delete(), _ => Put(Value()) })).ToList();
            var expected = HasOrder(Absent, calls);
            Assert.True(expected == Linearizability.Violation(Absent, calls) is null, $"round {round}");
            if (expected) linearizable++;
        }

        Assert.InRange(linearizable, 500, 2500);
    }

    private static bool HasOrder(string state, List<Call<string>> left) => left.TrueForAll(call => call.IsOpen) || left.Exists(first =>
        left.TrueForAll(other => other.End >= first.Start) && first.Effect(state) is { } next
            && HasOrder(next, left.FindAll(other => !ReferenceEquals(other, first))));

    private static bool Holds(params (double Start, double End, Func<string, string?> Effect)[] calls) =>
        Linearizability.Violation(Absent, [.. calls.Select(call => new Call<string>(call.Start, call.End, "", call.Effect))]) is null;
}
