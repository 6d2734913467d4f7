using Harper.Core.Backups;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>When a record expires, on every node alike, and when its values go (rule 10).</summary>
public sealed class ExpirySpecs : ExpiryScenes
{
    [Theory]
    [InlineData(null)]
    [InlineData(3d)]
    public void A_patch_of_another_attribute_should_keep_the_time_in_the_field(double? seconds)
    {
        DeclareAll(seconds, hasField: true);
        A.Write(Insert("k", ("until", Start + Day)));
        A.Write(Update("k", ("uses", 1)));
        Stream(A, B);
        Assert.Equal((Start + Day, Start + Day), (A.Row("k")!.ExpiresAt, B.Row("k")!.ExpiresAt));
    }

    [Fact]
    public void A_time_in_the_field_should_replace_the_own_time_of_an_earlier_write_of_the_same_transaction()
    {
        DeclareAll(null, hasField: true);
        A.Write(Insert("k", ("user", "ann")) with { ExpiresAt = Start + Second }, Update("k", ("until", Start + Day)));
        Pass(2 * Second);
        Assert.NotNull(A.Read("k"));
        Pass(Day);
        Assert.Null(A.Read("k"));
    }

    [Fact]
    public void A_patch_should_keep_the_time_that_a_write_gave_until_the_field_gets_one()
    {
        DeclareAll(3, hasField: true);
        A.Write(Insert("k", ("until", Start + 5)) with { ExpiresAt = Start + Day });
        Stream(A, B);
        Copy(B, C);
        C.Reopen();
        C.Write(Update("k", ("uses", 1)));
        Assert.Equal(Start + Day, C.Row("k")!.ExpiresAt);
        C.Write(Update("k", ("until", Start + Second)));
        Assert.Equal(Start + Second, C.Row("k")!.ExpiresAt);
    }

    [Fact]
    public void An_addition_should_move_the_time_in_the_field_and_null_should_give_way_to_the_expiration()
    {
        DeclareAll(3, hasField: true);
        A.Write(Insert("k", ("until", Start + Second)));
        A.Write(Update("k", ("until", Add(Day))) with { HasAdds = true });
        Assert.Equal(Start + Second + Day, A.Row("k")!.ExpiresAt);
        Pass(10);
        A.Write(Update("k", ("until", null)));
        Assert.Equal(A.Now + 3 * Second, A.Row("k")!.ExpiresAt);
    }

    [Fact]
    public void The_field_of_the_merged_record_should_decide_when_patches_cross()
    {
        DeclareAll(3, hasField: true);
        A.Write(Insert("k", ("until", Start + Second)), Insert("without"));
        Stream(A, B);
        Pass(10);
        A.Write(Update("k", ("until", Start + Day)), Update("without", ("until", Start + Day)));
        Pass(10);
        B.Write(Update("k", ("uses", 1)), Update("without", ("uses", 1)));
        foreach (var (from, to) in new[] { (A, B), (B, A), (B, C), (A, C) }) Stream(from, to);
        Assert.All(All, node => Assert.Equal((Start + Day, Start + Day), (node.Row("k")!.ExpiresAt, node.Row("without")!.ExpiresAt)));
    }

    [Theory]
    [InlineData(3d, null)]
    [InlineData(null, 3d)]
    public void A_record_should_have_the_time_of_its_writer_whatever_the_schema_of_another_node_says(double? atWriter, double? elsewhere)
    {
        DeclareAll(elsewhere);
        Declare(A, atWriter);
        var version = A.Write(Insert("k", ("x", 1))).Stamp.Version;
        Declare(A, elsewhere);
        Stream(A, B);
        Copy(A, C);
        Assert.All(All, node => Assert.Equal(version + atWriter * Second, node.Row("k")!.ExpiresAt));
    }

    [Fact]
    public void A_change_that_waited_for_its_time_should_keep_what_its_writer_fixed()
    {
        Declare(B, 3);
        A.Now += Day;
        A.Write(Insert("k"));
        Stream(A, B);
        B.Now += Day;
        B.Commit(new CommitRequest.ReleaseQuarantine());
        Assert.Null(B.Row("k")!.ExpiresAt);
    }

    [Fact]
    public void A_replayed_log_should_give_a_record_no_expiration_that_came_later()
    {
        A.Write(Insert("before"));
        Declare(A, 3);
        var version = A.Write(Insert("after")).Stamp.Version;
        using var restored = new TestDatabase(self: A.Name, withTable: false) { Now = A.Now };
        LogReplay.Run(restored.Engine, A.Engine, A.Now + Second, TestContext.Current.CancellationToken);
        Assert.Equal((null, version + 3 * Second), (restored.Row("before")!.ExpiresAt, restored.Row("after")!.ExpiresAt));
    }

