using Harper.Core.Buckets;
using Harper.Core.Identity;

namespace Harper.Actors.Buckets;

/// <summary>Gives the running nodes some time to bring their marks up to a moment before the bucket is read. The plan names those that have not.</summary>
internal sealed class BucketCatchUp(BucketFeature bucket, RestoreWish wish)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20), LookAgain = TimeSpan.FromMilliseconds(200);

    private readonly double _moment = wish.Until ?? bucket.Parts.Now;

    public async Task<StoredCluster> FindAsync(SealedBucket opened, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(Patience + bucket.Parts.Interval);

        // A member that has just joined may write its chain before it is connected.
        var unheard = bucket.Parts.Others.Deciding.Where(peer => WordOf(peer)?.Chain is null);
        var cluster = await AfterAsync(bucket.Peers.Present.Union(unheard), insists: false).ConfigureAwait(false);
        if (wish is not { Until: not null, Cluster: null } || deadline.IsCancellationRequested) return cluster;
        var late = (await cluster.AtAsync(_moment, wish, cancellation).ConfigureAwait(false)).Late;
        return late.Count == 0 ? cluster
            : await AfterAsync(bucket.Parts.Others.All.Where(peer => late.Contains(peer.Value)), insists: true).ConfigureAwait(false);

        async Task<StoredCluster> AfterAsync(IEnumerable<NodeName> peers, bool insists)
        {
            await ReachAsync(peers, insists, deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return await StoredCluster.FindAsync([opened], wish with { Cluster = wish.Cluster ?? bucket.Word.Chain }, cancellation).ConfigureAwait(false);
        }
    }

    private BucketWord? WordOf(NodeName peer) => bucket.Peers.Heard.FirstOrDefault(each => each.Key == peer).Value;

    private async Task ReachAsync(IEnumerable<NodeName> peers, bool insists, CancellationToken deadline)
    {
        await Task.WhenAll(peers.Select(peer => AskAsync(peer, insists, deadline)).Append(bucket.ReachAsync(_moment, deadline))).ConfigureAwait(false);

        // A reader takes a chain for one of this cluster only when a segment names it.
        if (bucket.Writer?.Sent is { } head && !bucket.Peers.Describe(head).Known.IsSubsetOf(head.Known))
            await bucket.ReachAsync(bucket.Parts.Now, deadline).ConfigureAwait(false);
    }

    /// <param name="insists">The moment needs the peer, so it is waited for also while it is away.</param>
    private async Task AskAsync(NodeName peer, bool insists, CancellationToken deadline)
    {
        while (true)
        {
            var follows = await bucket.Peers.CallAsync(peer, bucket.Word with { Wanted = _moment }, null, deadline).ConfigureAwait(false) is null;
            if (!(follows || insists) || WordOf(peer)?.Mark >= _moment) return;
            await Task.Delay(LookAgain, deadline).ConfigureAwait(false);
        }
    }
}
