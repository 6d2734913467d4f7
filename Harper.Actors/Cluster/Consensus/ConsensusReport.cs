using System.Text.Json;
using Harper.Core.Consensus;
using Harper.Core.Identity;
using Harper.Core.Metrics;

namespace Harper.Actors.Consensus;

/// <summary>The consensus in <c>cluster_status</c>, its alarms and its metrics.</summary>
internal static class ConsensusReport
{
    /// <summary>An election may take this long, and is no reason for an alarm.</summary>
    private static readonly TimeSpan ElectionPatience = TimeSpan.FromSeconds(5);

    public static bool ReachesMajority(SeatKeeper keeper) => keeper.IsVoter && keeper.Raft?.Log.Voters is { } voters
        ? voters.Count(keeper.IsReachable) > voters.Length / 2
        : keeper.Fellows.Hubs.Any() || keeper.Fellows.All.All(fellow => fellow.Trouble is null);

    /// <summary>Why this node has no leader to ask.</summary>
    public static string Problem(SeatKeeper keeper)
    {
        if (keeper.Fault is { } fault) return fault;
        if (keeper.IsVoter) return keeper.Delay ?? WhyNoLeader(keeper);
        if (keeper.Fellows.Hubs.Select(hub => hub.Name).ToList() is [var nearest, ..]) return $"this node does not vote, and {nearest} knows no leader";
        return (keeper.Fellows.Flows.IsOuter ? null : keeper.Delay) ?? WhyNoHub(keeper, _ => true);
    }

    public static string WhyNoHub(SeatKeeper keeper, Func<NodeName, bool> through) => "this node does not vote, and no hub can ask for it" + string.Concat(
        from fellow in keeper.Fellows.All
        where !fellow.IsOuter && through(fellow.Name)
        let trouble = keeper.Fellows.LinkTo(fellow.Name).Trouble
        select $"; {fellow.Name}: {trouble ?? (fellow.Heard is { Reach: null } ? "it is older, so upgrade it" : "it knows no voters yet")}");

    private static string WhyNoLeader(SeatKeeper keeper)
    {
        if (keeper.Raft?.LeaderName is { } leader && leader != keeper.Self && keeper.Fellows.LinkTo(leader).Trouble is { } trouble)
            return $"this node cannot reach the leader, {leader} ({trouble})";
        if (keeper.Raft?.Log is not { Voters: { IsEmpty: false } voters } log) return "this node waits for a leader to make it a voter";
        var absent = voters.Where(voter => !keeper.IsReachable(voter)).Select(voter => voter.Name).ToList();
        var catchingUp = (
            from name in absent
            let reason = name == keeper.Self ? null : keeper.Fellows.WhyNotReady(name)
            where reason is not null
            select $"{name} ({reason})").ToList();
        var shortfall = (voters.Length / 2) + 1 - (voters.Length - absent.Count);
        if (shortfall > 0 && catchingUp.Count >= shortfall)
        {
            return $"the quorum needs a voter that is still catching up: {string.Join(", ", catchingUp)}. "
                + "Retry shortly. If this persists, check that node's log and the link to it";
        }

        var missing = absent.ConvertAll(name => $"{name} ({WhyAbsent(keeper, name) ?? "it has lost its log"})");
        if (missing.Count == 0) return "the voters are electing a leader";
        return voters.Length - missing.Count > voters.Length / 2
            ? $"this node cannot reach {string.Join(", ", missing)}: either the leader is there, or the voters are electing a leader"
            : $"there is no majority: this node reaches {voters.Length - missing.Count} of {voters.Length} voters, and not {string.Join(", ", missing)}. "
                + RemedyFor(keeper, absent, voters.FirstOrDefault(voter => voter.Life == log.Life).Name);
    }

    private static string RemedyFor(SeatKeeper keeper, List<NodeName> absent, NodeName votedAs)
    {
        if (votedAs is { Value: not null } && votedAs != keeper.Self)
            return $"This node voted as {votedAs}. If the others have new names too, give each with move_node, and then send reset_consensus";
        return absent.TrueForAll(keeper.WasRemoved)
            ? "They have been removed from the cluster, so run reset_consensus now"
            : "Bring them back, or give their new addresses with move_node. If they are lost for good, use remove_node and then reset_consensus";
    }

