using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Sessions;
using Harper.Core.Membership;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>A database that was set back: what its peers deleted so long ago that they keep no tombstone does not return.</summary>
public sealed class SetBackSpecs : IDisposable
{
    private static readonly NodeName A = new("a");
    private static readonly NodeName B = new("b");
    private static readonly Guid Incarnation = new(9, 9, 9, [1, 2, 3, 4, 5, 6, 7, 8]);
    private readonly TestDatabase _database = new(new ScarceStore());

    public SetBackSpecs()
    {
        _database.Commit(new CommitRequest.Positions([new PositionUpdate.PeerIncarnation(A, Incarnation)]));
        for (var i = 1; i <= 6; i++) _database.Receive(A, 500 + i, i == 1 ? 0 : 499 + i, Put($"k{i}", ("x", i)));
        _database.Receive(B, 900, 0, Put("k3b", ("x", 0)));
        _database.Commit(new CommitRequest.Positions([new PositionUpdate.Restored()]));
    }

    public void Dispose() => _database.Dispose();

    [Theory]
    [InlineData(950, false)]
    [InlineData(960, true)]
    public void It_should_also_copy_from_a_peer_that_has_more_of_its_lost_writes_than_the_first_source(double onPeer, bool copies)
    {
        _database.Commit(new CommitRequest.OwnWritesAhead(onPeer, B));
        var copy = new CopyCursor(A, Incarnation, [new(A, 506), new(_database.Name, 950)], 950, null, default, 0, 0, Merging: true);
        _database.Commit(new CommitRequest.CopyComplete(copy, null));
        Assert.Null(_database.Engine.Positions.SetBackAt);
        Assert.Equal(copies, PeerMarks.HasLostOf(_database.Engine.Positions, B));
    }

    [Fact]
    public void A_copy_should_keep_the_last_row_of_a_chunk_although_a_commit_runs_out_of_memory_before_the_next()
    {
        Begin();
        Chunk("k1", Copied(501, Put("k1", ("x", 1))), Copied(502, Put("k2", ("x", 2))));
        ((ScarceStore)_database.Store).Room = 30;
        var next = new CommitRequest.CopyChunk([Copied(504, Put("k4", ("x", 4)))], Cursor("k2"));
        _database.Engine.Commit([next, new CommitRequest.Local([.. Enumerable.Range(0, 100).Select(key => Upsert($"z{key}"))], null)], _database.Now);
        Assert.Equal(("id=k2 x=2", null), (_database.Read("k2"), _database.Read("k3")));
    }

    [Fact]
    public void A_copy_should_remove_rows_that_its_source_has_had_and_has_no_more()
    {
        _database.Write(Upsert("k4a", ("x", "written since")));
        Begin();
        Chunk("k2", Copied(502, Put("k2", ("x", 2))));
        Chunk("k5", Copied(505, Put("k5", ("x", 5))), Copied(507, Patch("k5", ("y", 7))));
        _database.Commit(new CommitRequest.CopyComplete(Cursor("k5"), null));

        // The source never heard of what B wrote, nor of what was written here since.
        Assert.Equal([null, "id=k2 x=2", null, "id=k3b x=0", null, "id=k4a x=written since", "id=k5 x=5 y=7", null],
            new[] { "k1", "k2", "k3", "k3b", "k4", "k4a", "k5", "k6" }.Select(_database.Read));
        Assert.Null(_database.Engine.Positions.SetBackAt);
        Assert.DoesNotContain(Guid.Empty, _database.Engine.Positions.PeerIncarnations.Values);
    }

    [Fact]
    public void A_patch_after_a_purged_delete_should_not_keep_the_deleted_values()
    {
        _database.Receive(B, 901, 900, Patch("k1", ("y", 1)));
        Begin();
        Chunk("k2", Copied(550, Patch("k2", ("y", 2))));
        Assert.All(["k1", "k2"], key => Assert.Matches("^(id=k. )?y=.$", _database.Read(key)));
    }

    [Fact]
    public void The_row_before_the_next_message_and_what_came_before_a_restart_should_stay()
    {
        Begin();
        // The cursor stays before a row until the next one is seen.
        Chunk("k1", Copied(501, Put("k1", ("x", 1))), Copied(502, Put("k2", ("x", 2))));
        Chunk("k2", Copied(503, Put("k3", ("x", 3))));
        _database.Reopen();
        Chunk("k3", Copied(503, Put("k3", ("x", 3))), Copied(506, Put("k6", ("x", 6))));
        _database.Commit(new CommitRequest.CopyComplete(Cursor("k6"), null));
        Assert.Equal([true, true, true, false, false, true], Enumerable.Range(1, 6).Select(i => _database.Read($"k{i}") is not null));
    }

