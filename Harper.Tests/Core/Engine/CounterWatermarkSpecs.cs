using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Verification;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>A row says which increments its counters contain, so two rows merge correctly whatever the vectors say (rule 4).</summary>
public sealed class CounterWatermarkSpecs : IDisposable
{
    private static readonly NodeName A = new("a"), B = new("b");
    private readonly TestDatabase _one = new(self: new NodeName("one")), _other = new(self: new NodeName("other"));

    public CounterWatermarkSpecs()
    {
        _one.Receive(A, 501, 0, Put("k", ("c", 5)));
        _other.Receive(A, 501, 0, Put("k", ("c", 5)));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_source_whose_vector_covers_an_increment_that_it_has_lost_should_take_nothing_away(bool isCopy)
    {
        _one.Receive(B, 502, 0, Patch("k", ("c", Add(3))));
        _one.Commit(new CommitRequest.Settle(600));
        _other.Receive(B, 700, 0, Put("later"));
        _other.Receive(A, 701, 501, Patch("k", ("c", Add(100))));

        Send(_other, _one, isCopy);
        Send(_one, _other, isCopy);

        Assert.Equal(("c=108 id=k", "c=108 id=k"), (_one.Read("k"), _other.Read("k")));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void An_increment_should_count_when_a_newer_one_of_another_origin_was_folded_before_it_came(bool isFoldedFirst)
    {
        _one.Receive(B, 510, 0, Patch("k", ("c", Add(3))));
        _one.Commit(new CommitRequest.Settle(600));
        _other.Receive(A, 505, 501, Patch("k", ("c", Add(100))));
        _other.Receive(B, 510, 0, Patch("k", ("c", Add(3))));

        var (first, second) = isFoldedFirst ? (_one, _other) : (_other, _one);
        Send(first, second, isCopy: false);
        Send(second, first, isCopy: false);

        Assert.Equal(("c=108 id=k", "c=108 id=k"), (_one.Read("k"), _other.Read("k")));
    }

    [Fact]
    public void A_stream_should_not_repeat_increments_that_came_folded()
    {
        _one.Receive(B, 502, 0, Patch("k", ("c", Add(3))));
        _one.Receive(B, 503, 502, Patch("k", ("c", Add(4))));
        _one.Commit(new CommitRequest.Settle(600));
        Send(_one, _other, isCopy: false);
        _other.Reopen();

        _other.Receive(B, 502, 0, Patch("k", ("c", Add(3))));
        _other.Receive(B, 503, 502, Patch("k", ("c", Add(4))));
        _other.Receive(B, 700, 503, Patch("k", ("c", Add(100))));

        Assert.Equal("c=112 id=k", _other.Read("k"));
    }

    [Fact]
    public void A_counter_should_keep_one_watermark_for_each_origin_until_it_is_set()
    {
        for (var version = 502; version < 510; version++)
        {
            _one.Receive(A, version, version - 1, Patch("k", ("c", Add(1))));
            _one.Commit(new CommitRequest.Settle(version));
        }

        Assert.Equal([CounterWatermarks.Of("c", new Stamp(509, A))], _one.Row("k")!.Adds.AsEnumerable());
        Assert.Equal("c=13 id=k", _one.Read("k"));
        _one.Write(Update("k", ("c", 0)));
        Assert.Empty(_one.Row("k")!.Adds);
    }

    [Fact]
    public void An_increment_that_was_folded_beside_a_Harper_node_should_count_again_on_a_newer_base()
    {
        var (increment, stamp) = (Patch("k", ("c", Add(3))), new Stamp(510, B));
        var folded = Counter.SettleWithTraces(RowMerge.Apply(_one.Row("k"), increment, stamp, null).Row, 600);

        var rebased = RowMerge.Apply(folded, Put("k", ("c", 100)), new Stamp(505, A), null).Row;

        Assert.Equal("c=103 id=k", Text(Counter.Visible(RowMerge.Apply(rebased, increment, stamp, null).Row)));
    }

    [Fact]
    public void An_earlier_release_should_read_a_watermark_as_an_increment_by_zero()
    {
        _one.Receive(B, 502, 0, Patch("k", ("c", Add(3))));
        _one.Commit(new CommitRequest.Settle(600));
        var row = _one.Row("k")!;

        var changes = CounterWatermarks.ChangesOf(TestDatabase.Dogs, Put("k").Key, row);

        Assert.True(CounterWatermarks.IsWatermark(changes[^1]));
        Assert.True(Counter.TryReadAdd(changes[^1].Change.Value.Values.Span, out var amount));
        Assert.Equal(0, amount);
    }

    public void Dispose()
    {
        _one.Dispose();
        _other.Dispose();
    }

    private static void Send(TestDatabase from, TestDatabase to, bool isCopy)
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
}
