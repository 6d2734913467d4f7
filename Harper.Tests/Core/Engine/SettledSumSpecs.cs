using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>Proves rule 22 for counters: each node adds them up in its own time, and a copy still gives every addition once.</summary>
public sealed class SettledSumSpecs : IDisposable
{
    private static readonly NodeName A = new("a"), B = new("b");
    private readonly TestDatabase _database = new();

    public void Dispose() => _database.Dispose();

    [Theory, InlineData(true), InlineData(false)]
    public void A_new_node_should_count_an_addition_once_that_only_one_of_its_sources_has_added_up(bool isSumFirst)
    {
        CopiedChange[] summed = [Base(12), Added(504, 1)], listed = [Base(5), Added(502, 3), Added(503, 4), Added(504, 1)];
        Chunk(A, 504, isSumFirst ? summed : listed);
        _database.Write(Update("k", ("c", Add(100))));
        Chunk(B, 504, isSumFirst ? listed : summed);
        Assert.Equal("c=113 id=k", _database.Read("k"));
    }

    [Fact]
    public void A_restored_node_should_get_the_additions_that_its_peers_have_added_up_since()
    {
        _database.Receive(A, 501, 0, Put("k", ("c", 5)));
        _database.Receive(A, 502, 501, Patch("k", ("c", Add(3))));
        _database.Commit(new CommitRequest.Positions([new PositionUpdate.Restored()]));
        Chunk(A, 504, Base(12), Added(504, 1));
        Assert.Equal("c=13 id=k", _database.Read("k"));
    }

    [Fact]
    public void A_source_that_lacks_what_was_added_up_here_should_take_nothing_away()
    {
        _database.Receive(A, 501, 0, Put("k", ("c", 5)));
        _database.Receive(B, 600, 0, Patch("k", ("c", Add(3))));
        _database.Commit(new CommitRequest.Settle(700));
        Chunk(A, 504, Base(5), Added(504, 1));
        Assert.Equal("c=9 id=k", _database.Read("k"));
    }

    [Fact]
    public void A_row_that_a_release_sends_in_two_messages_should_take_nothing_away_from_a_node_that_has_settled_further()
    {
        _database.Receive(A, 501, 0, Put("k", ("c", 5)));
        _database.Receive(A, 502, 501, Patch("k", ("c", Add(3))));
        _database.Commit(new CommitRequest.Settle(700));
        Chunk(A, 504, Base(5));
        Chunk(A, 504, Added(502, 3), Added(504, 1));
        Assert.Equal("c=9 id=k", _database.Read("k"));
    }

    /// <summary>The origin had lost the increment in a restore, and another node has it back from its own backup.</summary>
    [Theory, InlineData("x", "c=3 id=k x=5"), InlineData("c", "c=8 id=k")]
    public void An_increment_below_the_settled_version_should_count_if_the_row_has_folded_nothing(string attribute, string expected)
    {
        _database.Commit(new CommitRequest.Positions([new PositionUpdate.PeerIncarnation(A, Guid.NewGuid())]));
        _database.Receive(A, 501, 0, Put("k", (attribute, 5)));
        _database.Receive(A, 503, 501, Put("other", ("x", 1)));
        _database.Commit(new CommitRequest.Settle(700));
        _database.Commit(new CommitRequest.MergeRows([new(Put("k", (attribute, 5)), new(501, A)), Added(502, 3)], B));
        Assert.Equal(expected, _database.Read("k"));
    }

    [Fact]
    public void An_increment_below_the_settled_version_should_count_if_it_is_above_the_watermark_of_its_origin()
    {
        _database.Commit(new CommitRequest.Positions([new PositionUpdate.PeerIncarnation(A, Guid.NewGuid())]));
        _database.Receive(A, 501, 0, Put("k", ("c", 5)));
        _database.Receive(A, 502, 501, Patch("k", ("c", Add(3))));
        _database.Receive(A, 504, 502, Put("other", ("x", 1)));
        _database.Commit(new CommitRequest.Settle(700));
        _database.Commit(new CommitRequest.MergeRows([Base(5), Added(502, 3), Added(503, 4)], B));
        Assert.Equal("c=12 id=k", _database.Read("k"));
    }

