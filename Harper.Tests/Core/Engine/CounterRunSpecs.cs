using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Mending;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Transactions;
using Harper.Core.Verification;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>The hot counters of a table with local constraints stay small, and merge exactly in full copies (rule 4).</summary>
public sealed class CounterRunSpecs : IDisposable
{
    private const int Many = Counter.MaxAdds + 76;

    private readonly TestDatabase _shop = Site("shop"), _office = Site("office"), _depot = Site("depot");

    public CounterRunSpecs()
    {
        var table = Declaring.Table(TestDatabase.Dogs.Value, "sold").WithColumn(new("paid", StoredNumbers.Numeric) { IsCounter = true });
        table = table with { Placement = TablePlacement.Ordinary with { LocalConstraints = true } };
        var writes = Declaring.Changing(_shop.Engine.Catalog, schema => schema.With(table)).Writes;
        Assert.IsType<CommitResult.Written>(new Declaring(Guid.NewGuid()).Decide(_shop.Engine, _shop.Commit, _shop.Now, writes));
        Write(_shop, Insert("k", ("sold", 0), ("paid", "0.00")));
        Stream(_shop, _office);
        Stream(_shop, _depot);
    }

    private TestDatabase[] Sites => [_shop, _office, _depot];

    public void Dispose() => Array.ForEach(Sites, site => site.Dispose());

    [Theory, InlineData(true), InlineData(false)]
    public void Sites_that_meet_by_a_copy_or_a_repair_should_count_every_increment_once(bool isCopy)
    {
        Sell(_shop, Many);
        Sell(_office, Many + 100);

        Send(_shop, _office, isCopy);
        Send(_office, _shop, isCopy);
        AssertSold((2 * Many) + 100, _shop, _office);

        Stream(_shop, _office);
        Stream(_office, _depot);
        AssertSold((2 * Many) + 100, Sites);
        Assert.All(Sites, site => Assert.InRange(site.Row("k")!.Adds.Length, 2, 8));
    }

