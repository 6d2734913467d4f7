using Harper.Core.Consensus;
using Harper.Core.Identity;
using Xunit;

namespace Harper.Tests.Core.Consensus;

/// <summary>Which nodes vote, and that a majority founds one group and never two.</summary>
public sealed class VoterChoiceSpecs
{
    /// <param name="links"><c>ab</c>: both ways. <c>a&gt;b</c>: one way.</param>
    [Theory]
    [InlineData("ab ac bc", "a", "abc")]
    [InlineData("bc bd cd ab", "bcd", "bcd")]
    [InlineData("ab ac bc cd de", "abcde", "abc")]
    [InlineData("ab ac bc ad ae af de df ef", "abc", "abc")]
    [InlineData("ab ac ad", "ac", "ac")]
    [InlineData("ab ac ad cd", "ab", "acd")]
    [InlineData("b>a", "ab", "b")]
    [InlineData("a>b", "b", "b")]
    [InlineData("d>a d>b d>c ab ac bc", "d", "d")]
    public void The_voters_should_all_exchange_with_each_other_and_not_give_way_to_nodes_that_join(string links, string voters, string chosen)
    {
        var names = links.Where(char.IsLetter).Distinct().ToList();
        bool Sends(char from, char to) => from == to || links.Split(' ').Intersect([$"{from}{to}", $"{to}{from}", $"{from}>{to}"]).Any();
        var nodes = names.ToDictionary(Name, name => (Standing?)new Standing([.. names.Select(Name)], true, false, null)
        {
            Reach = new Reach
            {
                Apart = [.. names.Where(other => !Sends(name, other) || !Sends(other, name)).Select(Name)],
                Unfed = [.. names.Where(other => !Sends(name, other)).Select(Name)],
            },
        });

        Assert.Equal(chosen, string.Concat(VoterChoice.Of(nodes, voters.Select(Name).ToHashSet(), isUsed: true)));
    }

    [Fact]
    public void A_voter_should_stay_while_the_others_that_answer_are_no_majority()
    {
        var voters = "abc".Select(name => new Voter(Name(name), Guid.NewGuid())).ToArray();
        Assert.Null(Voter.Next([.. voters], [], name => name == Name('b'), voter => voter != voters[2]));
    }

    [Fact]
    public void A_majority_should_found_a_group_unless_the_absent_member_may_have_one()
    {
        var fresh = new Standing([.. "abc".Select(Name)], true, false, null) { Reach = new Reach() };
        var (away, edge) = (new Fellow(Name('a'), null, "refused"), new Fellow(Name('e'), null, "refused") { IsOuter = true });
        GroupStep Step(Fellow absent, Standing other) => Grouping.Decide(Name('b'), fresh, [absent, edge, new(Name('c'), other, null)]);

        Assert.IsType<GroupStep.Found>(Step(away, fresh));
        Assert.IsType<GroupStep.Wait>(Step(away with { IsUnmet = true }, fresh));
        Assert.IsType<GroupStep.Wait>(Step(away, fresh with { Reach = new Reach { MayKnowGroup = true } }));
        Assert.IsType<GroupStep.Wait>(Step(away, fresh with { Reach = null }));

        var founder = fresh with { Seat = SeatIn(new Group(Guid.NewGuid(), []), LogWeight.Unused) };
        Fellow[] joined = [away, new(Name('c'), fresh with { Seat = SeatIn(founder.Seat.Group, LogWeight.Empty) }, null)];
        Assert.IsType<GroupStep.Stay>(Grouping.Decide(Name('b'), founder, joined));
        Assert.IsType<GroupStep.Wait>(Grouping.Decide(Name('b'), founder with { Reach = new Reach { MayKnowGroup = true } }, joined));
    }

    [Fact]
    public void An_edge_that_brings_a_group_of_its_own_should_stand_still_alone()
    {
        var hub = new Standing([Name('a')], true, false, SeatIn(new Group(Guid.NewGuid(), []), LogWeight.Firm)) { Reach = new Reach() };
        var edge = hub with { Seat = SeatIn(new Group(Guid.NewGuid(), []), LogWeight.Firm), Reach = new Reach { IsOuter = true } };

        Assert.IsType<GroupStep.Stay>(Grouping.Decide(Name('a'), hub, [new(Name('e'), edge, null) { IsOuter = true }]));
        Assert.IsType<GroupStep.Split>(Grouping.Decide(Name('e'), edge, [new(Name('a'), hub, null)]));
    }

    /// <summary>Each node greets the others one by one, loses half of its greetings, and now and then forgets what it has heard, as at a start.</summary>
    [Fact]
    public void Exactly_one_group_should_come_to_decide_however_greetings_are_lost_or_late()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var (random, names) = (new Random(seed), "abcde"[..(2 + (seed % 4))].Select(Name).ToArray());
            var said = names.ToDictionary(name => name, _ => new Standing([.. names], true, false, null) { Reach = new Reach() });
            var heard = names.ToDictionary(name => name, name => names.Except([name]).Select(other => new Fellow(other, null, "cut")).ToArray());
            var greeted = names.ToDictionary(name => name, _ => 0);
            for (var turn = 0; turn < 600; turn++)
            {
                var (self, isRough) = (names[random.Next(names.Length)], turn < 200);
                var (fellows, next, seat) = (heard[self], greeted[self]++ % names.Length, said[self].Seat);
                if (next < fellows.Length)
                {
                    fellows[next] = !isRough || random.Next(2) == 0 ? new Fellow(fellows[next].Name, said[fellows[next].Name], null)
                        : fellows[next] with { Trouble = "cut", Heard = random.Next(5) == 0 ? null : fellows[next].Heard };
                    continue;
                }

                seat = Grouping.Decide(self, said[self], fellows) switch
                {
                    GroupStep.Found => SeatIn(new Group(new Guid(random.Next(), 0, 0, new byte[8]), []), LogWeight.Unused),
                    GroupStep.Join join => SeatIn(join.Group, LogWeight.Empty),
                    GroupStep.Leave => null,
                    GroupStep.Stay when seat!.Weight == LogWeight.Unused => seat with { Weight = LogWeight.Firm },
                    _ => seat,
                };
                said[self] = said[self] with { Seat = seat };
            }

            var firm = said.Values.Count(each => each.Seat?.Weight == LogWeight.Firm);
            Assert.True(firm == 1 && said.Values.DistinctBy(each => each.Seat?.Group.Id).Count() == 1, $"seed {seed}: {firm} groups decide");
        }
    }

    private static Seat SeatIn(Group group, LogWeight weight) => new(group, Guid.NewGuid(), Guid.NewGuid(), weight, 1, 1, 1, 1);

    private static NodeName Name(char name) => new($"{name}");
}
