using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Sessions;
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
        Assert.Single(After(3_000));
    }

    [Fact]
    public void Rows_should_wait_in_the_log_over_a_restart_and_beyond_the_limit()
    {
        Receive(V5, Patch("k", ("y", 2)));
        Receive(V5, Patch("l", ("y", 2)));
        _database.Commit(new CommitRequest.Positions([new PositionUpdate.CopiedTo(V5, _crossed.Given)]));
        _crossed = new CrossedRows(TestDatabase.Self, V5, TableFilter.All, _database.Reopen().Positions.CopiedTo[V5], maxRows: 1);
        Assert.NotEqual(Assert.Single(After(3_000)).Change.Key, Assert.Single(After(0)).Change.Key);
    }

    [Fact]
    public void A_table_that_may_not_be_sent_should_stay_here()
    {
        _crossed = new CrossedRows(TestDatabase.Self, V5, TableFilter.AllBut([TestDatabase.Dogs]), _crossed.Given);
        Receive(V5, Patch("k", ("y", 2)));
        Assert.Empty(After(3_000));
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