    [Fact]
    public void A_node_that_evicted_a_record_before_it_heard_of_a_renewal_should_have_all_of_it()
    {
        DeclareAll(4);
        A.Write(Insert("k", ("user", "ann")));
        Stream(A, B);
        Pass(3 * Second);
        A.Write(Update("k", ("seen", 1)));
        Pass(2 * Second);
        Assert.Equal(1, Evict(B));
        Assert.Equal(0, B.Engine.Statistics.Rows[TestDatabase.Dogs]);
        B.Reopen();
        Copy(B, C);
        foreach (var node in new[] { B, C })
        {
            Stream(A, node);
            Assert.Equal(("id=k seen=1 user=ann", 1), (node.Read("k"), node.Engine.Statistics.Rows[TestDatabase.Dogs]));
            using var view = node.Engine.OpenView(node.Now);
            using var found = view.ScanIndex(node.Table, node.Table.Find("user")!, default);
            Assert.True(found.MoveNext());
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_patch_of_an_expired_record_should_bring_nothing_back_however_far_its_removal_is(int steps)
    {
        DeclareAll(4);
        A.Write(Insert("k", ("user", "ann"), ("n", 5)));
        Stream(A, B);
        Pass(Day);
        if (steps > 0) Evict(A);
        if (steps > 1) Settle(A);
        A.Write(Local(WriteMode.Patch, "k", ("n", Add(1))) with { HasAdds = true });
        Stream(A, B);
        Assert.Equal(("id=k n=1", "id=k n=1"), (A.Read("k"), B.Read("k")));
    }

    [Fact]
    public void The_values_of_an_expired_record_should_go_when_no_renewal_can_come_and_then_its_tombstone()
    {
        A.Write(Insert("k", ("user", "ann")) with { ExpiresAt = Start + Second });
        Pass(Day);
        Evict(A);
        A.Commit(new CommitRequest.Settle(Start + Second));
        Assert.Equal("id=k user=ann", Text(A.Row("k")!.Value));
        Settle(A);
        Assert.Equal("", Text(A.Row("k")!.Value));
        Pass(Day);
        Settle(A);
        Assert.Null(A.Row("k"));
    }

    [Fact]
    public void A_time_before_1970_should_have_passed_on_every_node()
    {
        A.Write(Insert("k") with { ExpiresAt = -5 });
        Stream(A, B);
        Assert.Equal((null, null), (A.Read("k"), B.Read("k")));
    }

    [Fact]
    public void An_original_should_be_told_each_time_and_a_far_one_where_its_expiration_must_not_apply()
    {
        A.Write(Insert("before"));
        Assert.Null(Sent(A, batches: false)[0].Changes[0].Change.ExpiresAt);
        Declare(A, 3);
        var version = A.Write(Insert("after")).Stamp.Version;
        Assert.Equal([8.64e15, version + 3 * Second], Sent(A, batches: false).Select(sent => sent.Changes[0].Change.ExpiresAt));
    }

    [Fact]
    public void A_change_that_states_no_time_should_get_it_from_the_merged_record_and_the_table()
    {
        DeclareAll(3, hasField: true);
        A.Commit(TestDatabase.FromOriginal(B.Name, B.Name, Start - 2, 1, Put("k", ("until", Start + Day)), Put("without")));
        A.Commit(TestDatabase.FromOriginal(B.Name, B.Name, Start - 1, 2, Patch("k", ("uses", 1))));
        Assert.Equal((Start + Day, Start - 2 + 3 * Second), (A.Row("k")!.ExpiresAt, A.Row("without")!.ExpiresAt));
    }

    [Fact]
    public void A_patch_of_a_record_that_was_deleted_on_one_node_alone_should_leave_it_whole_on_the_others()
    {
        var stamp = A.Write(Insert("k", ("user", "ann"))).Stamp;
        Stream(A, B);
        A.Commit(new CommitRequest.DeleteHere(TestDatabase.Dogs, [(KeyCodec.FromText("k"), stamp)]));
        A.Write(Local(WriteMode.Patch, "k", ("seen", 1)));
        Stream(A, B);
        Assert.Equal("id=k seen=1 user=ann", B.Read("k"));
    }
}
