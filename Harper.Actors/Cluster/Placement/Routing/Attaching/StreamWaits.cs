using System.Collections.Concurrent;
using Harper.Actors.Residency;
using Harper.Core.Identity;

namespace Harper.Actors.Routing;

/// <summary>Why streams and copies of one table wait, to attached nodes or from them. A stream repeats its word, so none outlives it.</summary>
/// <remarks>Safe for any thread.</remarks>
internal sealed class StreamWaits(SpreadTable table)
{
    private const double ShownAfterMs = 2000, ForgottenAfterMs = 30_000;

    private readonly ConcurrentDictionary<(NodeName Peer, bool IsFrom), (string Why, double Since, double At)> _waits = new();

    public IEnumerable<string> Alarms =>
        from wait in _waits
        where table.Now - wait.Value.Since > ShownAfterMs && table.Now - wait.Value.At < ForgottenAfterMs
        group wait.Key.Peer by (wait.Value.Why, Way: wait.Key.IsFrom ? "from" : "to") into peers
        select $"Changes wait on their way {peers.Key.Way} {string.Join(", ", peers.Order())} until the missing nodes are back or removed: {peers.Key.Why}";

    /// <param name="why">Null: the stream goes on.</param>
    public void Note(NodeName peer, string? why, bool isFrom = false)
    {
        if (why is null) _waits.TryRemove((peer, isFrom), out _);
        else _waits[(peer, isFrom)] = (why.TrimEnd('.'), _waits.TryGetValue((peer, isFrom), out var before) ? before.Since : table.Now, table.Now);
    }
}
