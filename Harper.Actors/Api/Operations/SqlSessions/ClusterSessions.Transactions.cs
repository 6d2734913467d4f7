using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Harper.Actors.Cluster;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Operations;

/// <summary>Transaction IDs come from each node's clock. A snapshot advances all nodes to one ID, so that it holds despite clock skew.</summary>
internal sealed partial class ClusterSessions
{
    /// <summary>The low bits of an ID are the index of its node.</summary>
    public const int NodeBits = 10;

    private readonly Lock _idLock = new();
    private long _nextId;

    /// <param name="clock">The time as an ID.</param>
    public long NewTransactionId(long clock)
    {
        var node = NodeIndex;
        lock (_idLock)
        {
            var id = Math.Max(_nextId, clock);
            _nextId = id + (1 << NodeBits);
            return id + node;
        }
    }

    /// <inheritdoc cref="NewTransactionId"/>
    public async Task<TransactionSnapshot> ReadSnapshotAsync(long clock, CancellationToken cancellation)
    {
        var (peers, xmax) = (Peers.ToList(), AdvanceTo(clock));
        var answers = await Task.WhenAll(peers.Select(peer => AdvanceAsync(peer, xmax, cancellation))).ConfigureAwait(false);
        if (answers.Max(answer => answer?.Next) is { } highest && highest > xmax)
        {
            xmax = highest;
            var again = peers.Zip(answers, (peer, answer) => answer is null ? Task.FromResult(answer) : AdvanceAsync(peer, xmax, cancellation));
            answers = await Task.WhenAll(again).ConfigureAwait(false);
        }

        var open = answers.Append(OwnTransactions(xmax)).SelectMany(answer => answer?.Open ?? []).Where(id => id < xmax);
        return new TransactionSnapshot(xmax, [.. open.Order()], [.. peers.Where((_, index) => answers[index] is null).Select(peer => peer.Value)]);
    }

    private long AdvanceTo(long floor)
    {
        lock (_idLock) return _nextId = Math.Max(_nextId, floor);
    }

    /// <summary>It advances first, so a transaction that the list misses gets an ID at or above the floor.</summary>
    private NodeTransactions OwnTransactions(long floor) =>
        new(AdvanceTo(floor), [.. (Local?.List() ?? []).Select(session => session.TransactionId).OfType<long>()]);

    private async Task<NodeTransactions?> AdvanceAsync(NodeName peer, long floor, CancellationToken cancellation)
    {
        try
        {
            var request = new { operation = PeerOperation, xmax = floor.ToString(CultureInfo.InvariantCulture) };
            var answer = await others.CallAsync(peer, request, Deadline, cancellation).ConfigureAwait(false);
            return answer.Deserialize<NodeTransactions>(OtherNodes.Json) is { Open: not null } known ? known : null;
        }
        catch (PeerCallException)
        {
            return null;
        }
    }

    /// <summary>IDs travel as strings, because they exceed the precision of a double.</summary>
    [JsonNumberHandling(JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString)]
    private sealed record NodeTransactions(long Next, List<long> Open);
}