    [Fact]
    public void A_copy_that_resumes_in_an_earlier_table_should_keep_the_rows_before_its_cursor()
    {
        Begin();
        Chunk("k1", Copied(501, Put("k1", ("x", 1))), Copied(502, Put("k2", ("x", 2))));
        Chunk("k2", Copied(510, Put("k1", ("x", 1)) with { Table = new TableName("zebra") }));
        _database.Commit(new CommitRequest.CopyChunk([], Cursor("k1")) { IsStart = true });
        Chunk("k1", Copied(502, Put("k2", ("x", 2))));
        Assert.Equal(("id=k1 x=1", "id=k2 x=2"), (_database.Read("k1"), _database.Read("k2")));
    }

    [Fact]
    public void A_copy_that_resumes_in_a_filtered_table_should_have_removed_the_last_rows_of_the_table_before()
    {
        Begin();
        Chunk("k1", Copied(501, Put("k1", ("x", 1))), Copied(502, Put("k2", ("x", 2))));
        var inNextTable = Cursor("k1") with { Table = new TableName("zebra") };
        _database.Commit(new CommitRequest.CopyChunk([], inNextTable));

        _database.Commit(new CommitRequest.CopyChunk([], inNextTable) { IsStart = true });
        _database.Commit(new CommitRequest.CopyComplete(inNextTable, null));

        Assert.Equal(("id=k2 x=2", null), (_database.Read("k2"), _database.Read("k3")));
    }

    [Fact]
    public void A_table_that_is_excluded_during_the_copy_should_keep_its_other_rows()
    {
        Begin();
        Chunk("k1", Copied(501, Put("k1", ("x", 1))), Copied(502, Put("k2", ("x", 2))));
        _database.Commit(new CommitRequest.CopyComplete(Cursor("k1") with { Filter = TableFilter.Only([new TableName("zebra")]) }, null));
        Assert.Equal("id=k3 x=3", _database.Read("k3"));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 25_007)]
    public void A_large_table_should_be_emptied_in_batches_if_it_is_empty_and_complete_at_the_source(bool isComplete, long left)
    {
        _database.Receive(A, 550, 506, [.. Enumerable.Range(0, 25_000).Select(key => Put($"many{key}"))]);
        var copy = Cursor(null) with { Purges = new([new(A, 600)], isComplete ? TableFilter.All : TableFilter.None, TableFilter.All) };
        var commits = _database.Engine.Counts.Commits;

        _database.Commit<CommitResult.Applied>(new CommitRequest.CopyChunk([], copy) { EmptyTable = TestDatabase.Dogs });

        Assert.Equal(left, _database.Engine.Counts.Rows[TestDatabase.Dogs]);
        Assert.Equal(isComplete, _database.Engine.Counts.Commits > commits + 2);
    }

    [Fact]
    public void Peers_known_from_before_should_be_copied_from_and_empty_newcomers_not()
    {
        Assert.True(Needs(A, Incarnation, head: 2000));
        Assert.True(Needs(B, Guid.NewGuid(), head: 2000));
        Assert.False(Needs(B, Guid.NewGuid(), head: 0));
        _database.Commit(new CommitRequest.CopyComplete(Cursor("k6"), null));
        Assert.False(Needs(A, Incarnation, head: 2000));
        Assert.False(Needs(B, Guid.NewGuid(), head: 2000));
    }

    private bool Needs(NodeName peer, Guid incarnation, double head) => RequestPlanner.NeedsCopy(
        TestDatabase.Self, peer, new PeerAnnouncementOf(incarnation, head).Value, _database.Engine.Positions with { HasHistory = true }, TableFilter.All, null, _database.Now);

    private void Begin() => _database.Commit(new CommitRequest.CopyChunk([], Cursor(null)));

    private void Chunk(string after, params CopiedChange[] changes) => _database.Commit(new CommitRequest.CopyChunk([.. changes], Cursor(after)));

    private static CopiedChange Copied(double version, Harper.Core.Transactions.Change change) => new(change, new Stamp(version, A));

    private static CopyCursor Cursor(string? after) => new(
        A, Incarnation, ImmutableDictionary<NodeName, double>.Empty.Add(A, 600), 2000, after is null ? null : TestDatabase.Dogs,
        after is null ? default : Harper.Core.Keys.KeyCodec.FromText(after), 0, 0, Merging: true);

    private readonly record struct PeerAnnouncementOf(Guid Incarnation, double Head)
    {
        public Harper.Core.Wire.Control.PeerAnnouncement Value => new(Harper.Core.Wire.WireCapabilities.All, Guid.NewGuid(), Incarnation, Head, null);
    }
}
