using System.Text.Json;
using Harper.Core.Metrics;

namespace Harper.Actors.Consensus;

/// <summary>The consensus in <c>cluster_status</c>, its alarms and its metrics.</summary>
internal static class ConsensusReport
{
    /// <summary>An election may take this long, and is no reason for an alarm.</summary>
    private static readonly TimeSpan ElectionPatience = TimeSpan.FromSeconds(5);

    public static bool ReachesMajority(SeatKeeper keeper) =>
        keeper.Raft?.Log.Voters is not { } voters ? keeper.Fellows.All.All(fellow => fellow.Trouble is null)
        : voters.IsEmpty || voters.Count(keeper.IsReachable) > voters.Length / 2;

    public static string WhyNoLeader(SeatKeeper keeper)
    {
        if (keeper.Raft?.LeaderName is { } leader && leader != keeper.Self && keeper.Fellows.LinkTo(leader).Trouble is { } trouble)
            return $"this node cannot reach the leader, {leader} ({trouble})";
        if (keeper.Raft?.Log.Voters is not { IsEmpty: false } voters) return "this node waits for a leader to make it a voter";
        var missing = voters.Where(voter => !keeper.IsReachable(voter)).Select(voter =>
            $"{voter.Name} ({(voter.Name == keeper.Self ? null : keeper.Fellows.LinkTo(voter.Name).Trouble) ?? "it has lost its log"})").ToList();
        return voters.Length - missing.Count > voters.Length / 2 ? "the voters are electing a leader"
            : $"there is no majority: this node reaches {voters.Length - missing.Count} of {voters.Length} voters, and not {string.Join(", ", missing)}";
    }

    public static IEnumerable<string> Alarms(SeatKeeper keeper)
    {
        if (keeper.Raft is null && !keeper.IsWanted && !keeper.HasFailed) yield break;
        if (keeper.Fault is { } fault) yield return $"Agreed tables and locks stand still: {fault}.";
        else if (keeper.Leaderless > ElectionPatience)
            yield return $"Agreed tables and locks stand still: {Problem(keeper)}. Bring the nodes back, or see reset_consensus if they are lost for good.";
    }

    public static void Write(Utf8JsonWriter json, SeatKeeper keeper)
    {
        var raft = keeper.Raft;
        var (leader, voters) = (raft?.LeaderName, raft?.Log.Voters ?? []);
        json.WriteStartObject("consensus");
        json.WriteString("group", raft?.Log.Group.Id.ToString());
        json.WriteString("state", keeper.IsSplit ? "split" : raft is null ? "founding" : leader == keeper.Self ? "leader"
            : voters.All(voter => voter.Life != raft.Log.Life) ? "joining" : leader is null ? "candidate" : "follower");
        json.WriteString("leader", leader?.Value);
        json.WriteNumber("term", raft?.Log.Term ?? 0);
        json.WriteBoolean("majority", Decides(keeper));
        json.WriteNumber("committed", raft?.Log.Committed ?? 0);
        json.WriteNumber("applied", raft?.Machines.Applied ?? 0);
        json.WriteStartArray("voters");
        foreach (var voter in voters.OrderBy(voter => voter.Name))
        {
            json.WriteStartObject();
            json.WriteString("name", voter.Name.Value);
            json.WriteBoolean("reachable", keeper.IsReachable(voter));
            json.WriteEndObject();
        }

        json.WriteEndArray();
        if (!Decides(keeper)) json.WriteString("problem", Problem(keeper));
        json.WriteEndObject();
    }

    public static void AddTo(MetricReading reading, SeatKeeper keeper)
    {
        reading.Add(MetricCatalogue.ConsensusMajority, Decides(keeper) ? 1 : 0);
        if (keeper.Raft is not { } raft) return;
        reading.Add(MetricCatalogue.ConsensusLeader, raft.LeaderName == keeper.Self ? 1 : 0);
        reading.Add(MetricCatalogue.ConsensusTerm, raft.Log.Term);
        foreach (var voter in raft.Log.Voters) reading.Add(MetricCatalogue.ConsensusVoter, keeper.IsReachable(voter) ? 1 : 0, voter.Name.Value);
    }

    private static bool Decides(SeatKeeper keeper) => keeper.Fault is null && keeper.HasLeader;

    private static string Problem(SeatKeeper keeper) => keeper.Fault ?? keeper.Delay ?? WhyNoLeader(keeper);
}
