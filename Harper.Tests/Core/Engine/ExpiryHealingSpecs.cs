using Harper.Core.Commit;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>Version 0.1.0 evicted a row by a tombstone with the row's stamp, and gave it each node's own time. The comparison heals that (rule 34).</summary>
public sealed class ExpiryHealingSpecs : ExpiryScenes
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_whole_record_should_win_over_half_of_it(bool wasPatched)
    {
        DeclareAll(4);
        var evicted = A.Write(Insert("k", ("user", "ann"))).Stamp;
        if (wasPatched) evicted = A.Write(Update("k", ("seen", 1))).Stamp;
        var renewed = A.Write(Update("k", ("seen", 2))).Stamp;
        Merge(B, (Remove("k"), evicted), (Patch("k", ("seen", 2)), renewed));
        Assert.Equal("id=k seen=2", B.Read("k"));
        Compare(A, B);
        Assert.Equal(("id=k seen=2 user=ann", "id=k seen=2 user=ann"), (A.Read("k"), B.Read("k")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_whole_record_should_win_over_a_tombstone_with_its_stamp(bool wasPatched)
    {
        var stamp = A.Write(Insert("k", ("user", "ann"))).Stamp;
        if (wasPatched) stamp = A.Write(Update("k", ("user", "ann"))).Stamp;
        Merge(B, (Remove("k"), stamp));
        Compare(A, B);
        Assert.Equal(("id=k user=ann", "id=k user=ann"), (A.Read("k"), B.Read("k")));
    }

    [Fact]
    public void A_delete_that_a_node_has_missed_should_win_all_the_same()
    {
        DeclareAll(4);
        A.Write(Insert("k", ("user", "ann")));
        Stream(A, B);
        Pass(1);
        B.Write(Delete("k"));
        Pass(1);
        A.Write(Update("k", ("seen", 1)));
        Stream(A, B);
        Compare(A, B);
        Assert.Equal(("id=k seen=1", "id=k seen=1"), (A.Read("k"), B.Read("k")));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void The_later_of_two_times_should_win_however_far_the_removal_is(int steps)
    {
        var stamp = A.Write(Insert("k", ("user", "ann"))).Stamp;
        Merge(B, (Put("k", ("user", "ann")) with { ExpiresAt = Start + Second }, stamp));
        Pass(Day);
        if (steps > 0) Evict(B);
        if (steps > 1) Settle(B);
        Compare(A, B);
        Assert.Equal(("id=k user=ann", "id=k user=ann"), (A.Read("k"), B.Read("k")));
        Assert.Equal(1, B.Engine.Statistics.Rows[TestDatabase.Dogs]);
    }

    [Fact]
    public void The_time_in_the_field_should_win_over_a_node_that_threw_it_away()
    {
        DeclareAll(null, hasField: true);
        var put = A.Write(Insert("k", ("until", Start + Second))).Stamp;
        var patch = A.Write(Update("k", ("uses", 1))).Stamp;
        Merge(B, (Put("k", ("until", Start + Second)), put), (Patch("k", ("id", "k"), ("uses", 1)), patch));
        Pass(Day);
        Compare(A, B);
        Assert.Equal((null, null), (A.Read("k"), B.Read("k")));
    }

    [Fact]
    public void An_eviction_in_the_copy_from_an_older_node_should_delete_nothing()
    {
        A.Write(Insert("k", ("user", "ann")));
        Merge(A, (Remove("k") with { ExpiresAt = Start }, new Stamp(Start + 1, B.Name)));
        Assert.Equal("id=k user=ann", A.Read("k"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_comparison_or_a_copy_should_not_count_an_addition_again_that_only_one_node_has_added_up(bool copies)
    {
        A.Write(Insert("k", ("n", 1)));
        A.Write(Update("k", ("n", Add(2))));
        Stream(A, B);
        Pass(1);
        Settle(A);
        if (copies) Copy(B, A);
        if (copies) Copy(A, B);
        else Compare(A, B);
        Assert.Equal(("id=k n=3", "id=k n=3"), (A.Read("k"), B.Read("k")));
    }

    private static void Merge(TestDatabase node, params (Change Change, Stamp Stamp)[] changes) =>
        node.Commit(new CommitRequest.MergeRows([.. changes.Select(each => new CopiedChange(each.Change, each.Stamp))], new("older")));
}
