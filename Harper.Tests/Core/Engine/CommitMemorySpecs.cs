using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>What a database does when there is no memory for a commit: a client's is refused, a peer's is taken in in pieces, and nothing else suffers (rule 27).</summary>
public sealed class CommitMemorySpecs
{
    private static readonly NodeName Peer = new("peer");

    [Fact]
    public void A_transaction_of_a_client_that_changes_more_than_there_is_memory_for_should_be_refused_and_those_beside_it_done()
    {
        using var database = new TestDatabase(settings: EngineSettings.Default with { MaxWorkingBytes = 100_000 });
        database.Write([.. Enumerable.Range(10, 100).Select(key => Insert($"k{key}", ("text", new string('x', 1000))))]);
        var results = database.Engine.Commit([Local(Writes(0, 5)), Local([.. Enumerable.Range(10, 100).Select(key => Upsert($"k{key}", ("x", 1)))]), Local(Writes(5, 5))], database.Now).Results;
        var refused = Assert.IsType<CommitResult.Rejected>(results[1]);
        Assert.Equal(CommitRejection.TooLarge, refused.Reason);
        Assert.Contains("send them in several requests", refused.Message, StringComparison.Ordinal);
        Assert.IsType<CommitResult.Written>(results[0]);
        Assert.IsType<CommitResult.Written>(results[2]);
        Assert.Equal(110, database.Engine.Statistics.Rows[TestDatabase.Dogs]);
        Assert.Equal(3, database.Log().Length);
        Assert.DoesNotContain("x=1", database.Read("k50"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_transaction_of_a_peer_that_is_too_much_at_once_should_be_taken_in_in_pieces(bool isOriginal)
    {
        using var small = new TestDatabase(settings: EngineSettings.Default with { MaxWorkingBytes = 20_000 });
        using var large = new TestDatabase();
        foreach (var database in new[] { small, large })
        {
            for (var i = 0; i < 3; i++)
            {
                var changes = Enumerable.Range(i * 30, 100).Select(key => Put($"k{key}", ("x", i))).ToArray();
                var request = isOriginal ? TestDatabase.FromOriginal(Peer, Peer, 1000 + i, 1000 + i, changes) : TestDatabase.Remote(Peer, 1000 + i, i == 0 ? 0 : 999 + i, changes);
                Assert.IsType<CommitResult.Applied>(database.Commit(request));
            }
        }

        Assert.Equal(160, small.Engine.Statistics.Rows[TestDatabase.Dogs]);
        for (var key = 0; key < 160; key++) Assert.Equal(large.Row($"k{key}")!.Base, small.Row($"k{key}")!.Base);
        Assert.Equal(large.Engine.Positions.Through[Peer], small.Engine.Positions.Through[Peer]);
        Assert.Equal(large.Engine.Positions.Cursors, small.Engine.Positions.Cursors);
        // Whoever reads this node's log gets every change, and the end of the transaction with its last piece.
        Assert.True(small.Log().Length > 3);
        Assert.Equal(300, small.Log().Sum(entry => entry.Changes.Length));
        if (!isOriginal) Assert.Equal([0, 1000, 1001], small.Log().Where(entry => !double.IsNaN(entry.Previous)).Select(entry => entry.Previous));
        Assert.Equal(small.Engine.Statistics.Rows, small.Reopen().Statistics.Rows);
    }

    [Fact]
    public void A_commit_for_which_there_is_no_memory_should_fail_alone_and_leave_nothing()
    {
        var store = new ScarceStore();
        using var database = new TestDatabase(store);
        database.Write(Writes(0, 5));
        store.Room = 30;
        var results = database.Engine.Commit([Local(Writes(10, 2, "new")), Local(Writes(20, 100, "other")), Local(Writes(5, 2))], database.Now).Results;
        Assert.Equal(CommitRejection.Overloaded, Assert.IsType<CommitResult.Rejected>(results[1]).Reason);
        Assert.IsType<CommitResult.Written>(results[0]);
        Assert.IsType<CommitResult.Written>(results[2]);

        // The same peer's transaction in pieces, then a schema and writes as ever.
        Assert.IsType<CommitResult.Applied>(database.Commit(TestDatabase.Remote(Peer, 1000, 0, [.. Enumerable.Range(100, 60).Select(key => Put($"k{key}", ("x", 1)))])));
        store.Room = int.MaxValue;
        database.CreateTable(new TableName("cats"));
        database.Write(Writes(300, 50));
        var (rows, positions, catalog) = (database.Engine.Statistics.Rows, database.Engine.Positions.Through, database.Engine.Catalog.Tables.Keys.Select(name => name.Value).Order());
        Assert.Equal(5 + 2 + 2 + 60 + 50, rows[TestDatabase.Dogs]);
        database.Reopen();
        Assert.Equal(rows, database.Engine.Statistics.Rows);
        Assert.Equal(positions, database.Engine.Positions.Through);
        Assert.Equal(catalog, database.Engine.Catalog.Tables.Keys.Select(name => name.Value).Order());
        Assert.Equal("id=k10 new=1", database.Read("k10"));
        Assert.Null(database.Read("k20"));
    }

    private static CommitRequest.Local Local(LocalWrite[] writes) => new([.. writes], "me");

    private static LocalWrite[] Writes(int first, int count, string attribute = "x") => [.. Enumerable.Range(first, count).Select(key => Insert($"k{key}", (attribute, 1)))];
}
