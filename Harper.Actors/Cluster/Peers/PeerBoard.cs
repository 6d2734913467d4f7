using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using Harper.Core.Identity;

namespace Harper.Actors.Peers;

/// <summary>Holds the latest status of every peer, so that operations such as cluster_status need not wait for actors. Any thread may use it.</summary>
public sealed class PeerBoard
{
    private readonly ConcurrentDictionary<NodeName, PeerStatus> _peers = new();
    private readonly ConcurrentDictionary<NodeName, long> _levelUntil = new();

    public ImmutableArray<PeerStatus> All => [.. _peers.Values.OrderBy(status => status.Peer)];

    public PeerStatus? Find(NodeName peer) => _peers.GetValueOrDefault(peer);

    /// <summary>Raised on the thread of the peer's actor, so handlers must only post a message.</summary>
    internal event Action<PeerStatus>? Shown;

    /// <summary>For how long this node may have lacked changes of the peer; null: ever since its start.</summary>
    internal TimeSpan? BehindFor(NodeName peer) => Find(peer) is { IsLevel: true } ? TimeSpan.Zero
        : _levelUntil.TryGetValue(peer, out var left) ? Stopwatch.GetElapsedTime(left) : null;

    internal void Show(PeerStatus status)
    {
        if (!status.IsLevel && Find(status.Peer) is { IsLevel: true }) _levelUntil[status.Peer] = Stopwatch.GetTimestamp();
        _peers[status.Peer] = status;
        Shown?.Invoke(status);
    }

    internal void Remove(NodeName peer)
    {
        _peers.TryRemove(peer, out _);
        _levelUntil.TryRemove(peer, out _);
    }
}
