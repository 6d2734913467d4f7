using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Sessions;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>Copies from originals: whose stamp a merged row has (rule 22), and how far the floor rises (rule 13).</summary>
public sealed class OriginalCopySpecs : IDisposable
{
    private static readonly NodeName Original = new("a"), Writer = new("z");
    private readonly TestDatabase _database = new();

    private ReplicationPositions Positions => _database.Engine.Positions;

    public void Dispose() => _database.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_addition_should_count_once_beside_a_row_that_holds_it_under_another_name(bool isRowFirst)
    {
        if (isRowFirst) Copy(900, Copied(Original, 600, Put("k", ("n", 11))));
        _database.Receive(Writer, 500, 0, Put("k", ("n", 10)));
        _database.Receive(Writer, 600, 500, Patch("k", ("n", Add(1))));
        if (!isRowFirst) Copy(900, Copied(Original, 600, Put("k", ("n", 11))));

        Assert.Equal("id=k n=11", _database.Read("k"));
        Assert.Equal(new Stamp(600, Writer), _database.Row("k")!.Base);
    }

    [Fact]
    public void An_addition_that_counted_twice_before_should_go_when_it_comes_again()
    {
        _database.Receive(Original, 600, 0, Put("k", ("n", 11)));
        _database.Receive(Writer, 600, double.NaN, Patch("k", ("n", Add(1))));
        Copy(900);
        _database.Receive(Writer, 600, 0, Patch("k", ("n", Add(1))));

        Assert.Equal("id=k n=11", _database.Read("k"));
    }

    [Fact]
    public void A_late_row_that_was_trimmed_should_not_keep_a_follower_copying_for_ever()
    {
        Copy(0);
        _database.Commit(new CommitRequest.BlobRows([Copied(Original, 500, Put("k", ("x", 1)))], Original) { IsLate = true });
        _database.Commit(new CommitRequest.TrimLog(Positions.Head));
        var request = RequestPlanner.ForOurs(Writer, _database.Name, Positions, TableFilter.All, [], null, copy: false, null);
        var context = new SendingContext(_database.Name, Guid.Empty, Writer, DatabaseName.Data, true, true, TableFilter.All);

        var plan = Assert.IsType<SendAnswer.Stream>(SendPlanner.Plan(context, Writer, PeerKind.Ours, request, Positions)).Plan;
        Assert.Null(new LogSelection(plan, _database.Name).LostBelow(SendPlanner.FloorForOurs(Positions, _database.Name), plan.After));
    }

    [Fact]
    public void Without_originals_a_patch_should_follow_a_put_of_the_same_version_by_its_origin()
    {
        _database.Receive(new("b"), 600, 0, Put("k", ("n", 11)));
        _database.Receive(Writer, 600, 0, Patch("k", ("n", Add(1))));

        Assert.Equal("id=k n=12", _database.Read("k"));
    }

    [Fact]
    public void A_row_with_the_version_of_one_node_and_the_name_of_another_should_claim_no_lost_write()
    {
        var self = _database.Name;
        _database.Receive(Writer, 600, 0, Patch("k", ("x", 1)));

        foreach (var start in (double[])[900, 950]) Copy(start, Copied(self, 600, Put("k", ("x", 1))), Copied(Writer, 700, Put("l", ("x", 1))));

        Assert.Equal((0, 600), (PeerMarks.Known(Positions, self), PeerMarks.Of(Positions, Writer)));
    }

    [Fact]
    public void The_floor_should_rise_to_the_newest_row_that_changed_and_the_log_lead_on_to_the_start()
    {
        Copy(900, Copied(Original, 500, Put("k", ("x", 1))), Copied(Writer, 600, Put("l", ("x", 1))));
        Copy(950, Copied(Original, 500, Put("k", ("x", 1))));

        Assert.Equal((600, 950), (Positions.Floor[Original], Positions.Through[Original]));
        Assert.Equal([(600, 900), (900, 950)], _database.Log().Select(entry => (entry.Previous, entry.Stamp.Version)));
    }

    [Fact]
    public void An_old_row_that_a_later_copy_brings_should_put_the_floor_above_those_who_follow_this_log()
    {
        Copy(900);
        Copy(950, Copied(Writer, 500, Put("k", ("x", 1))));

        Assert.True(Positions.Floor[Original] > 900);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Rows_of_a_copy_that_was_cut_should_count_for_the_next_one(bool restarts)
    {
        Copy(900);
        _database.Commit(new CommitRequest.CopyChunk([Copied(Writer, 500, Put("k", ("x", 1)))], Cursor(920)));
        if (restarts) _database.Reopen();
        Copy(950, Copied(Writer, 500, Put("k", ("x", 1))));

        Assert.Equal(950, Positions.Floor[Original]);
    }

    private static CopyCursor Cursor(double start) => new(Original, Incarnations.OfOriginal, ImmutableDictionary<NodeName, double>.Empty, start, null, default, 0, 0, true);

    private static CopiedChange Copied(NodeName origin, double version, Change change) => new(change, new Stamp(version, origin));

    private void Copy(double start, params CopiedChange[] rows)
    {
        _database.Commit(new CommitRequest.CopyChunk([], Cursor(start)));
        _database.Commit(new CommitRequest.CopyChunk([.. rows], Cursor(start)));
        _database.Commit(new CommitRequest.CopyComplete(Cursor(start), start));
    }
}
