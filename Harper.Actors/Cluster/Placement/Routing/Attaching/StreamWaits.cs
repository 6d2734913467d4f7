using System.Collections.Concurrent;
using Harper.Actors.Residency;
using Harper.Core.Identity;

namespace Harper.Actors.Routing;

/// <summary>Why streams and copies of one table to attached nodes wait. A stream repeats its word, so none outlives it. Safe for any thread.</summary>
internal sealed class StreamWaits(SpreadTable table)
{
    private const double ShownAfterMs = 2000, ForgottenAfterMs = 30_000;

    private readonly ConcurrentDictionary<NodeName, (string Why, double Since, double At)> _waits = new();

    public IEnumerable<string> Alarms => _waits.Where(wait => table.Now - wait.Value.Since > ShownAfterMs && table.Now - wait.Value.At < ForgottenAfterMs)
        .GroupBy(wait => wait.Value.Why, wait => wait.Key)
        .Select(peers => $"Changes wait on their way to {string.Join(", ", peers.Order())} until the replicas are back or removed: {peers.Key}");

    /// <param name="why">Null: the stream goes on.</param>
    public void Note(NodeName peer, string? why)
    {
        if (why is null) _waits.TryRemove(peer, out _);
        else _waits[peer] = (why.TrimEnd('.'), _waits.TryGetValue(peer, out var before) ? before.Since : table.Now, table.Now);
    }
}
