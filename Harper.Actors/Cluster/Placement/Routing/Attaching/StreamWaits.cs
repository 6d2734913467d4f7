using System.Collections.Concurrent;
using Harper.Actors.Residency;
using Harper.Core.Identity;

namespace Harper.Actors.Routing;

/// <summary>Why streams and copies of one table to attached nodes wait. A stream repeats its word, so none outlives it. Safe for any thread.</summary>
internal sealed class StreamWaits(SpreadTable table)
{
    private const double ShownAfterMs = 2000, ForgottenAfterMs = 30_000;

    private readonly ConcurrentDictionary<NodeName, (string Why, double Since, double At)> _waits = new();
    private readonly ConcurrentDictionary<NodeName, NodeName> _doubts = new();

    public IEnumerable<string> Alarms => Waiting.Concat(_doubts.Select(doubt =>
        $"{doubt.Key} may lack writes of {doubt.Value}, which no log in reach had whole: send 'resync_database' with 'to' once all replicas answer"));

    private IEnumerable<string> Waiting =>
        _waits.Where(wait => table.Now - wait.Value.Since > ShownAfterMs && table.Now - wait.Value.At < ForgottenAfterMs)
        .GroupBy(wait => wait.Value.Why, wait => wait.Key)
        .Select(peers => $"Changes wait on their way to {string.Join(", ", peers.Order())} until the replicas are back or removed: {peers.Key}");

    /// <summary>An original that does not reach the origin has been led past its writes.</summary>
    public void Doubt(NodeName peer, NodeName origin) => _doubts[peer] = origin;

    public void OnCopy(NodeName peer) => _doubts.TryRemove(peer, out _);

    /// <param name="why">Null: the stream goes on.</param>
    public void Note(NodeName peer, string? why)
    {
        if (why is null) _waits.TryRemove(peer, out _);
        else _waits[peer] = (why.TrimEnd('.'), _waits.TryGetValue(peer, out var before) ? before.Since : table.Now, table.Now);
    }
}