    [Fact]
    public void Decimal_increments_should_stay_exact()
    {
        foreach (var site in (TestDatabase[])[_shop, _office])
        {
            for (var sale = 1; sale <= 30; sale++) Write(site, Update("k", ("paid", StoredNumbers.Encode(StoredNumbers.Numeric, sale * 0.10m))));
        }

        Send(_shop, _office);

        Assert.Contains("paid=6.00 ", _office.Read("k"), StringComparison.Ordinal);
        Assert.Equal(8, _office.Row("k")!.Adds.Length);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_late_assignment_should_keep_exactly_the_later_increments_on_nodes_that_have_only_a_copy(bool isPut)
    {
        Sell(_shop, 20);
        Write(_office, Local(isPut ? WriteMode.Put : WriteMode.Update, "k", ("sold", 5000)));
        Pass(RepeatedChanges.ReceiptMs);
        Sell(_shop, 30);
        _shop.Reopen();
        Send(_shop, _office);
        Send(_shop, _depot);
        var copied = _shop.Engine.Positions.Head;

        Send(_office, _shop);
        Stream(_shop, _office, after: copied);
        Stream(_shop, _depot, after: copied);
        AssertSold(50, _depot);
        Stream(_office, _depot);

        AssertSold(5030, Sites);
    }

    [Fact]
    public void A_node_that_has_followed_the_log_should_apply_a_late_assignment_without_the_origin()
    {
        Sell(_shop, 20);
        Write(_office, Update("k", ("sold", 5000)));
        Sell(_shop, 30);

        Stream(_shop, _depot);
        Stream(_office, _depot);

        AssertSold(5030, _depot);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_repaired_origin_should_keep_exactly_the_increments_after_a_late_assignment(bool losesLog)
    {
        Sell(_shop, 20);
        Write(_office, Update("k", ("sold", 5000)));
        Sell(_shop, 30);
        using (var batch = _shop.Store.CreateBatch())
        {
            batch.DeleteRange(losesLog ? Family.Log : Family.Index, [], [0xFF]);
            _shop.Store.Write(batch, sync: false);
        }

        DatabaseMending.Mend(_shop.Store, DatabaseName.Data, _shop.Name, Guid.NewGuid, [], [], []);
        _shop.Reopen();
        Stream(_office, _shop);

        AssertSold(5030, _shop);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_run_should_continue_on_a_node_that_has_folded_its_beginning(bool isFoldedFirst)
    {
        Sell(_shop, 20);
        Stream(_shop, _office);
        _office.Commit(new CommitRequest.Settle(_office.Row("k")!.Adds[^1].Total!.End));
        Assert.Empty(_office.Row("k")!.OpenAdds);
        Sell(_shop, 30);

        var (first, second) = isFoldedFirst ? (_office, _shop) : (_shop, _office);
        Send(first, second);
        Send(second, first);
        Send(_office, _depot);

        AssertSold(50, Sites);
    }

    [Fact]
    public void A_node_that_has_lost_the_end_of_its_run_should_start_another()
    {
        Sell(_shop, 10);
        using var restored = Site("shop");
        restored.Now = _shop.Now;
        Stream(_shop, restored);
        Sell(_shop, 20);
        Stream(_shop, _office);
        restored.Now = _shop.Now + 1;

        Sell(restored, 5);
        Send(restored, _office);

        AssertSold(35, _office);
    }

    [Fact]
    public void Any_mix_of_streams_copies_and_settlements_should_give_the_result_of_the_version_order()
    {
        var (random, expected) = (new Random(1), 0);
        var streamed = new Dictionary<(TestDatabase, TestDatabase), double>();
        var links = Sites.SelectMany(from => Sites.Where(to => to != from).Select(to => (From: from, To: to))).ToList();
        for (var round = 1; round <= 150; round++)
        {
            Pass(random.Next(3) == 0 ? 1 << random.Next(10, 22) : 0);
            var settled = _shop.Now;
            for (var step = 0; step < 12; step++)
            {
                var ((from, to), amount) = (links[random.Next(links.Count)], random.Next(1, 6));
                switch (random.Next(12))
                {
                    case 0: Write(from, Update("k", ("sold", expected = ((round * 12) + step) * 1000))); break;
                    case 1 or 2: Follow(from, to); break;
                    case 3 or 4: Send(from, to, isCopy: amount > 2); break;
                    case 5 or 6: from.Commit(new CommitRequest.Settle(settled)); break;
                    default:
                        Sell(from, amount);
                        expected += amount;
                        break;
                }
            }

            foreach (var (from, to) in links.Concat(links)) Send(from, to);
            AssertSold(expected, Sites);
            foreach (var (from, to) in links) Follow(from, to);
            AssertSold(expected, Sites);
        }

        void Follow(TestDatabase from, TestDatabase to)
        {
            Stream(from, to, streamed.GetValueOrDefault((from, to)));
            streamed[(from, to)] = from.Engine.Positions.Head;
        }
    }

    [Fact]
    public void Settlement_should_remove_the_history()
    {
        Sell(_shop, 10);
        Assert.True(HasHistory());
        Pass(3_600_000);

        _shop.Commit(new CommitRequest.Settle(_shop.Now));

        Assert.False(HasHistory());
        AssertSold(10, _shop);

        bool HasHistory()
        {
            using var cursor = _shop.Store.Cursor(Family.Index);
            cursor.Seek(IncrementHistory.Prefix);
            return cursor.Valid;
        }
    }

    [Fact]
    public void A_client_should_not_be_able_to_send_a_running_total()
    {
        var forged = Update("k", ("sold", new RunningTotal(1, new Increment(7), 10).EncodeWith(new Increment(1)))) with { HasAdds = true };

        Assert.Contains("reserved", _shop.Commit<CommitResult.Rejected>(new CommitRequest.Local([forged], "me")).Message, StringComparison.Ordinal);
    }

    private static TestDatabase Site(string name) => new(self: new NodeName(name), withTable: false);

    private static void AssertSold(decimal expected, params TestDatabase[] sites) =>
        Assert.All(sites, site => Assert.Equal(expected, StoredNumbers.Decode(Counter.Visible(site.Row("k")!), "sold")));

    internal static void Stream(TestDatabase from, TestDatabase to, double after = 0)
    {
        foreach (var entry in from.Log(after))
            to.Receive(entry.Stamp.Origin, entry.Stamp.Version, null, [.. entry.Changes.Where(each => !each.IsStub).Select(each => each.Change)]);
    }

    internal static void Send(TestDatabase from, TestDatabase to, bool isCopy = true)
    {
        using var view = from.Engine.OpenView(from.Now);
        var rows = RowExchangeCodec.Read(TestDatabase.Dogs, RowExchangeCodec.Write(view, from.Table, null, null, int.MaxValue));
        var positions = from.Engine.Positions;
        var copy = new CopyCursor(from.Name, positions.Incarnation, positions.Through, positions.Head, TestDatabase.Dogs, default, 0, 0, Merging: true)
        {
            Purges = PurgeState.Of(positions, view.Catalog, from.Name, to.Name),
        };
        to.Commit(isCopy ? new CommitRequest.CopyChunk(rows, copy) : new CommitRequest.MergeRows(rows, from.Name));
    }

    private void Pass(double milliseconds) => Array.ForEach(Sites, site => site.Now += milliseconds);

    private void Write(TestDatabase site, LocalWrite write)
    {
        Pass(10);
        site.Write(write);
    }

    private void Sell(TestDatabase site, int times)
    {
        for (var sale = 0; sale < times; sale++) Write(site, Update("k", ("sold", Add(1))));
    }
}
