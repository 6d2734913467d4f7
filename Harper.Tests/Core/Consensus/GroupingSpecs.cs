using Harper.Core.Consensus;
using Harper.Core.Identity;
using Xunit;

namespace Harper.Tests.Core.Consensus;

/// <summary>Who founds, joins and leaves a group of voters, and which voter comes or goes next.</summary>
public sealed class GroupingSpecs
{
    private static readonly NodeName A = new("a"), B = new("b"), C = new("c");
    private static readonly Standing Seatless = new([A, B, C], Wants: true, Unsettled: false, Seat: null);
    private static readonly Group One = new(Guid.NewGuid(), []), Other = new(Guid.NewGuid(), []);

    [Fact]
    public void Of_members_that_all_want_a_group_only_the_first_should_found_it() => Assert.Equal(
        [A], Seatless.Members.Where(self => Grouping.Decide(self, Seatless, [.. Seatless.Members.Remove(self).Select(name => Says(name, Seatless))])
            is GroupStep.Found));

    [Fact]
    public void No_group_should_be_founded_while_a_member_might_have_one()
    {
        Fellow[] doubtful =
        [
            new(C, null, "refused"), new(C, Seatless, "it is silent"), Says(C, Seatless with { Unsettled = true }),
            Says(C, Seatless with { Members = [A, B, C, new NodeName("d")] }),
        ];
        Assert.All(doubtful, fellow => Assert.Contains(
            "and c ", Assert.IsType<GroupStep.Wait>(Grouping.Decide(A, Seatless, [Says(B, Seatless), fellow])).Reason, StringComparison.Ordinal));
    }

    [Fact]
    public void A_first_member_that_has_lost_its_log_should_join_and_not_found() =>
        Assert.Equal(new GroupStep.Join(One), Grouping.Decide(A, Seatless, [Says(B, In(One)), new(C, null, "refused")]));

    [Fact]
    public void Two_groups_that_have_decided_should_both_stand_still_until_one_takes_the_place_of_both()
    {
        Assert.Equal([B], Assert.IsType<GroupStep.Split>(Grouping.Decide(A, In(One), [Says(B, In(Other))])).Others);
        var successor = In(Grouping.Successor(Guid.NewGuid(), [In(One).Seat!, In(Other).Seat!]));
        Assert.IsType<GroupStep.Stay>(Grouping.Decide(A, successor, [Says(B, In(Other))]));
        Assert.False(Assert.IsType<GroupStep.Leave>(Grouping.Decide(B, In(Other), [Says(A, successor)])).OnlyIfLight);
    }

    [Fact]
    public void Two_resets_of_one_group_should_not_replace_each_other()
    {
        var (first, second) = (Grouping.Successor(Guid.NewGuid(), [In(One).Seat!]), Grouping.Successor(Guid.NewGuid(), [In(One).Seat!]));
        Assert.IsType<GroupStep.Split>(Grouping.Decide(A, In(first), [Says(B, In(second))]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Of_two_groups_exactly_one_should_give_way_if_one_has_decided_nothing(bool isOtherFirm)
    {
        var (a, b) = (In(One, LogWeight.Unused), In(Other, isOtherFirm ? LogWeight.Firm : LogWeight.Unused));
        GroupStep[] steps = [Grouping.Decide(A, a, [Says(B, b)]), Grouping.Decide(B, b, [Says(A, a)])];
        Assert.True(Assert.Single(steps.OfType<GroupStep.Leave>()).OnlyIfLight);
        var (stays, name, other) = steps[0] is GroupStep.Leave ? (b, B, A) : (a, A, B);
        Assert.True(isOtherFirm ? steps[1] is GroupStep.Stay : steps.Any(step => step is GroupStep.Wait));
        Assert.IsType<GroupStep.Stay>(Grouping.Decide(name, stays, [Says(other, In(stays.Seat!.Group, LogWeight.Empty))]));
    }

    [Fact]
    public void A_reset_should_be_refused_where_another_node_knows_more_or_might()
    {
        Assert.Null(Grouping.WhyNoReset(In(One), [Says(B, In(One)), Says(C, Seatless)]));
        Assert.StartsWith("b knows", Grouping.WhyNoReset(In(One), [Says(B, In(One, last: 11))]), StringComparison.Ordinal);
        Assert.StartsWith("b knows", Grouping.WhyNoReset(Seatless, [Says(B, In(One))]), StringComparison.Ordinal);
        Assert.Contains("remove_node", Grouping.WhyNoReset(In(One), [new(B, In(One), "refused")]), StringComparison.Ordinal);
    }

    [Fact]
    public void A_new_log_should_begin_above_the_old_one_even_if_the_clock_is_behind() =>
        Assert.InRange(Grouping.FirstIndex(1, [In(One, last: 5_000_000).Seat!]), 1_000_000_000, long.MaxValue);

    [Fact]
    public void A_voter_with_another_log_should_go_before_it_comes_again()
    {
        var (a, b, reborn) = (new Voter(A, Guid.NewGuid()), new Voter(B, Guid.NewGuid()), new Voter(B, Guid.NewGuid()));
        Assert.Equal([a], Voter.Next([a, b], [reborn], _ => false)!.Value);
        Assert.Equal([a, reborn], Voter.Next([a], [reborn], _ => false)!.Value);
        Assert.Null(Voter.Next([a, b], [], _ => false));
        Assert.Null(Voter.Next([a], [b], _ => true));
    }

    [Fact]
    public void A_standing_should_be_read_as_it_was_written_and_not_when_it_is_cut()
    {
        var packed = (In(new Group(Guid.NewGuid(), [One.Id])) with { SetBackRun = Guid.NewGuid() }).Write(new Packer()).Packed;
        Assert.Equal(packed.ToArray(), Standing.Read(new Unpacker(packed)).Write(new Packer()).Packed.ToArray());
        for (var length = 0; length < packed.Length; length++) Assert.Throws<InvalidDataException>(() => Standing.Read(new Unpacker(packed[..length])));
    }

    private static Fellow Says(NodeName name, Standing standing) => new(name, standing, null);

    private static Standing In(Group group, LogWeight weight = LogWeight.Firm, long last = 10) =>
        Seatless with { Seat = new Seat(group, Guid.NewGuid(), Guid.NewGuid(), weight, 1, 1, 1, last) };
}
