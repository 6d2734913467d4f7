using Harper.Core.Buckets;

namespace Harper.Actors.Buckets;

/// <summary>Notices another cluster that writes under the same prefix. Only the rounds of the writer call it.</summary>
internal sealed class OtherClusters(BucketParts parts, SealedBucket bucket)
{
    private const int RoundsBetweenLooks = 15;

    private readonly double _began = parts.Now;

    /// <summary>The newest head that was read of each chain of another cluster.</summary>
    private Dictionary<string, ChainHead> _foreign = [];

    /// <summary>The chains that were there at the last reading of all heads.</summary>
    private HashSet<string> _listed = [];
    private (double Time, long Segment) _looked = (parts.Now, 0);
    private Task _look = Task.CompletedTask;

    /// <summary>The look that runs beside the rounds.</summary>
    public Task Running => _look;

    /// <summary>Null: no other cluster has written since this node began to.</summary>
    public string? TroubleBeside(ChainHead own) =>
        Volatile.Read(ref _foreign).Values.Where(head => IsWriting(head) && !own.Known.Contains(head.Chain)).MaxBy(head => head.Mark) is { } other
            ? $"another cluster writes here too ({other.Chain} at {MomentPlan.Text(other.Mark)}), so a restore needs --cluster: "
                + "give one of them another prefix with set_bucket"
            : null;

    /// <summary>Looks again if this node has written since the last look, so an idle node makes no request.</summary>
    public void LookIfDue(ChainHead own, CancellationToken cancellation)
    {
        if (!_look.IsCompleted || own.Number == _looked.Segment || parts.Now - _looked.Time < RoundsBetweenLooks * parts.Interval.TotalMilliseconds) return;
        (_looked, _look) = ((parts.Now, own.Number), TryLookAsync(own, cancellation));
    }

    private bool IsWriting(ChainHead head) => head.Mark > Math.Max(_began, parts.Now - MomentPlan.LongestIdleMs);

    /// <summary>The rounds and <c>check_bucket</c> tell of a bucket that cannot be read.</summary>
    private async Task TryLookAsync(ChainHead own, CancellationToken cancellation) =>
        await LookAsync(own, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task LookAsync(ChainHead own, CancellationToken cancellation)
    {
        var listed = await bucket.Objects.ListAsync(ObjectNames.Chains, cancellation).Select(ObjectNames.ChainOf).ToListAsync(cancellation)
            .ConfigureAwait(false);
        var hasNews = listed.Exists(id => id != own.Chain && !own.Known.Contains(id) && !_listed.Contains(id));

        // To read the heads costs many requests, so a chain that is known to be foreign is only asked for its next segment.
        foreach (var head in _foreign.Values.Where(head => !IsWriting(head)))
            hasNews |= await bucket.Objects.GetAsync(ObjectNames.Segment(head.Chain, head.Number + 1), cancellation).ConfigureAwait(false) is not null;
        if (!hasNews) return;

        var wish = new RestoreWish(parts.Node.Self, null) { Cluster = own.Chain };
        var cluster = await StoredCluster.FindAsync([bucket], wish, cancellation).ConfigureAwait(false);
        _listed = [.. listed];
        Volatile.Write(ref _foreign, cluster.Others.SelectMany(heads => heads).ToDictionary(head => head.Chain));
    }
}
