using System.Collections.Immutable;
using Harper.Core.Consensus;
using Harper.Core.Identity;
using Xunit;

namespace Harper.Tests.Core.Consensus;

/// <summary>Simulates a cluster second by second. The first letter of a node's name is its region.</summary>
public sealed class LeaderPolicySpecs
{
    private static readonly NodeName A1 = new("a1"), A2 = new("a2"), B1 = new("b1"), B2 = new("b2"), C1 = new("c1");
    private static readonly HashSet<NodeName> All = [A1, A2, B1, B2, C1];

    private readonly HashSet<NodeName> _down = [], _unwilling = [];
    private readonly List<int> _movedAt = [];
    private LeaderPreference _preference = LeaderPreference.None;
    private LeaderPolicy _policy = new(A1, default, 0);
    private NodeName _leader = A1;
    private int _second;

    [Fact]
    public void The_leader_should_follow_the_workload_to_a_distant_region_within_30_seconds()
    {
        Run(63, (A1, 100));
        Run(30, (A1, 2), (B1, 20), (B2, 30));
        Assert.Equal(B2, _leader);
        Run(30, (C1, 1));
        Assert.Equal(C1, _leader);
    }

    [Fact]
    public void The_leader_should_stay_when_idle_under_mixed_load_and_within_its_region()
    {
        Run(600);
        Run(600, (A2, 100));
        Run(600, (B1, 50), (C1, 50));
        var random = new Random(7);
        for (var i = 0; i < 3600; i++) Run(1, (A1, random.Next(40)), (B1, random.Next(100)));
        Assert.Empty(_movedAt);
    }

    [Fact]
    public void A_workload_that_alternates_should_move_the_leader_less_and_less()
    {
        for (var i = 0; i < 240; i++) Run(30, (i % 2 == 0 ? B1 : C1, 10));
        var stays = _movedAt.Zip(_movedAt.Skip(1), (from, to) => to - from).ToList();
        Assert.InRange(stays.Count, 6, 20);
        Assert.All(stays.Skip(5), stay => Assert.True(stay >= 600));
    }

    [Fact]
    public void The_first_available_preferred_node_should_lead_whatever_the_workload()
    {
        _preference = _preference.Next([B1, B2, A2], nowMs: 1);
        _down.Add(B1);
        _unwilling.Add(B2);
        Run(60, (C1, 100));
        Assert.Equal(A2, _leader);

        for (var i = 0; i < 20; i++)
        {
            _down.SymmetricExceptWith([B1]);
            Run(3);
        }

        Assert.Equal(A2, _leader);
        _down.Clear();
        Run(7);
        Assert.Equal((B1, 2), (_leader, _movedAt.Count));
    }

    [Fact]
    public void A_manual_transfer_should_hold_for_ten_minutes()
    {
        _policy = new LeaderPolicy(A1, MoveBackoff.AfterManualTransfer, 0);
        Run(700, (C1, 100));
        Assert.Equal([600], _movedAt);
    }

    [Fact]
    public void A_successor_should_need_a_majority_that_supports_the_transfer()
    {
        Assert.Equal([A2, B1, B2, C1], Candidates().Successors);
        _down.UnionWith([B1, B2, C1]);
        Assert.Empty(Candidates().Successors);
    }

    private void Run(int seconds, params (NodeName Sender, int Requests)[] load)
    {
        for (var end = _second + seconds; _second < end; _second++)
        {
            foreach (var (sender, requests) in load) _policy.Count(sender, requests);
            if (_policy.Decide(Candidates(), _second * 1000L) is not { } move) continue;
            (_leader, _policy) = (move.To, new LeaderPolicy(move.To, move.Backoff, _second * 1000L));
            _movedAt.Add(_second);
        }
    }

    private LeaderCandidates Candidates() =>
        new(_leader, All, All.Except([_leader, .. _down]).ToDictionary(node => node, GreetingOf), _preference);

    private Candidacy GreetingOf(NodeName node)
    {
        var times = All.Except([node, .. _down]).ToImmutableDictionary(other => other, other => other.Value[0] == node.Value[0] ? 0.4 : 80);
        var sent = new Candidacy(!_unwilling.Contains(node), times, _preference).Write(new Packer());
        return Candidacy.Read(new Unpacker(sent.Packed));
    }
}
