using System.Collections.Concurrent;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Time;

namespace Harper.Actors.Peers;

/// <summary>Holds the last reading of each peer's clock. Any thread may use it.</summary>
public sealed class PeerClocks
{
    private readonly ConcurrentDictionary<NodeName, ClockReading> _readings = new();

    public ImmutableArray<(NodeName Peer, ClockReading Reading)> All => [.. _readings.ToArray().OrderBy(pair => pair.Key).Select(pair => (pair.Key, pair.Value))];

    /// <summary>Null when the peer was not asked yet, or did not tell its time.</summary>
    public ClockReading? Find(NodeName peer) => _readings.TryGetValue(peer, out var reading) ? reading : null;

    internal void Show(NodeName peer, ClockReading reading) => _readings[peer] = reading;

    internal void Forget(NodeName peer) => _readings.TryRemove(peer, out _);
}
