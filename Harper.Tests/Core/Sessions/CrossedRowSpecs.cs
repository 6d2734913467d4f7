using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Records;
using Harper.Core.Sessions;
using Harper.Core.Verification;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Sessions;

/// <summary>Proves rule 22 towards v5: which rows are copied once more, when, and that it ends.</summary>
public sealed class CrossedRowSpecs : IDisposable
{
    private static readonly NodeName V5 = new("v5"), Other = new("other");
    private readonly TestDatabase _database = new();
    private CrossedRows _crossed = new(TestDatabase.Self, V5, TableFilter.All, default);

    public CrossedRowSpecs()
    {
        Receive(Other, Put("k", ("x", 1)), Put("l", ("x", 1)));
        Receive(V5, Put("own", ("x", 1)));
        _crossed.CopyEnds(_database.Now, _database.Now);
    }

    public void Dispose() => _database.Dispose();

    [Fact]
    public void Only_a_row_of_several_nodes_should_go_again_and_only_when_it_is_quiet()
    {
        Receive(V5, Patch("k", ("y", 2)), Patch("own", ("y", 2)), Put("l", ("y", 2)));
        Assert.Empty(After(2_000));
        Assert.Equal(Math.BitIncrement(_database.Row("k")!.Latest.Version), Assert.Single(After(1_000)).Stamp.Version);
        Assert.Empty(After(121_000));

        Receive(V5, Patch("k", ("y", 3)));
        Assert.Null(_crossed.Given.Open);
    }

    [Fact]
    public void A_round_that_is_crossed_itself_should_be_repeated_after_a_longer_pause()
    {
        Receive(V5, Patch("k", ("y", 2)));
        Assert.Single(After(70_000));
        Receive(V5, Patch("k", ("y", 3)), Patch("l", ("y", 3)));
        Assert.Empty(After(3_000));
        var key = Assert.Single(After(3_000)).Change.Key;

        Restart();
        for (var round = 0; round < 3; round++) Assert.All(After(0), row => Assert.Equal(key, row.Change.Key));
    }

