using Microsoft.Extensions.Logging;

namespace Harper.Actors.Membership;

/// <summary>What a node does before a stop from which it will come back, and whether the cluster can do without it meanwhile.</summary>
internal static class NodeStop
{
    /// <summary>With the time for the lead and the writes, this leaves five of the usual thirty seconds to close the databases.</summary>
    private static readonly TimeSpan ClientsDeadline = TimeSpan.FromSeconds(19), HandOverDeadline = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Briefly = TimeSpan.FromMilliseconds(500), Look = TimeSpan.FromMilliseconds(10);

    /// <param name="isBalanced">False: nobody probes the node, and a peer that hangs must not hold its stop up.</param>
    public static async Task DrainAsync(LifeParts parts, Task movingClients, bool isBalanced)
    {
        if (isBalanced) parts.Log.LogInformation("Draining: /ready answers 503, and the node serves on until its load balancer has seen that");
        await movingClients.WaitAsync(ClientsDeadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var late = new CancellationTokenSource(HandOverDeadline);
        await parts.Consensus.HandOverLeadAsync(late.Token).WaitAsync(late.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await parts.Consensus.TakeLeaveAsync().WaitAsync(late.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ConfirmedAsync(OwedLog.OwnWrites(parts), isBalanced ? HandOverDeadline : Briefly, default).ConfigureAwait(false);
    }

    /// <summary>Why the node should not stop now; empty: it may.</summary>
    public static async Task<List<string>> ObstaclesAsync(NodeLife life, CancellationToken cancellation)
    {
        var parts = life.Parts;
        if (life.Facts.State == Core.Membership.NodeState.Removed) return [];
        if (life.Facts.IsLeaving) return [$"it has not finished leaving the cluster ({string.Join("; ", life.Awaited)})"];
        var logs = OwedLog.OwnWrites(parts);
        await ConfirmedAsync(logs, HandOverDeadline, cancellation).ConfigureAwait(false);
        var blobs = await parts.Others.Blobs.WhyNeededAsync(parts.Databases.All, cancellation).ConfigureAwait(false);
        var copies = from peer in parts.Board.All
                     from link in peer.Databases.Values
                     where link.Sending is { Connected: true, Copying: true }
                     select $"{peer.Peer} is copying '{link.Database}' from it";
        copies = copies.Concat(await parts.IncompletePeers.ObstaclesAsync(cancellation).ConfigureAwait(false));
        return [.. logs.Select(log => log.OnlyHere).Prepend(parts.Consensus.WhyNeeded()).OfType<string>(), .. parts.Rows.Needed, .. copies, .. blobs];
    }

    private static async Task ConfirmedAsync(List<OwedLog> logs, TimeSpan deadline, CancellationToken cancellation)
    {
        while (logs.Exists(log => log.AgeMs < deadline.TotalMilliseconds && log.IsOnItsWay)) await Task.Delay(Look, cancellation).ConfigureAwait(false);
    }
}
