using Harper.Core.Commit;
using Harper.Core.Conflicts;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Conflicts;

/// <summary>Rule 38: which changes count as conflicts, and how many are kept.</summary>
public sealed class ConflictNoticingSpecs : IDisposable
{
    private static readonly NodeName A = new("a"), B = new("b");
    private readonly TestDatabase _database = new();
    private double _last;

    private long Counted => _database.Engine.Counts.Conflicts;

    public void Dispose() => _database.Dispose();

    [Fact]
    public void A_put_that_comes_after_a_later_one_of_this_node_should_be_kept_with_both_writes()
    {
        var won = _database.Write(Insert("k", ("name", "Max"), ("age", 3))).Stamp;
        Late(Put("k", ("name", "Rex"), ("age", 3)));
        _database.Reopen();
        var conflict = Assert.Single(Kept());
        Assert.Equal((new Stamp(_last, A), "age=3 id=k name=Rex", "them"), (conflict.Lost.Stamp, Text(conflict.Lost.Value!.Value), conflict.User));
        Assert.Equal((won, "age=3 id=k name=Max"), (conflict.Won.Stamp, Text(conflict.Won.Value!.Value)));
        Assert.Equal(["name"], conflict.Attributes);
    }

    [Fact]
    public void An_overwrite_of_what_was_here_should_be_no_conflict_even_if_the_old_change_comes_again()
    {
        Late(Put("k", ("name", "Rex")));
        _database.Write(Update("k", ("name", "Max")));
        _database.Receive(A, _last, 0, Put("k", ("name", "Rex")));
        Compared(Put("k", ("name", "Rex")), _last);
        _database.Receive(A, _database.Now + 1, _last, Put("k", ("name", "Bo")));
        Assert.Equal((0, "id=k name=Bo"), (Counted, _database.Read("k")));
    }

    [Fact]
    public void A_change_that_a_comparison_brought_first_should_be_no_conflict_when_its_stream_brings_it()
    {
        Compared(Put("k", ("name", "Rex")), 1);
        _database.Write(Update("k", ("name", "Max")));
        Late(Put("k", ("name", "Rex")));
        Assert.Equal(0, Counted);
    }

    [Fact]
    public void Rows_that_come_outside_the_order_of_their_origin_should_each_count_once()
    {
        _database.Write(Insert("k", ("x", 1)), Insert("l", ("x", 1)));
        Compared(Put("k", ("x", 2)), 2);
        Compared(Put("l", ("x", 2)), 1);
        Late(Put("l", ("x", 2)));
        Late(Put("k", ("x", 2)));
        Assert.Equal((2, 2), (Counted, Kept().Count));
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(3, 1)]
    public void An_edit_of_a_device_should_lose_against_a_delete_only_if_no_put_lies_between_them(int putAfterMs, int conflicts)
    {
        _database.Write(Insert("k", ("name", "Rex")));
        var deleted = _database.Write(Delete("k")).Stamp.Version;
        _database.Receive(B, deleted + 2, 0, Patch("k", ("name", "Max"), (DeviceEdit.Attribute, 0)));
        Assert.Single(Kept());
        _database.Receive(A, deleted + putAfterMs, 0, Put("k", ("name", "Bo")));
        Assert.Equal(conflicts, Kept().Count);
    }

    [Fact]
    public void Writes_that_merge_or_agree_should_be_no_conflict()
    {
        Late(Put("merged", ("name", "Rex")), Put("counted", ("n", 1)), Put("gone"));
        _database.Write(Update("merged", ("name", "Max")), Update("counted", ("n", Add(1))) with { HasAdds = true }, Delete("gone"), Insert("same", ("x", 1)));
        Late(Patch("merged", ("age", 4), ("name", "Max")), Patch("counted", ("n", Add(1))), Remove("gone"), Put("same", ("x", 1), ("__updatedtime__", 5)));
        Assert.Equal((0, "id=counted n=3"), (Counted, _database.Read("counted")));
    }

    [Fact]
    public void Patches_deletes_and_additions_should_be_conflicts_where_something_of_them_is_lost()
    {
        Late(Put("patched", ("name", "Rex")), Put("deleted"), Put("survives"), Put("set", ("n", 1)));
        _database.Write(Update("patched", ("name", "Max")), Delete("deleted"), Update("survives", ("x", 1)), Update("set", ("n", 7)));
        Late(Patch("patched", ("name", "Bo"), ("age", 4)), Patch("deleted", ("x", 1)), Remove("survives"), Patch("set", ("n", Add(1))));
        Assert.Equal(
            ["Patch n against Patch", "Delete  against Patch", "Patch x against Delete", "Patch name against Patch"],
            Kept().Select(conflict => $"{conflict.Lost.Kind} {string.Join(',', conflict.Attributes)} against {conflict.Won.Kind}"));
    }

    [Fact]
    public void A_write_of_this_node_that_a_peer_gave_back_should_win_no_conflict()
    {
        _database.Receive(TestDatabase.Self, 900, 0, Put("k", ("x", 1)));
        Late(Put("k", ("x", 2)));
        Assert.Equal((0, "id=k x=1"), (Counted, _database.Read("k")));
    }

    [Fact]
    public void A_change_that_loses_against_a_third_node_should_be_passed_on_whole_and_not_be_counted_here()
    {
        _database.Receive(B, 900, 0, Put("k", ("x", "newer")), Put("l", ("x", "newer")));
        Late(Put("k", ("x", "older")), Remove("l"));
        var logged = _database.Log()[1].Changes;
        Assert.All(logged, change => Assert.True(change is { IsStub: true, IsPassedOn: true }));
        Assert.Equal((0, "id=k x=older"), (Counted, Text(logged[0].Change.Value)));
    }

