using System.Collections.Concurrent;
using Harper.Actors.Membership;
using Harper.Core.Identity;
using Harper.Core.Time;

namespace Harper.Actors.Operations.Cluster;

/// <summary>
/// The changes for all nodes that a peer did not take from this one, as alarms. An alarm ends when the peer takes a change of the same subject. It also ends
/// after an hour, because this node does not hear of what an operator mends on the peer itself. Safe for any thread.
/// </summary>
internal sealed class MissedChanges(MembershipView view, IClock clock)
{
    private const double LifeMs = 3_600_000;
    private const int MaxAlarms = 1000, LongestReason = 500;

    private readonly ConcurrentDictionary<(NodeName Peer, string Subject), (string Reason, double At)> _missed = new();

    /// <param name="subject">What the change was about, such as <c>component 'shop'</c>.</param>
    /// <param name="reason">Why the peer did not take it; null: it did.</param>
    public void Note(NodeName peer, string subject, string? reason)
    {
        _missed.TryRemove((peer, subject), out _);
        if (reason is null) return;
        if (_missed.Count >= MaxAlarms) _missed.TryRemove(_missed.MinBy(missed => missed.Value.At));
        _missed[(peer, subject)] = (reason.Length > LongestReason ? reason[..LongestReason] + "..." : reason, clock.NowMs);
    }

    public IEnumerable<string> Alarms() =>
        from missed in _missed
        where clock.NowMs - missed.Value.At < LifeMs && view.Current.Plan.Find(missed.Key.Peer) is { Record: not null }
        orderby missed.Key.Peer.Value, missed.Key.Subject
        select $"{missed.Key.Peer} did not take {missed.Key.Subject}: {missed.Value.Reason}";
}