    [Fact]
    public void Rows_should_wait_in_the_log_over_a_restart_and_beyond_the_limit()
    {
        Receive(V5, Patch("k", ("y", 2)));
        Receive(V5, Patch("l", ("y", 2)));
        Restart();
        Assert.NotEqual(Assert.Single(After(3_000)).Change.Key, Assert.Single(After(0)).Change.Key);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_row_with_an_addition_of_a_member_that_was_away_should_wait_until_v5_can_have_it_too(bool cameBefore)
    {
        var session = SendingState.Start(new SendingContext(TestDatabase.Self, Guid.Empty, V5, DatabaseName.Data, true, true, TableFilter.All));
        Away(Other, V5);
        if (cameBefore) Receive(Other, Patch("k", ("n", Add(5))));
        Receive(V5, Patch("l", ("n", Add(2))));
        Assert.Equal(Put("l").Key, Assert.Single(After(45_000)).Change.Key);

        Away();
        if (!cameBefore) Receive(Other, Patch("k", ("n", Add(5))));
        Assert.Empty(After(30_000));
        Assert.Equal(Put("k").Key, Assert.Single(After(11_000)).Change.Key);

        void Away(params NodeName[] members)
        {
            session = session.On(new SendingEvent.ReachChanged(members.Length > 0) { Away = [.. members] }, null, _database.Now).State;
            _crossed.AwayUntil = session.AwayUntil;
        }
    }

    [Fact]
    public void A_table_that_may_not_be_sent_should_stay_here()
    {
        _crossed = new CrossedRows(TestDatabase.Self, V5, TableFilter.AllBut([TestDatabase.Dogs]), _crossed.Given);
        Receive(V5, Patch("k", ("y", 2)));
        Assert.Empty(After(3_000));
    }

    [Fact]
    public void A_change_that_crossed_a_round_of_an_earlier_stream_should_be_noticed()
    {
        Receive(V5, Patch("k", ("y", 2)));
        Assert.Single(After(70_000));
        var (crossing, after) = (_database.Now, _database.Engine.Positions.Head);
        Assert.Empty(After(121_000));
        Restart();
        _database.Commit(TestDatabase.FromOriginal(V5, V5, crossing, null, Patch("k", ("y", 3))));
        _crossed.Passes(_database.Engine.ReadLog(after, int.MaxValue), after);
        Assert.NotNull(_crossed.Given.Open);
        Assert.Single(After(0));
    }

    [Fact]
    public void A_change_that_crossed_a_round_should_be_noticed_although_its_row_has_made_room_for_another()
    {
        Receive(V5, Patch("k", ("y", 2)));
        Receive(V5, Patch("l", ("y", 2)));
        Restart();
        var first = Assert.Single(After(70_000)).Change.Key;
        Assert.Single(After(0));
        Receive(V5, Patch("k", ("y", 3)));
        Assert.Equal(first, Assert.Single(After(3_000)).Change.Key);
    }

    [Fact]
    public void The_last_write_of_this_node_should_be_raised_in_a_round()
    {
        _database.Write(Update("k", ("y", 2)));
        var head = _database.Engine.Positions.Head;
        _crossed.CopyEnds(head, head);
        _database.Now += 10;
        _database.Write(Update("l", ("y", 2)));
        Assert.Equal(Math.BitIncrement(head), Assert.Single(After(4_000)).Stamp.Version);
    }

    [Fact]
    public void An_addition_that_is_both_in_a_copied_row_and_in_the_stream_should_be_put_right()
    {
        _database.Write(Insert("n", ("n", 1)));
        var start = _database.Now += 10;
        _database.Now += 10;
        _database.Write(Update("n", ("n", Add(2))));
        _crossed.CopyEnds(start, _database.Now += 10);
        Assert.True(Assert.Single(After(3_000)).Stamp.Version > _database.Row("n")!.Latest.Version);
    }

    [Fact]
    public void A_settled_counter_should_be_newer_than_its_additions_for_v5_and_for_nobody_else()
    {
        using TestDatabase beside = new(), alone = new();
        beside.Commit(new CommitRequest.Positions([new PositionUpdate.CopiedTo(V5, _crossed.Given)]));
        foreach (var database in (TestDatabase[])[beside, alone])
        {
            database.Commit(TestDatabase.FromOriginal(Other, Other, 100, null, Put("n", ("n", 1))));
            foreach (var version in (double[])[200, 300])
            {
                database.Commit(TestDatabase.FromOriginal(Other, Other, version, null, Patch("n", ("n", Add(2)))));
                database.Commit(new CommitRequest.Settle(version));
            }

            Assert.Equal(new CommitResult.Maintained(0), database.Commit(new CommitRequest.Settle(400)));
        }

        using var view = beside.Reopen().OpenView(beside.Now);
        using var other = alone.Engine.OpenView(alone.Now);
        var copied = Assert.Single(CopyWalk.Next(view, CopyPlace.Beginning, TableFilter.All, false, 10, 1 << 20, toV5: new V5Raise(V5, 1, 400)).Changes);
        Assert.Equal(Math.BitIncrement(300), copied.Stamp.Version);
        Assert.Equal(TableDigest.Of(other, alone.Table, DigestForm.Full), TableDigest.Of(view, beside.Table, DigestForm.Full));
        Assert.Single(RowChanges.Of(TestDatabase.Dogs, copied.Change.Key, beside.Row("n")!));
    }

    private void Restart()
    {
        _database.Commit(new CommitRequest.Positions([new PositionUpdate.CopiedTo(V5, _crossed.Given)]));
        _crossed = new CrossedRows(TestDatabase.Self, V5, TableFilter.All, _database.Reopen().Positions.CopiedTo[V5], maxRows: 1);
    }

    private void Receive(NodeName origin, params Harper.Core.Transactions.Change[] changes)
    {
        var after = _database.Engine.Positions.Head;
        _database.Commit(TestDatabase.FromOriginal(origin, origin, _database.Now += 10, null, changes));
        _crossed.Passes(_database.Engine.ReadLog(after, int.MaxValue), after);
    }

    private CopiedChange[] After(double milliseconds)
    {
        using var view = _database.Engine.OpenView(_database.Now += milliseconds);
        do
        {
            if (_crossed.NextRound(view, after => _database.Engine.ReadLog(after, 1), _database.Engine.Positions.Head, 1 << 20) is not var (start, rows)) continue;
            Assert.All(rows, row => Assert.True(row.Stamp.Version < start.StartTime, "v5 would log the row and send it on"));
            return [.. rows];
        }
        while (_crossed.HasMore);
        return [];
    }
}
