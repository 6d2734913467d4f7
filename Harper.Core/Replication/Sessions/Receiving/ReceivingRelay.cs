using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>What a receiving session knows of nodes other than its peer.</summary>
[WrittenBy(typeof(ReceivingRelay))]
internal sealed record RelayState
{
    /// <summary>Nodes whose changes of this database should come here, reachable or not.</summary>
    public ImmutableHashSet<NodeName> Members { get; init; } = [];

    /// <summary>The other peers that send their own changes directly.</summary>
    public ImmutableHashSet<NodeName> Direct { get; init; } = [];

    /// <summary>The names in the last map of origins (141).</summary>
    public ImmutableHashSet<NodeName> Mapped { get; init; } = [];

    /// <summary>Origins of which the peer passed on changes that it cannot have.</summary>
    public ImmutableHashSet<NodeName> Distrusted { get; init; } = [];

    /// <summary>The refused change of each distrusted origin.</summary>
    public ImmutableList<Stamp> Refused { get; init; } = [];

    /// <summary>Origins whose unasked changes raise no alarm, or no further one. The set only grows.</summary>
    public ImmutableHashSet<NodeName> Reported { get; init; } = [];

    /// <summary>The origins whose changes should not come from this peer.</summary>
    public ImmutableHashSet<NodeName> Unwanted => Distrusted.IsEmpty ? Direct : Direct.Union(Distrusted);
}

/// <summary>
/// Judges changes that a peer passes on in another node's name. They are taken only when they were asked for and can be true (rule 18, ADR 0012).
/// </summary>
internal static class ReceivingRelay
{
    public static void OnDirect(ReceivingSteps step, ImmutableHashSet<NodeName> others)
    {
        step.Relay = step.Relay with { Direct = others };
        if (step.State.Phase == ReceivingPhase.Streaming) step.Dialect.OnDirect(step);
    }

    public static void OnMembers(ReceivingSteps step, ImmutableHashSet<NodeName> members)
    {
        step.Relay = step.Relay with { Members = members };
        step.Dialect.OnMembers(step);
    }

    public static void OnMap(ReceivingSteps step, ControlFrame.NodeNameToIdMap map) => step.Relay = step.Relay with { Mapped = [.. map.Ids.Keys] };

    /// <summary>Changes of these origins may be on their way although they are excluded now. That is no lie, so it raises no alarm.</summary>
    public static void Excuse(ReceivingSteps step, IEnumerable<NodeName> origins) =>
        step.Relay = step.Relay with { Reported = step.Relay.Reported.Union(origins) };

    /// <summary>
    /// Returns true when changes of this origin were not asked for. They come from the origin itself, which was asked for all of them. Once the origin is out
    /// of reach, this peer is asked for them.
    /// </summary>
    public static bool RefusesUnasked(ReceivingSteps step, NodeName origin)
    {
        var context = step.Context;
        if (origin == context.Peer || !(step.Asked.Excluded.Contains(origin) || step.Relay.Distrusted.Contains(origin))) return false;
        ReceivingFigures.OnDisbelieved(step);

        // What was on its way when the request was made is no lie, so it is not reported.
        if (step.State.Phase != ReceivingPhase.Streaming || step.Relay.Reported.Contains(origin)) return true;
        if (step.Moment.Now - step.Asked.NarrowedAt < context.Deadlines.Progress) return true;
        step.Relay = step.Relay with { Reported = step.Relay.Reported.Add(origin) };
        step.Alarm(origin == context.Self
            ? $"{context.Peer} sends changes in the name of this node, which were not asked for: they are not taken"
            : $"{context.Peer} sends changes in the name of {origin}, which were not asked of it: they are taken from {origin} alone");
        return true;
    }

    /// <summary>Returns true when the peer cannot have a change of this stamp yet. Nothing of that origin is taken from it until that time.</summary>
    public static bool RefusesFuture(ReceivingSteps step, Stamp stamp)
    {
        var (version, origin) = stamp;
        if (origin == step.Context.Peer || RelayTrust.CanBeKnown(version, step.Moment.Now)) return false;

        // This node believed the version before its clock was set back, and would not ask again for what a hub adds to that transaction.
        if (version <= step.Moment.Positions.Through.GetValueOrDefault(origin)) return false;
        ReceivingFigures.OnDisbelieved(step);

        // The position will pass this edge's changes, which the peer may have accepted although this hub has rejected them (rule 51).
        if (step.Moment.Positions.FilterOfEdge(origin) is not null) step.Remember(new PositionUpdate.NeedsHubCopy(step.Context.Peer));
        step.Relay = step.Relay with { Distrusted = step.Relay.Distrusted.Add(origin), Refused = step.Relay.Refused.Add(stamp) };
        step.Alarm($"{step.Context.Peer} passes on a change of {origin} at {version:R}, which is {version - step.Moment.Now:0} ms ahead: it cannot have it; "
            + $"nothing of {origin} is taken from it until that time; compare the clocks");
        if (step.State.Phase == ReceivingPhase.Streaming) ReceivingRequests.Send(step, copy: false);
        return true;
    }

    /// <summary>
    /// Requests an origin again once the clock has reached its refused change, because this peer may be its only relay.
    /// Waiting for the whole difference limits a lasting clock skew to one retry in two minutes. Returns whether a request was sent.
    /// </summary>
    public static bool RetriesRefused(ReceivingSteps step)
    {
        var relay = step.Relay;
        foreach (var stamp in relay.Refused)
        {
            if (stamp.Version <= step.Moment.Now)
                relay = relay with { Distrusted = relay.Distrusted.Remove(stamp.Origin), Refused = relay.Refused.Remove(stamp) };
        }

        if (ReferenceEquals(relay, step.Relay)) return false;
        step.Relay = relay;
        ReceivingRequests.Send(step, copy: false);
        return true;
    }
}
