using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Sessions;

/// <summary>Where a receiving session stands, as the coordination of its database sees it.</summary>
public enum TurnState : byte { Joined, Waiting, Streaming, Copying }

/// <param name="Id">Identifies the session; unique in the process.</param>
public sealed record CoordinatedSession(long Id, NodeName Peer, TurnState State, bool WantsCopy)
{
    /// <summary>
    /// This session brought the only copy that this node ever took: before it the database was empty, and nothing was copied since. So its peer has everything
    /// that is here and not in the log.
    /// </summary>
    public bool IsSource { get; init; }
}

/// <summary>What the coordination of a database tells a session.</summary>
public abstract record CoordinationEffect(long Session)
{
    public sealed record GiveTurn(long Session, bool Copy) : CoordinationEffect(Session);

    public sealed record Yield(long Session) : CoordinationEffect(Session);

    public sealed record AskAgain(long Session) : CoordinationEffect(Session);

    public sealed record Direct(long Session, ImmutableHashSet<NodeName> Others) : CoordinationEffect(Session);

    /// <summary>
    /// Tells all sending sessions of the database which peers have everything that is here and not in the log, because this node copied it from them. Their
    /// sockets are still open.
    /// </summary>
    public sealed record Sources(ImmutableHashSet<NodeName> Peers) : CoordinationEffect(0);

    /// <summary>Tells all sending sessions of the database whether this node copies it from another node now.</summary>
    public sealed record OwnCopy(bool Copying) : CoordinationEffect(0);

    /// <summary>The event for all sending sessions of the database; null when the effect is for one receiving session.</summary>
    public SendingEvent? ForSenders => this switch
    {
        Sources sources => new SendingEvent.SourcesChanged(sources.Peers),
        OwnCopy own => new SendingEvent.OwnCopyChanged(own.Copying),
        _ => null,
    };
}

/// <summary>
/// Lets the receiving sessions of one database take turns (rules 12, 13, 21). One session copies at a time, and the others take nothing meanwhile. They then go
/// on from where the copy ended. The changes of a peer come directly while its session streams.
/// </summary>
public sealed record CopyCoordination(ImmutableDictionary<long, CoordinatedSession> Sessions)
{
    public static readonly CopyCoordination Empty = new(ImmutableDictionary<long, CoordinatedSession>.Empty);

    /// <summary>The peer that gave this node its only copy; one at most. Its session is alive, so the peer still has what it gave.</summary>
    public ImmutableHashSet<NodeName> Sources => [.. Sessions.Values.Where(session => session.IsSource).Select(session => session.Peer)];

    /// <summary>Hub → the leaves that are no neighbours of this node. While a hub streams, their changes are wanted from their hubs alone.</summary>
    internal ImmutableDictionary<NodeName, ImmutableHashSet<NodeName>> Behind { get; init; } = [];

    /// <summary>The peers whose changes come directly.</summary>
    internal ImmutableHashSet<NodeName> Streaming =>
        [.. Sessions.Values.Where(session => session.State == TurnState.Streaming).Select(session => session.Peer)];

    public CoordinatedSession? Copying => Sessions.Values.FirstOrDefault(session => session.State == TurnState.Copying);

    public (CopyCoordination State, ImmutableArray<CoordinationEffect> Effects) Joined(long id, NodeName peer)
    {
        var next = this with { Sessions = Sessions.SetItem(id, new CoordinatedSession(id, peer, TurnState.Joined, false)) };
        return (next, [new CoordinationEffect.Direct(id, next.DirectFor(next.Sessions[id], next.Heard()))]);
    }

    /// <summary>Leaves have come or gone behind the hubs.</summary>
    internal (CopyCoordination State, ImmutableArray<CoordinationEffect> Effects) Rearranged(ImmutableDictionary<NodeName, ImmutableHashSet<NodeName>> behind)
    {
        if (behind.Count == Behind.Count && behind.All(hub => Behind.GetValueOrDefault(hub.Key)?.SetEquals(hub.Value) == true)) return (this, []);
        var next = this with { Behind = behind };
        return (next, next.TellDirect(0));
    }

    /// <summary>A session is ready. It gets its turn, or waits for the copy that runs.</summary>
    /// <param name="isFirst">The database is still empty.</param>
    public (CopyCoordination State, ImmutableArray<CoordinationEffect> Effects) Asked(long id, bool copy, bool isFirst = false)
    {
        if (!Sessions.TryGetValue(id, out var session)) return (this, []);
        if (Copying is { } copying && copying.Id != id) return Moved(session with { State = TurnState.Waiting, WantsCopy = copy }, []);
        if (!copy) return Moved(session with { State = TurnState.Streaming, WantsCopy = false }, [new CoordinationEffect.GiveTurn(id, false)]);

        var effects = ImmutableArray.CreateBuilder<CoordinationEffect>();
        var sessions = Sessions;
        foreach (var other in Sessions.Values.Where(other => other.Id != id && other.State == TurnState.Streaming))
        {
            sessions = sessions.SetItem(other.Id, other with { State = TurnState.Waiting });
            effects.Add(new CoordinationEffect.Yield(other.Id));
        }

        sessions = sessions.ToImmutableDictionary(other => other.Key, other => other.Value with { IsSource = false });
        var next = With(sessions.SetItem(id, session with { State = TurnState.Copying, WantsCopy = false, IsSource = isFirst }));
        effects.Add(new CoordinationEffect.GiveTurn(id, true));
        effects.Add(new CoordinationEffect.Sources(next.Sources));
        effects.Add(new CoordinationEffect.OwnCopy(true));
        return (next, effects.DrainToImmutable());
    }

