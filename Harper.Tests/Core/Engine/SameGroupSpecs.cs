using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Vectors;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>Proves rule 6 where a request reads the store: it sees the requests before it in its group, and nothing of one that was refused.</summary>
public sealed class SameGroupSpecs : IDisposable
{
    private static readonly NodeName Peer = new("peer");
    private static readonly TableName Cats = new("cats");
    private readonly TestDatabase _database = new();

    public static TheoryData<bool> InOneGroup => [true, false];

    public void Dispose() => _database.Dispose();

    [Fact]
    public void A_new_attribute_should_not_inherit_the_index_that_a_refused_request_has_built()
    {
        _database.Write(Insert("a", ("old", 1), ("name", "x")));
        _database.Commit(new CommitRequest.Schema([new SchemaEdit.DropAttribute(TestDatabase.Dogs, "old")]));
        _database.Commit<CommitResult.Rejected>(new CommitRequest.Local([Update("a", ("old", 2), ("name", Add(1))) with { HasAdds = true }], null));
        _database.Write(Update("a", ("fresh", 9)));

        using var view = _database.Engine.OpenView(_database.Now);
        using var found = view.ScanIndex(_database.Table, _database.Table.Find("fresh")!, default);
        Assert.Equal((true, false), (found.MoveNext(), found.MoveNext()));
    }

    [Theory]
    [MemberData(nameof(InOneGroup))]
    public void Rows_of_one_transaction_with_one_key_should_both_wait_for_their_time(bool inOneGroup)
    {
        _database.CreateTable(Cats);
        var early = new Stamp(_database.Now + 120_000, Peer);
        var rows = new CommitRequest.MergeRows([new(Put("a") with { Table = Cats }, early), new(Put("a"), early)], Peer);
        Commit(inOneGroup, rows, rows);
        Assert.Equal(2, _database.Engine.Statistics.QuarantinedTransactions);

        _database.Now += 120_000;
        _database.Commit(new CommitRequest.ReleaseQuarantine());
        var after = _database.Engine.Statistics;
        Assert.Equal((1, 1, 0, 0), (after.Rows[Cats], after.Rows[TestDatabase.Dogs], after.QuarantinedTransactions, after.QuarantinedBytes));
    }

    [Theory]
    [MemberData(nameof(InOneGroup))]
    public void An_entry_that_is_cleared_twice_should_leave_the_others_counted(bool inOneGroup)
    {
        foreach (var version in (double[])[500, 600])
            _database.Commit(new CommitRequest.Quarantine(new Transaction(new Stamp(version, Peer), null, [Put("a")]), Peer, "unreadable", null, null));
        Commit(inOneGroup, new CommitRequest.ClearQuarantine(500), new CommitRequest.ClearQuarantine(500));
        Assert.Equal(1, _database.Engine.Statistics.QuarantinedTransactions);
    }

    [Theory]
    [MemberData(nameof(InOneGroup))]
    public void A_log_that_is_trimmed_twice_should_know_its_size(bool inOneGroup)
    {
        foreach (var key in "abc") _database.Write(Insert($"{key}"));
        var log = _database.Log();
        Commit(inOneGroup, new CommitRequest.TrimLog(log[1].Position), new CommitRequest.TrimLog(log[0].Position));
        Assert.Equal(log[2].Bytes, _database.Engine.Statistics.LogBytes);
    }

    [Theory]
    [MemberData(nameof(InOneGroup))]
    public void A_write_should_find_the_first_numeric_key_of_a_table_by_its_text(bool inOneGroup)
    {
        _database.CreateTable(Cats, spec => spec with { Attributes = [new(0, "id", "ID", IsPrimaryKey: true)] });
        var put = new Change(Cats, KeyCodec.FromNumber(5), ChangeKind.Put, Record(("id", 5)));
        Commit(inOneGroup, TestDatabase.Remote(Peer, 2_000, 0, put), new CommitRequest.Local([Upsert("5", ("x", 1)) with { Table = Cats }], null));
        Assert.Equal(1, _database.Engine.Statistics.Rows[Cats]);
    }

