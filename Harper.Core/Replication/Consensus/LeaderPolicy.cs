using Harper.Core.Identity;

namespace Harper.Core.Consensus;

internal sealed record LeaderMove(NodeName To, string Reason, MoveBackoff Backoff);

/// <summary>Decides during one term whether the leader should move (ADR 52). One thread at a time may use it.</summary>
internal sealed class LeaderPolicy(NodeName leader, MoveBackoff backoff, long electedAtMs)
{
    private const int PeriodMs = 5000, PeriodsNeeded = 3, FewestRequests = 3;

    /// <summary>A preferred node must stay available for this long, so that one in a crash loop is not chosen.</summary>
    private const int StableMs = 5000;

    private readonly long _electedAtMs = electedAtMs;
    private readonly Dictionary<NodeName, long> _requests = [];
    private readonly Queue<List<NodeName>> _periods = [];
    private long _periodBeganAtMs = electedAtMs, _preferredSinceMs;
    private NodeName? _preferred;

    public void Count(NodeName sender, long requests) => _requests[sender] = _requests.GetValueOrDefault(sender) + requests;

    /// <summary>Returns null if the leader stays. A move that fails is proposed again after its conditions have held once more.</summary>
    public LeaderMove? Decide(LeaderCandidates candidates, long nowMs)
    {
        if (nowMs - _periodBeganAtMs >= PeriodMs) EndPeriod(candidates, nowMs);
        if (candidates.Preferred != _preferred) (_preferred, _preferredSinceMs) = (candidates.Preferred, nowMs);
        if (_preferred is not { } preferred) return FollowWorkload(nowMs - _electedAtMs);
        if (preferred == leader || nowMs - _preferredSinceMs < StableMs) return null;
        _preferredSinceMs = nowMs;
        return new LeaderMove(preferred, "it is a preferred leader", default);
    }

    private void EndPeriod(LeaderCandidates candidates, long nowMs)
    {
        _periods.Enqueue(_requests.Values.Sum() < FewestRequests ? [] : [.. candidates.NearWorkload(_requests)]);
        if (_periods.Count > PeriodsNeeded) _periods.Dequeue();
        _requests.Clear();
        _periodBeganAtMs = nowMs;
    }

    private LeaderMove? FollowWorkload(long ledForMs)
    {
        if (_periods.Count < PeriodsNeeded || ledForMs < backoff.HoldMs) return null;
        var steady = _periods.Last().FindAll(node => _periods.All(period => period.Contains(node)));
        if (steady is not [var busiest, ..]) return null;
        _periods.Clear();
        return new LeaderMove(busiest, "nearly all requests come from its region", backoff.AfterMove(ledForMs));
    }
}