    [Fact]
    public void Only_the_newest_conflicts_should_be_kept_and_all_be_counted()
    {
        var keys = Enumerable.Range(0, KeptConflicts.MaxCount + 5).Select(number => $"k{number}").ToList();
        _database.Write([.. keys.Select(key => Insert(key, ("x", 1))), Insert("last", ("x", 1))]);
        Late([.. keys.Select(key => Put(key, ("x", 2)))]);
        Assert.Equal((keys.Count, KeptConflicts.MaxCount), (Counted, Kept().Count));
        _database.Reopen();
        Late(Put("last", ("x", 2)));
        Assert.Equal(
            (KeptConflicts.MaxCount, "id=last x=2", "id=k1 x=2"), (Kept().Count, Text(Kept()[0].Lost.Value!.Value), Text(Kept()[^1].Lost.Value!.Value)));
    }

    [Fact]
    public void Long_values_should_stay_within_the_bytes_of_the_list()
    {
        var text = new string('x', Conflict.MaxValueBytes - 100);
        for (var i = 0; i < 70; i++)
        {
            _database.Write(Insert($"k{i}", ("x", 1)));
            Late(Put($"k{i}", ("x", i < 69 ? text : text + text)));
        }

        Assert.InRange(Kept().Sum(conflict => ConflictCodec.Write(conflict).Length), KeptConflicts.MaxBytes / 2, KeptConflicts.MaxBytes);
        Assert.Contains("was not kept", Kept()[0].WhyNotRestorable);
        Assert.Null(Kept()[1].WhyNotRestorable);
    }

    [Fact]
    public void The_conflicts_of_a_table_should_go_with_it()
    {
        _database.Write(Insert("k", ("x", 1)));
        Late(Put("k", ("x", 2)));
        var table = _database.Table.Id;
        _database.Commit(new CommitRequest.Schema([new SchemaEdit.DropTable(TestDatabase.Dogs)]));
        Assert.Empty(KeptConflicts.Read(_database.Store, new HashSet<int> { table }, null, 10));
    }

    [Theory]
    [InlineData("stream", true)]
    [InlineData("copy", true)]
    [InlineData("stream, and the log has the writes", false)]
    [InlineData("stream, after a confirmation", false)]
    [InlineData("copy that has the writes", false)]
    public void With_local_constraints_the_loser_should_record_the_writes_that_its_log_cannot_send(string way, bool isRecorded)
    {
        using var site = new TestDatabase(withTable: false);
        var table = Declaring.Table("dogs", "x", "y") with { Placement = TablePlacement.Ordinary with { LocalConstraints = true } };
        var declared = Declaring.Changing(site.Engine.Catalog, schema => schema.With(table));
        Assert.IsType<CommitResult.Written>(new Declaring(Guid.NewGuid()).Decide(site.Engine, site.Commit, site.Now, declared.Writes));
        var shared = site.Now += 10;
        site.Receive(A, shared, 0, Put("deleted", ("x", 0)), Put("updated", ("x", 0)), Put("merged", ("x", 0)));
        site.Write(Insert("inserted", ("x", 1)), Update("deleted", ("x", 1)), Update("updated", ("x", 1)), Update("merged", ("x", 1)));
        var head = site.Write(Update("inserted", ("y", 1))).Stamp.Version;
        if (way != "stream, and the log has the writes") site.Commit(new CommitRequest.TrimLog(head));
        if (way == "stream, after a confirmation") site.Commit(new CommitRequest.Positions([new PositionUpdate.Confirmed(A, head)]));

        var later = new Stamp(site.Now += 10, A);
        Change[] changes = [Remove("deleted"), Put("inserted", ("x", 2)), Patch("merged", ("y", 2)), Patch("updated", ("x", 2))];
        var copy = new CopyCursor(A, Guid.NewGuid(), [new(TestDatabase.Self, way == "copy" ? 0 : head)], 0, null, default, 0, 0, Merging: true);
        if (way.StartsWith("stream", StringComparison.Ordinal)) site.Receive(A, later.Version, shared, changes);
        else site.Commit(new CommitRequest.CopyChunk([.. changes.Select(change => new CopiedChange(change, later))], copy));

        string[] lost = ["id=deleted x=1 against Delete", "id=inserted x=1 y=1 against Put", "id=updated x=1 against Patch"];
        var kept = KeptIn(site).Select(conflict => $"{Text(conflict.Lost.Value!.Value)} against {conflict.Won.Kind}").Order(StringComparer.Ordinal);
        Assert.Equal(isRecorded ? lost : [], kept);
    }

    /// <summary>The next transaction of a node whose writes are all older than those of this one.</summary>
    private void Late(params Change[] changes) => _database.Receive(A, _last + 1, _last++, changes);

    private void Compared(Change change, double version) => _database.Commit(new CommitRequest.MergeRows([new CopiedChange(change, new Stamp(version, A))], A));

    private List<Conflict> Kept() => KeptIn(_database);

    private static List<Conflict> KeptIn(TestDatabase database) =>
        [.. KeptConflicts.Read(database.Store, new HashSet<int> { database.Table.Id }, null, int.MaxValue).Select(stored => ConflictCodec.Read(stored))];
}