    [Theory]
    [MemberData(nameof(InOneGroup))]
    public void An_attribute_should_not_become_unique_over_a_twin_that_was_just_written(bool inOneGroup)
    {
        _database.Write(Insert("a", ("chip", 1)));
        var spec = new TableSpec(TestDatabase.Dogs, "id", [new(0, "chip", Indexed: true) { IsUnique = true }]) { IsAgreed = true };
        var results = Commit(inOneGroup, new CommitRequest.Local([Insert("b", ("chip", 1))], null), Declaring(spec));
        Assert.Contains("cannot become unique", Assert.IsType<CommitResult.Rejected>(results[1]).Message, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(InOneGroup))]
    public void A_counter_that_two_comparisons_bring_should_have_its_addition_once(bool inOneGroup)
    {
        _database.Receive(Peer, 600, 0, Put("other"));
        _database.Commit(new CommitRequest.Settle(_database.Engine.Positions.Head));
        var (put, added) = (new Stamp(500, Peer), new Stamp(550, Peer));
        Commit(
            inOneGroup, new CommitRequest.MergeRows([new(Put("sum", ("n", 1)), put)], Peer),
            new CommitRequest.MergeRows([new(Put("sum", ("n", 0)), put), new(Patch("sum", ("n", Add(1))), added)], new NodeName("unsettled")));
        Assert.Equal("id=sum n=1", _database.Read("sum"));
    }

    [Theory]
    [MemberData(nameof(InOneGroup))]
    public void An_index_that_was_one_of_vectors_for_a_moment_should_have_its_entries(bool inOneGroup)
    {
        _database.Write(Insert("a", ("x", 1)));
        var ordinary = new TableSpec(TestDatabase.Dogs, "id", [new(0, "x", Indexed: true)]);
        var vectors = ordinary with { NestedTypes = VectorDeclarations.AddTo(null, new Dictionary<string, VectorMeasure> { ["x"] = VectorMeasure.Cosine }) };
        Commit(inOneGroup, Declaring(vectors), Declaring(ordinary));

        using var view = _database.Engine.OpenView(_database.Now);
        using var found = view.ScanIndex(_database.Table, _database.Table.Find("x")!, default);
        Assert.True(found.MoveNext());
    }

    [Fact]
    public void A_row_that_leaves_the_quarantine_should_enter_the_journal()
    {
        _database.Commit(new CommitRequest.KeepJournal(Guid.NewGuid()));
        _database.Commit(new CommitRequest.MergeRows([new(Put("a"), new Stamp(_database.Now + 120_000, Peer))], Peer));
        _database.Now += 120_000;
        _database.Commit(new CommitRequest.ReleaseQuarantine());
        Assert.Equal(("id=a", 1), (_database.Read("a"), ((IDatabaseEngine)_database.Engine).Journal!.Last));
    }

    [Theory]
    [MemberData(nameof(InOneGroup))]
    public void Messages_of_one_transaction_should_each_come_once_from_the_quarantine_of_a_peer(bool inOneGroup)
    {
        Commit(inOneGroup, [.. ((int[])[1, 2, 1, 2]).Select(Held)]);
        Assert.Equal(2, _database.Engine.Statistics.QuarantinedTransactions);

        static CommitRequest Held(int number)
        {
            var message = new Transaction(new Stamp(500, Peer), null, [Put("a", ("n", number)) with { Kind = ChangeKind.Message }]);
            return new CommitRequest.Held(new HeldTransaction(new QuarantinedTransaction(message, Peer, "refused", 0, null), IsCopied: false), Peer);
        }
    }

    private static CommitRequest.Schema Declaring(TableSpec spec) => new([new SchemaEdit.EnsureTable(spec, Declared: true)]);

    private CommitResult[] Commit(bool inOneGroup, params CommitRequest[] requests) =>
        inOneGroup ? [.. _database.Engine.Commit(requests, _database.Now).Results] : [.. requests.Select(_database.Commit)];
}