    /// <summary>The copy is durable to its end. Its session goes on to stream, and the waiting sessions say again what they want.</summary>
    public (CopyCoordination State, ImmutableArray<CoordinationEffect> Effects) CopyEnded(long id)
    {
        if (Copying is not { } copying || copying.Id != id) return (this, []);
        var (next, effects) = Freed(Sessions.SetItem(id, copying with { State = TurnState.Streaming }));
        return (next, [.. effects, .. next.TellDirectOnceResumed()]);
    }

    /// <summary>The source of the copy does not answer. The other sessions are asked what they want, or this one again when there are no others.</summary>
    public (CopyCoordination State, ImmutableArray<CoordinationEffect> Effects) Passed(long id)
    {
        if (Copying is not { } copying || copying.Id != id) return (this, []);
        var next = With(Sessions.SetItem(id, copying with { State = TurnState.Waiting, IsSource = false }));
        var others = next.Sessions.Values.Where(session => session.State == TurnState.Waiting && session.Id != id)
            .OrderBy(session => session.Id < id).ThenBy(session => session.Id).Select(session => session.Id).ToList();

        // The first session that answers gets the turn, so this one is not asked along with the others.
        return (next, [new CoordinationEffect.Sources(next.Sources), .. (others.Count == 0 ? [id] : others).Select(session => new CoordinationEffect.AskAgain(session))]);
    }

    /// <summary>A session has ended. If it was copying, another source goes on with the copy, or the same one when it comes back.</summary>
    public (CopyCoordination State, ImmutableArray<CoordinationEffect> Effects) Left(long id)
    {
        if (!Sessions.TryGetValue(id, out var session)) return (this, []);
        var rest = Sessions.Remove(id);
        var (next, effects) = session.State switch
        {
            TurnState.Copying => Freed(rest),
            TurnState.Streaming => (With(rest), With(rest).TellDirect(0)),
            TurnState.Waiting => (With(rest), With(rest).TellDirectOnceResumed()),
            _ => (With(rest), []),
        };
        return session.IsSource ? (next, [new CoordinationEffect.Sources(next.Sources), .. effects]) : (next, effects);
    }

    private (CopyCoordination State, ImmutableArray<CoordinationEffect> Effects) Moved(
        CoordinatedSession session, ImmutableArray<CoordinationEffect> effects)
    {
        var next = With(Sessions.SetItem(session.Id, session));

        // The session hears this before it gets its turn, so that its request excludes the nodes that send directly.
        return session.State == TurnState.Streaming ? (next, [.. next.TellDirect(session.Id), .. effects]) : (next, effects);
    }

    private (CopyCoordination State, ImmutableArray<CoordinationEffect> Effects) Freed(ImmutableDictionary<long, CoordinatedSession> sessions)
    {
        var next = With(sessions);
        var effects = ImmutableArray.CreateBuilder<CoordinationEffect>();
        effects.Add(new CoordinationEffect.OwnCopy(false));
        foreach (var waiting in sessions.Values.Where(session => session.State == TurnState.Waiting).OrderBy(session => session.Id))
            effects.Add(new CoordinationEffect.AskAgain(waiting.Id));
        return (next, effects.DrainToImmutable());
    }

    /// <summary>
    /// The stream after a copy still excludes the peers that streamed before it. A session that resumes corrects that, but all of them may have ended.
    /// </summary>
    private ImmutableArray<CoordinationEffect> TellDirectOnceResumed() =>
        Sessions.Values.Any(session => session.State is TurnState.Waiting or TurnState.Copying) ? [] : TellDirect(0);

    private ImmutableArray<CoordinationEffect> TellDirect(long last)
    {
        // The sets of all sessions share their memory with this one.
        var heard = Heard();
        var effects = ImmutableArray.CreateBuilder<CoordinationEffect>();
        foreach (var session in Sessions.Values.OrderBy(session => session.Id == last).ThenBy(session => session.Id))
            effects.Add(new CoordinationEffect.Direct(session.Id, DirectFor(session, heard)));
        return effects.DrainToImmutable();
    }

    /// <summary>The origins whose changes have a way here.</summary>
    private ImmutableHashSet<NodeName> Heard()
    {
        var streaming = Streaming;
        return streaming.Union(Behind.Where(hub => streaming.Contains(hub.Key)).SelectMany(hub => hub.Value));
    }

    private ImmutableHashSet<NodeName> DirectFor(CoordinatedSession session, ImmutableHashSet<NodeName> heard) =>
        Behind.TryGetValue(session.Peer, out var leaves) ? heard.Remove(session.Peer).Except(leaves) : heard.Remove(session.Peer);

    private CopyCoordination With(ImmutableDictionary<long, CoordinatedSession> sessions) => this with { Sessions = sessions };
}
