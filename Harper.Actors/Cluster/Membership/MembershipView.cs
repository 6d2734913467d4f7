using System.Collections.Concurrent;
using System.Collections.Immutable;
using Harper.Actors.Node;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Actors.Membership;

/// <summary>
/// The latest membership, for code that must not wait: admission of sockets, forwarding, trimming of logs. MembershipActor and PeersActor write it, any thread
/// reads it.
/// </summary>
public sealed class MembershipView(MembershipSettings settings) : IClusterMembers
{
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<NodeName, MemberPresence> _presence = new();
    private volatile MembershipSnapshot _current = MembershipSnapshot.Empty(settings);
    private volatile bool _loaded;
    private volatile string? _introduced;

    public MembershipSettings Settings { get; } = settings;

    /// <summary>The actor that owns the records; null before it starts.</summary>
    internal volatile Akka.Actor.IActorRef? Actor;

    public MembershipSnapshot Current => _current;

    internal MemberVersions Versions { get; } = new(settings.Self);

    /// <summary>
    /// Raised after every change, on the actor's thread, so handlers must only post a message. Handlers stay registered when the actor is restarted.
    /// </summary>
    public event Action<MembershipSnapshot>? Changed;

    /// <summary>Called when an operator has introduced this node and another to each other.</summary>
    internal Func<Task> Introduced { get; set; } = () => Task.CompletedTask;

    /// <summary>The authority of this node's certificate, which this node's own record names.</summary>
    public NodeAuthority? Authority { get; private set; }

    /// <summary>Sets the authority of this node's certificate. MembershipActor then updates this node's record.</summary>
    public void SetAuthority(NodeAuthority? authority)
    {
        if (Authority == authority || (authority is not null && authority.IsSameAs(Authority?.Pem))) return;
        Authority = authority;
        Actor?.Tell(MembershipProtocol.AuthorityMoved.Instance, Akka.Actor.ActorRefs.NoSender);
    }

    /// <summary>Completes when the records were read for the first time. Until then no peer is known.</summary>
    public Task Ready => _ready.Task;

    /// <summary>Waits for <see cref="Ready"/> until the deadline and returns either way: a node that cannot read its records must still answer.</summary>
    public async Task WaitUntilReadyAsync(TimeSpan deadline, CancellationToken cancellation)
    {
        if (Ready.IsCompleted) return;
        await Task.WhenAny(Ready, Task.Delay(deadline, cancellation)).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
    }

    internal void Publish(MembershipSnapshot snapshot)
    {
        Versions.Load(snapshot.Records, snapshot.Plan);
        _current = snapshot;
        _ready.TrySetResult();
        _loaded = true;
        Changed?.Invoke(snapshot);
    }

    /// <summary>
    /// Every neighbour that has a usable record, connected or not; none when the database does not replicate. Null until the node records have been read.
    /// </summary>
    public ImmutableArray<MemberPresence>? Of(DatabaseName database)
    {
        if (!_loaded) return null;
        if (!Settings.Databases.Includes(database)) return [];
        return [.. Current.Records.All
            .Where(record => record.Name != Settings.Self && !Tree.IsFar(Settings, record.Name, record.Hubs) && record.IsUsable)
            .Where(record => Current.Plan.Find(record.Name)?.Links.GetValueOrDefault(database) is not { IsApart: true })
            .Select(record => _presence.GetValueOrDefault(record.Name)?.For(database) ?? new MemberPresence(record.Name, null, false))];
    }

    /// <summary>From the records and not from the plan, which leaves out members when there are too many.</summary>
    public ImmutableArray<NodeName> FarOf(DatabaseName database) => !Settings.Databases.Includes(database) ? [] :
    [
        .. Current.Records.All
            .Where(record => record.Name != Settings.Self && Tree.IsFar(Settings, record.Name, record.Hubs) && record.IsUsable).Select(record => record.Name),
    ];

    ImmutableArray<NodeName> IClusterMembers.Leaves =>
        [.. Current.Records.All.Where(record => record.IsUsable && record.Hubs.Contains(Settings.Self)).Select(record => record.Name)];

    bool IClusterMembers.DependsOnHubs(DatabaseName database) => !FarOf(database).IsEmpty || EdgeHubsOf(database).Any();

    /// <summary>The neighbours that are hubs of this node as an edge, or of an edge with which this node does not replicate the database.</summary>
    internal IEnumerable<NodeName> EdgeHubsOf(DatabaseName database) =>
        EdgeLinks.RelayingHubs(Current.Plan, database).Intersect((Of(database) ?? []).Select(member => member.Name));

    public Task<bool> FarHaveAsync(DatabaseName database) => AskFar?.Invoke(database) ?? Task.FromResult(false);

    /// <summary>Null until the peers have started.</summary>
    internal Func<DatabaseName, Task<bool>>? AskFar { get; set; }

    internal void NoteRelease(NodeName peer, Version release)
    {
        if (Versions.Note(peer, release)) Actor?.Tell(MembershipProtocol.ReleaseAnnounced.Instance, Akka.Actor.ActorRefs.NoSender);
    }

    internal void NoteIntroduction(NodeName peer) => _introduced = peer.Value;

    /// <summary>Whether the latest introduction on this node was to that peer.</summary>
    internal bool WasIntroducedTo(NodeName peer) => _introduced == peer.Value;

    internal void Report(MemberPresence presence) => _presence[presence.Name] = presence;

    internal void Forget(NodeName peer) => _presence.TryRemove(peer, out _);
}
