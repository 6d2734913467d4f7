using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Routing;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>A hot counter of a table without a schema loses nothing in a full copy, whatever its amounts are (rule 4).</summary>
public sealed class HotCounterSpecs : IDisposable
{
    private const int Many = Counter.MaxAdds + 76, Hot = CounterRuns.HotIncrements + 20;
    private const double LongestPeriodMs = 1 << RunningTotal.MaxPeriodBits;

    private readonly TestDatabase _shop, _office;
    private bool _isUpgraded = true;

    public HotCounterSpecs()
    {
        var settings = EngineSettings.Default with { PeersReadCounterRuns = () => _isUpgraded };
        (_shop, _office) = (new(settings: settings, self: new NodeName("shop")), new(settings: settings, self: new NodeName("office")));
        Write(_shop, Insert("k", ("n", 0)));
        CounterRunSpecs.Stream(_shop, _office);
    }

    public void Dispose()
    {
        _shop.Dispose();
        _office.Dispose();
    }

    [Theory, InlineData(true, 1), InlineData(false, 1), InlineData(true, 0.25)]
    public void Nodes_that_meet_by_a_copy_or_a_repair_should_count_every_increment_once(bool isCopy, double amount)
    {
        Increment(_shop, Many, amount);
        Increment(_office, Many + 100, amount);

        CounterRunSpecs.Send(_shop, _office, isCopy);
        CounterRunSpecs.Send(_office, _shop, isCopy);

        AssertBothHave(((2 * Many) + 100) * amount);
        Assert.True(_shop.Engine.Catalog.NeedsRelease5);
    }

    [Fact]
    public void Nodes_that_settle_at_different_times_should_round_floats_alike()
    {
        var random = new Random(1);
        for (var round = 0; round < 40; round++)
        {
            var (shopHead, officeHead) = (_shop.Engine.Positions.Head, _office.Engine.Positions.Head);
            Increment(_shop, round == 0 ? Hot : 3, random.NextDouble());
            Pass(1 << random.Next(8, 21));
            Increment(_office, 3, random.NextDouble() * 1000);
            CounterRunSpecs.Stream(_shop, _office, shopHead);
            CounterRunSpecs.Stream(_office, _shop, officeHead);
            (random.Next(4) == 0 ? _shop : _office).Commit(new CommitRequest.Settle(_shop.Now));

            AssertBothHave(ValueOf(_shop.Row("k")!));
        }

        Assert.InRange(_office.Row("k")!.Adds.Length, 2, 60);
    }

    [Fact]
    public void The_increments_after_a_late_delete_should_count_through_a_settlement_and_a_copy()
    {
        Increment(_shop, Hot);
        Write(_office, Local(WriteMode.Delete, "k"));
        Increment(_shop, 30);
        CounterRunSpecs.Send(_office, _shop);
        Pass(LongestPeriodMs);
        Increment(_shop, Many);
        _shop.Commit(new CommitRequest.Settle(_shop.Now));

        CounterRunSpecs.Send(_shop, _office);

        AssertBothHave(30 + Many);
    }

    [Fact]
    public void A_mixed_cluster_should_keep_its_file_format()
    {
        _isUpgraded = false;

        Increment(_shop, Hot);

        Assert.False(_shop.Engine.Catalog.NeedsRelease5);
    }

    [Fact]
    public void A_row_should_stay_bounded_after_a_node_without_runs_has_joined()
    {
        Increment(_shop, Hot);
        _isUpgraded = false;

        Increment(_shop, Counter.MaxAdds);

        Assert.Equal(Counter.MaxAdds + 2, _shop.Row("k")!.Adds.Length);
        Assert.Equal(Hot + Counter.MaxAdds, ValueOf(_shop.Row("k")!));
    }

    [Theory, InlineData(0), InlineData(5)]
    public void A_table_that_is_sharded_later_should_sum_a_run_only_as_a_whole(int incrementsAfterSharding)
    {
        Increment(_shop, Hot);
        var earlier = _shop.Row("k")!;
        Increment(_shop, 10);
        _isUpgraded = false;
        Increment(_shop, incrementsAfterSharding);
        var later = _shop.Row("k")!;

        Row[] forms =
        [
            earlier, CounterSums.Fold(earlier, _shop.Now), CounterSums.Fold(later, _shop.Now), CounterSums.Fold(later, _shop.Now + LongestPeriodMs),
        ];

        Assert.All(forms, form => Assert.Equal(Hot + 10 + incrementsAfterSharding, ValueOf(RowUnion.Of(form, later, default))));
        Assert.Single(forms[^1].Adds);
    }

    private static double ValueOf(Row row) => new ValueReader(Counter.Visible(row, "n").Span).ReadNumber();

    private void AssertBothHave(double expected) => Assert.Equal((expected, expected), (ValueOf(_shop.Row("k")!), ValueOf(_office.Row("k")!)));

    private void Pass(double milliseconds) => _office.Now = _shop.Now += milliseconds;

    private void Write(TestDatabase node, LocalWrite write)
    {
        Pass(10);
        node.Write(write);
    }

    private void Increment(TestDatabase node, int times, double amount = 1)
    {
        for (var i = 0; i < times; i++) Write(node, Update("k", ("n", Add(amount))));
    }
}
