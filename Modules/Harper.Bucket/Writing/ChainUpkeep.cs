using Harper.Core.Buckets;

namespace Harper.Actors.Buckets;

/// <summary>Looks whether the bucket still has what the kept moments need, and removes the rest.</summary>
/// <param name="head">A head that the bucket has, so that no reader finds an offer of what is removed.</param>
/// <param name="blobs">The bundles to which its segments refer.</param>
internal sealed class ChainUpkeep(SealedBucket bucket, ChainHead head, IReadOnlyList<Bundle> blobs, ChainRetention retention)
{
    public async Task<Outcome> RunAsync(CancellationToken cancellation)
    {
        var listed = await ObjectsAsync(head.Chain, cancellation).ConfigureAwait(false);
        var needed = head.Bases.Select(each => each.Bundle).Concat(blobs).SelectMany(ObjectNames.Parts)
            .Concat(StoredChain.Names(head.Chain, head.First, head.Number));
        foreach (var name in needed.Append(ObjectNames.Chains + head.Chain).Except(listed))
            if (!await bucket.HasAsync(name, cancellation).ConfigureAwait(false)) return new Outcome(name, []);

        await RemoveAsync(listed.Where(name => ChainRetention.IsSpare(head, name)), cancellation).ConfigureAwait(false);
        var removed = new List<string>();
        foreach (var chain in head.Known.Where(chain => head.Peers.Values.All(peer => peer.Chain != chain)))
            if (await RemoveEndedAsync(chain, cancellation).ConfigureAwait(false)) removed.Add(chain);
        return new Outcome(null, removed);
    }

    /// <summary>The node of an ended chain cannot tidy it. The last segment goes last, because it tells the next attempt how old the chain is.</summary>
    private async Task<bool> RemoveEndedAsync(string chain, CancellationToken cancellation)
    {
        try
        {
            if (await StoredChain.OpenAsync(bucket, chain, cancellation).ConfigureAwait(false) is not { } stored) return true;
            if (stored.Damage is not null || stored.Newest.Mark >= head.Mark - retention.KeepMs) return false;
        }
        catch (InvalidDataException)
        {
            // What is archived or has another passphrase is left to the operator.
            return true;
        }

        var objects = await ObjectsAsync(chain, cancellation).ConfigureAwait(false);
        await bucket.Objects.DeleteAsync(ObjectNames.Chains + chain, cancellation).ConfigureAwait(false);
        await RemoveAsync(objects.SkipLast(1), cancellation).ConfigureAwait(false);
        await RemoveAsync(objects.TakeLast(1), cancellation).ConfigureAwait(false);
        return true;
    }

    private ValueTask<List<string>> ObjectsAsync(string chain, CancellationToken cancellation) =>
        bucket.Objects.ListAsync(ObjectNames.Bundles(chain), cancellation).Concat(bucket.Objects.ListAsync(ObjectNames.Segments(chain), cancellation))
            .ToListAsync(cancellation);

    private Task RemoveAsync(IEnumerable<string> names, CancellationToken cancellation) => Parallel.ForEachAsync(
        names, new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = cancellation }, (name, ends) =>
            new(bucket.Objects.DeleteAsync(name, ends)));

    /// <param name="Missing">An object without which the chain does not restore; null: there is none.</param>
    /// <param name="Removed">The ended chains that need not be known any more.</param>
    internal sealed record Outcome(string? Missing, List<string> Removed);
}
