using System.Text;
using Harper.Core.Buckets;

namespace Harper.Actors.Buckets;

/// <summary>The chains of one cluster. What stands in the way of a restore is an <see cref="InvalidDataException"/>.</summary>
internal sealed class StoredCluster(List<StoredChain> chains, List<StoredCluster.Unread> unread)
{
    /// <summary>A restore leaves out more than this only when its moment is named.</summary>
    private const int MostSkippedMs = 60_000, MostSkippedSegments = 15;

    public IReadOnlyList<StoredChain> Chains => chains;

    /// <summary>What is wrong with the former chains of which no head can be read.</summary>
    public IEnumerable<string> Unreadable => unread.Where(each => each.Node is not null).Select(each => each.Damage);

    public StoredChain this[string id] => chains.First(chain => chain.Newest.Chain == id);

    public static async Task<StoredCluster> FindAsync(IEnumerable<SealedBucket> buckets, RestoreWish wish, CancellationToken cancellation)
    {
        var (found, unread) = (new Dictionary<string, StoredChain>(), new List<Unread>());
        foreach (var bucket in buckets)
        {
            var listed = await bucket.Objects.ListAsync(ObjectNames.Chains, cancellation).Select(ObjectNames.ChainOf).ToListAsync(cancellation)
                .ConfigureAwait(false);
            var ids = listed.Union([wish.Cluster ?? ""]).Where(ObjectNames.IsChain).ToList();
            for (var i = 0; i < ids.Count; i++)
            {
                try
                {
                    if (await StoredChain.OpenAsync(bucket, ids[i], cancellation).ConfigureAwait(false) is { } chain && found.TryAdd(ids[i], chain))
                        ids.AddRange([.. chain.Newest.Known.Except(ids)]);
                }
                catch (InvalidDataException broken)
                {
                    unread.Add(new Unread(ids[i], await NodeOfAsync(bucket, ids[i], cancellation).ConfigureAwait(false), broken.Message));
                }
            }
        }

        if (unread.Find(each => each.Node is not null && !found.Values.Any(each.IsFollowedBy)) is { } needed) throw new InvalidDataException(needed.Damage);
        if (found.Count == 0)
            throw new InvalidDataException(unread.Count > 0 ? "the passphrase does not open this bucket" : "no node has written to this bucket");
        return new StoredCluster(Choose(MomentPlan.Clusters(found.Values.Select(chain => chain.Newest)), wish).ConvertAll(head => found[head.Chain]), unread);
    }

    /// <summary>Plans the moment that is wished for, or the last whole one.</summary>
    public async Task<MomentPlan> PlanAsync(RestoreWish wish, CancellationToken cancellation)
    {
        var plan = wish.Until is { } until ? await AtAsync(until, wish, cancellation).ConfigureAwait(false)
            : await LatestAsync(wish, cancellation).ConfigureAwait(false);
        plan.Notes.AddRange(unread.Where(each => each.Node is null).Select(each => $"The objects below {each.Chain}/ have another passphrase, and are left out"));
        if (plan.Problems.Count == 0 || (wish.AcceptsLoss && plan.Databases.Count > 0)) return plan;

        var first = chains.SelectMany(chain => chain.Newest.Bases).Where(each => each.Database == (wish.Database ?? each.Database))
            .Min(each => (double?)each.Time);
        var why = plan.Moment < first ? $"the oldest base is of {MomentPlan.Text(first.Value + 1)}"
            : string.Join("; ", plan.Problems) + await HintAsync(wish with { AcceptsLoss = false, Until = plan.Moment }, cancellation).ConfigureAwait(false);
        throw new InvalidDataException($"{MomentPlan.Text(plan.Moment)} cannot be restored: {string.Join("; ", Unreadable.Append(why))}");
    }

    /// <summary>Plans a moment, whether or not it is whole.</summary>
    public async Task<MomentPlan> AtAsync(double moment, RestoreWish wish, CancellationToken cancellation) =>
        new(await Task.WhenAll(chains.Select(chain => chain.AtAsync(moment, wish.Until, cancellation))).ConfigureAwait(false), moment, wish);

    private static async Task<string?> NodeOfAsync(SealedBucket bucket, string id, CancellationToken cancellation)
    {
        try
        {
            return Encoding.UTF8.GetString(await bucket.ReadAsync(ObjectNames.Chains + id, cancellation).ConfigureAwait(false));
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>The newest cluster is never taken for granted: it may be one of empty nodes that were started after the loss.</summary>
    private static List<ChainHead> Choose(List<List<ChainHead>> clusters, RestoreWish wish)
    {
        var fitting = wish.Cluster is { } id ? clusters.FindAll(heads => heads.Exists(head => head.Chain == id))
            : clusters.Count > 1 && wish.Until is { } until ? clusters.FindAll(heads => heads[0].Began <= until && heads.Exists(head => head.Mark >= until))
            : clusters;
        if (fitting is [var only]) return only;
        throw new InvalidDataException("say which cluster of the bucket is meant, with --cluster: " + string.Join("; ", clusters.Select(heads =>
            $"{heads[0].Chain} ({string.Join(", ", heads.Select(head => head.Node).Distinct())}, "
            + $"from {MomentPlan.Text(heads[0].Began)} to {MomentPlan.Text(heads.Max(head => head.Mark))})")));
    }

    private async Task<MomentPlan> LatestAsync(RestoreWish wish, CancellationToken cancellation)
    {
        MomentPlan? newest = null;
        foreach (var moment in MomentPlan.Candidates(chains.Select(chain => chain.Newest)))
        {
            var plan = await AtAsync(moment, wish, cancellation).ConfigureAwait(false);
            newest ??= plan;
            if (plan.Problems.Count > 0 && !wish.AcceptsLoss) continue;

            // A moment from before a database had its first base would pass for whole, without that database.
            if (newest.Existing.Except(plan.Databases.Select(database => database.Name.Value)).Any() && !wish.AcceptsLoss) continue;
            if (wish.Until is null && newest.Moment - moment > MostSkippedMs && plan.SegmentsAfter > MostSkippedSegments) return newest;
            if (plan != newest) plan.Notes.Add($"Later moments, up to {MomentPlan.Text(newest.Moment)}, are not whole: {newest.Problems[0]}");
            return plan;
        }

        return newest!;
    }

    private async Task<string> HintAsync(RestoreWish wish, CancellationToken cancellation)
    {
        try
        {
            var last = await LatestAsync(wish, cancellation).ConfigureAwait(false);
            return last.Problems.Count == 0 ? $". The last whole moment is {MomentPlan.Text(last.Moment)}, which --until can name" : "";
        }
        catch (InvalidDataException broken)
        {
            return $". For other moments, {broken.Message}";
        }
    }

    /// <summary>A chain of which no head can be read.</summary>
    /// <param name="Node">Null: the passphrase does not open its entry either.</param>
    internal sealed record Unread(string Chain, string? Node, string Damage)
    {
        public bool IsFollowedBy(StoredChain next) => next.Newest.Node == Node && next.Newest.Known.Contains(Chain);
    }
}
