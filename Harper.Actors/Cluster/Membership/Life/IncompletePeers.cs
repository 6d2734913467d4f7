using Harper.Actors.Cluster;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Actors.Membership;

/// <summary>Finds the peers that need this node because their replicas are incomplete. What they confirmed earlier does not show that.</summary>
internal sealed class IncompletePeers(LifeParts parts)
{
    public const string Operation = "incomplete_replicas";

    /// <summary>A drain asks many times a second, and anybody may call the probe.</summary>
    private const long ReuseMs = 500;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private Task<string[]>? _last;
    private long _askedAt;

    /// <summary>Why this node should not stop or leave. Empty: each incomplete peer has another complete source.</summary>
    public Task<string[]> ObstaclesAsync(CancellationToken cancellation)
    {
        lock (_lock)
        {
            var now = Environment.TickCount64;
            if (_last is null || (_last.IsCompleted && now - _askedAt > ReuseMs)) (_last, _askedAt) = (Task.Run(AskAllAsync, CancellationToken.None), now);
            return _last.WaitAsync(cancellation);
        }
    }

    private async Task<string[]> AskAllAsync()
    {
        var reachable = parts.Board.All.Where(peer => peer.IsReachable && !peer.Plan.IsLeaf);
        var answers = await Task.WhenAll(reachable.Select(peer => AskAsync(peer.Plan))).ConfigureAwait(false);
        return
        [
            .. from ofDatabase in answers.SelectMany(answer => answer).GroupBy(replica => replica.Database)
               where ofDatabase.All(replica => replica.IsIncomplete)
               select $"{ofDatabase.First().Peer} has an incomplete replica of '{ofDatabase.Key}', and no other complete one is reachable",
        ];
    }

    private async Task<List<(NodeName Peer, string Database, bool IsIncomplete)>> AskAsync(PeerPlan peer)
    {
        var shared = peer.Links.Values.Where(link => link is { Sends.IsNone: false, Rows: null, Database.IsSystem: false })
            .Select(link => link.Database.Value).ToList();
        HashSet<string?> incomplete = [];
        try
        {
            if (shared.Count > 0 && !parts.Others.IsOriginal(peer.Peer))
            {
                var answer = await parts.Others.CallAsync(peer.Peer, new { Operation, Databases = shared }, Deadline, default).ConfigureAwait(false);
                incomplete = [.. answer.GetProperty("incomplete").EnumerateArray().Select(name => name.GetString())];
            }
        }
        catch (PeerCallException failure)
        {
            // An earlier release cannot tell, and counts as it always has.
            if (!failure.SaysUnknown(Operation)) return [];
        }

        return shared.ConvertAll(database => (peer.Peer, database, incomplete.Contains(database)));
    }
}