    [Fact]
    public void A_folded_increment_should_not_count_again_because_another_counter_of_its_patch_was_assigned_since()
    {
        var both = Patch("k", ("c", Add(3)), ("d", Add(1)));
        _database.Receive(A, 501, 0, Put("k", ("c", 5)));
        _database.Receive(A, 502, 501, both);
        _database.Receive(A, 503, 502, Patch("k", ("c", Add(4))));
        _database.Commit(new CommitRequest.Settle(700));
        _database.Receive(A, 704, 503, Patch("k", ("d", 9)));
        _database.Commit(new CommitRequest.MergeRows([Base(5), new(both, new(502, A))], B));
        Assert.Equal("c=12 d=9 id=k", _database.Read("k"));
    }

    [Fact]
    public void Additions_that_came_summed_should_not_count_again_from_a_source_without_a_vector()
    {
        Chunk(A, 504, Base(12));
        _database.Commit(new CommitRequest.MergeRows([Base(5), Added(502, 3), Added(503, 4), Added(504, 1)], B));
        Assert.Equal("c=13 id=k", _database.Read("k"));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_hub_should_count_the_increment_of_a_third_node_once_when_it_takes_the_sum_of_an_edge(bool edgeReceivesTable)
    {
        _database.Receive(B, 501, 0, Put("k", ("c", 5)));
        _database.Receive(A, 502, 0, Patch("k", ("c", Add(3))));
        _database.Receive(A, 504, 502, Patch("k", ("c", Add(100))));

        // The edge has summed an increment of its own, by 10, and the first of A if it receives the table.
        var row = new CopiedChange(Put("k", ("c", edgeReceivesTable ? 18 : 15)), new Stamp(501, B));
        var vector = ImmutableDictionary<NodeName, double>.Empty.Add(B, 503);
        var copy = new CopyCursor(B, Guid.NewGuid(), vector, 503, TestDatabase.Dogs, default, 0, 0, true);
        var reported = new EdgeVector(vector.Add(A, 502), copy.Covers.Add(A, edgeReceivesTable ? TableFilter.All : TableFilter.None));
        _database.Commit(new CommitRequest.CopyChunk([row], copy with { EdgeVector = reported }));
        Assert.Equal("c=118 id=k", _database.Read("k"));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void An_increment_that_came_before_its_base_should_count_once(bool isSummed)
    {
        _database.Receive(A, 502, 0, Patch("k", ("c", Add(3))));

        // A source that has neither summed nor listed the increment has lost it.
        _database.Commit(new CommitRequest.CopyChunk([Base(isSummed ? 8 : 5)], CopyFromA(settledTo: isSummed ? 504 : 501)));
        Assert.Equal("c=8 id=k", _database.Read("k"));
    }

    [Fact]
    public void A_sum_should_be_taken_from_a_source_that_lacks_only_newer_changes_of_an_earlier_copy()
    {
        _database.Receive(A, 501, 0, Put("k", ("c", 5)));
        _database.Receive(A, 502, 501, Patch("k", ("c", Add(3))));
        var copy = CopyFromA(settledTo: 504);
        _database.Commit(new CommitRequest.CopyComplete(copy with { Source = B, Vector = copy.Vector.Clear().Add(B, 700), Purges = null }, null));
        _database.Commit(new CommitRequest.CopyChunk([Base(12)], copy with { Vector = copy.Vector.Add(B, 600) }));
        Assert.Equal("c=12 id=k", _database.Read("k"));
    }

    private static CopyCursor CopyFromA(double settledTo)
    {
        var vector = ImmutableDictionary<NodeName, double>.Empty.Add(A, 504);
        var purges = new PurgeState(vector.SetItem(A, settledTo), TableFilter.All, TableFilter.All);
        return new CopyCursor(A, Guid.NewGuid(), vector, 504, TestDatabase.Dogs, default, 0, 0, true) { Purges = purges };
    }

    private static CopiedChange Base(int value) => new(Put("k", ("c", value)), new Stamp(501, A));

    private static CopiedChange Added(double version, int amount) => new(Patch("k", ("c", Add(amount))), new Stamp(version, A));

    private void Chunk(NodeName source, double through, params CopiedChange[] changes) => _database.Commit(new CommitRequest.CopyChunk(
        [.. changes],
        new CopyCursor(source, Guid.NewGuid(), ImmutableDictionary<NodeName, double>.Empty.Add(A, through), through, TestDatabase.Dogs, default, 0, 0, false)));
}
