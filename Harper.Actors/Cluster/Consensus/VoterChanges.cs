using System.Collections.Concurrent;
using System.Diagnostics;
using Harper.Core.Consensus;
using Harper.Core.Identity;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Consensus;

/// <summary>At the leader: adds and removes voters until they are those of <see cref="VoterChoice"/>.</summary>
internal sealed class VoterChanges(ConsensusParts parts)
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(8);

    /// <summary>How long the leader's list of members may lag behind a voter's coming or going.</summary>
    private static readonly TimeSpan GossipPatience = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<NodeName, long> _retired = new();
    private readonly Dictionary<NodeName, long> _unknown = [];
    private readonly Learners _learners = new(parts.Log);

    public void Forget() => _retired.Clear();

    /// <summary>Takes a node that is about to be removed out of the voters, while it still answers.</summary>
    public Task RetireAsync(RaftGroup raft, Leadership lead, NodeName name, CancellationToken cancellation)
    {
        _retired[name] = Stopwatch.GetTimestamp();
        return raft.ChangeVotersAsync(lead, voters => Voter.Next(voters, [], voter => voter == name), cancellation);
    }

    /// <returns>Whether all that are chosen vote now.</returns>
    public async Task<bool> FollowMembersAsync(RaftGroup raft, Leadership lead, Standing own, IReadOnlyList<Fellow> fellows)
    {
        var chosen = Choose([.. raft.Log.Voters.Select(voter => voter.Name)], own, fellows);
        var seats = fellows.Where(fellow => fellow.Says?.Seat?.Group.Id == lead.Group)
            .ToDictionary(fellow => new Voter(fellow.Name, fellow.Says!.Seat!.Life), fellow => fellow.Says!.Seat!);
        var joining = seats.Where(seat => !IsOut(seat.Key.Name) && !raft.Log.Voters.Contains(seat.Key));
        List<Voter> present = [.. seats.Keys.Except(_learners.CatchUp(raft, lead, joining))];
        using var deadline = new CancellationTokenSource(Deadline);
        try
        {
            while (await raft.ChangeVotersAsync(lead, voters => Voter.Next(voters, present, IsOut, Answers), deadline.Token).ConfigureAwait(false))
                parts.Log.LogInformation("The voters are {Voters}", string.Join(", ", raft.Log.Voters.Select(voter => voter.Name)));
        }
        catch (Exception failure) when (failure is NotLeadingException or UndecidedException or OperationCanceledException)
        {
            // The next look, here or at the next leader, goes on from the voters that are in the log then.
        }

        return chosen.IsSubsetOf(raft.Log.Voters.Select(voter => voter.Name));

        bool IsOut(NodeName name) => !chosen.Contains(name) || _retired.ContainsKey(name);

        bool Answers(Voter voter) => voter.Life == raft.Log.Life || present.Contains(voter);
    }

    private HashSet<NodeName> Choose(HashSet<NodeName> voters, Standing own, IReadOnlyList<Fellow> fellows)
    {
        var records = parts.View.Current.Records;
        foreach (var (name, at) in _retired)
            if (records.IsRemoved(name) || Stopwatch.GetElapsedTime(at) > GossipPatience) _retired.TryRemove(name, out _);
        var strangers = voters.Where(name => name != parts.Self && fellows.All(fellow => fellow.Name != name)).ToList();
        foreach (var name in _unknown.Keys.Except(strangers).ToList()) _unknown.Remove(name);
        foreach (var name in strangers) _unknown.TryAdd(name, Stopwatch.GetTimestamp());
        var nodes = fellows.Append(new Fellow(parts.Self, own, null) { IsOuter = own.Reach!.IsOuter })
            .Concat(strangers.Where(name => Stopwatch.GetElapsedTime(_unknown[name]) < GossipPatience).Select(name => new Fellow(name, null, null)))
            .Where(node => (!node.IsOuter || MayBeOlder(node)) && (node.Says is not null || voters.Contains(node.Name)))
            .Where(node => !HasLeft(node.Name))
            .ToDictionary(node => node.Name, node => node.Says);

        // An older node can ask the leader only as a voter, so it keeps the vote that it has.
        var older = fellows.Where(MayBeOlder).Select(fellow => fellow.Name)
            .Where(name => nodes.ContainsKey(name) && (voters.Contains(name) || !own.Reach.Apart.Contains(name)));
        return [.. VoterChoice.Of(nodes, voters, isUsed: own.Seat?.Weight == LogWeight.Firm), .. older];

        static bool MayBeOlder(Fellow node) => node is { Heard.Reach: null } or { Heard: null, IsOuter: true };

        bool HasLeft(NodeName name) =>
            records.IsRemoved(name) || _retired.ContainsKey(name) || records.Find(name) is { IsLeaving: true } or { Hubs.IsEmpty: false };
    }
}