    private static string? WhyAbsent(SeatKeeper keeper, NodeName voter) =>
        voter == keeper.Self ? null : keeper.Fellows.WhyNotReady(voter) ?? keeper.Fellows.LinkTo(voter).Trouble;

    /// <summary>This node needs a leader, and has had none for longer than an election takes.</summary>
    public static bool LacksLeader(SeatKeeper keeper) => (keeper.Raft is not null || keeper.IsWanted) && keeper.Leaderless > ElectionPatience;

    public static IEnumerable<string> Alarms(SeatKeeper keeper)
    {
        if (keeper.Raft is null && !keeper.IsWanted && !keeper.HasFailed) yield break;
        if (keeper.Fault is { } fault) yield return $"Agreed tables and locks stand still: {fault}.";
        else if (LacksLeader(keeper))
            yield return $"Agreed tables and locks stand still: {Problem(keeper)}.";
    }

    public static void Write(Utf8JsonWriter json, SeatKeeper keeper)
    {
        var raft = keeper.Raft;
        var reach = keeper.Reach;
        var leader = raft?.LeaderName ?? reach.Leader;
        json.WriteStartObject("consensus");
        json.WriteString("group", raft?.Log.Group.Id.ToString());
        json.WriteString("state", keeper.IsSplit ? "split" : leader == keeper.Self ? "leader" : reach.Distance == 0 ? leader is null ? "candidate" : "follower"
            : reach.IsOuter || reach.Distance < Reach.Unreached ? "attached" : raft is null ? "founding" : "joining");
        json.WriteString("leader", leader?.Value);
        json.WriteNumber("term", reach.Term);
        json.WriteBoolean("majority", Decides(keeper));
        json.WriteNumber("committed", raft?.Log.Committed ?? 0);
        json.WriteNumber("applied", raft?.Machines.Applied ?? 0);
        json.WriteStartArray("voters");
        foreach (var (name, isReachable) in VotersOf(keeper, reach).Order())
        {
            json.WriteStartObject();
            json.WriteString("name", name.Value);
            json.WriteBoolean("reachable", isReachable);
            if (isReachable && RoundTripMs(keeper, name, leader) is { } time) json.WriteNumber("leader_round_trip_ms", Math.Round(time, 1));
            json.WriteEndObject();
        }

        json.WriteEndArray();
        if (keeper.Placement.Preference.Current.Nodes is { IsEmpty: false } preferred)
        {
            json.WriteStartArray("preferred_leaders");
            foreach (var name in preferred) json.WriteStringValue(name.Value);
            json.WriteEndArray();
        }

        if (!Decides(keeper)) json.WriteString("problem", Problem(keeper));
        json.WriteEndObject();
    }

    public static void AddTo(MetricReading reading, SeatKeeper keeper)
    {
        reading.Add(MetricCatalogue.ConsensusMajority, Decides(keeper) ? 1 : 0);
        if (keeper.Raft is not { } raft || !keeper.IsVoter) return;
        reading.Add(MetricCatalogue.ConsensusLeader, raft.LeaderName == keeper.Self ? 1 : 0);
        reading.Add(MetricCatalogue.ConsensusTerm, raft.Log.Term);
        foreach (var voter in raft.Log.Voters) reading.Add(MetricCatalogue.ConsensusVoter, keeper.IsReachable(voter) ? 1 : 0, voter.Name.Value);
    }

    /// <summary>As the voter has measured it.</summary>
    private static double? RoundTripMs(SeatKeeper keeper, NodeName voter, NodeName? leader)
    {
        var times = voter == keeper.Self
            ? keeper.Fellows.RoundTripsMs
            : keeper.Fellows.All.FirstOrDefault(peer => peer.Name == voter)?.Says?.Candidacy?.RoundTripsMs;
        return leader is { } name && times?.GetValueOrDefault(name) is > 0 and var time ? time : null;
    }

    private static bool Decides(SeatKeeper keeper) => keeper.Fault is null && keeper.HasLeader;

    /// <summary>A node that does not vote reaches the voters through its hub. One that waits for its log lists none.</summary>
    private static IEnumerable<(NodeName, bool)> VotersOf(SeatKeeper keeper, Reach reach) => reach.Distance == 0
        ? (keeper.Raft?.Log.Voters ?? []).Select(voter => (voter.Name, keeper.IsReachable(voter)))
        : reach.Voters.Contains(keeper.Self) ? [] : reach.Voters.Select(name => (name, reach.Leader is not null));
}
