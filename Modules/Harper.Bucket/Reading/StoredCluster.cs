using Harper.Core.Buckets;
using Harper.Core.Schema;

namespace Harper.Actors.Buckets;

/// <summary>The chains of one cluster. What stands in the way of a restore is an <see cref="InvalidDataException"/>.</summary>
internal sealed class StoredCluster(List<StoredChain> chains, List<StoredCluster.Unread> unread)
{
    /// <summary>A restore leaves out more than this only when its moment is named.</summary>
    private const int MostSkippedMs = 60_000, MostSkippedSegments = 15;

    /// <summary>A hint goes back segment by segment so often, and then in larger steps.</summary>
    private const int SmallStepsBack = 8;

    public IReadOnlyList<StoredChain> Chains => chains;

    /// <summary>The newest heads of each other cluster in the bucket, such as the one from before a restore.</summary>
    public List<List<ChainHead>> Others { get; private init; } = [];

    /// <summary>The keys that any cluster of the bucket has generated, up to its last segment.</summary>
    public UsedKeys UsedKeys => UsedKeys.None.With(
        Others.SelectMany(heads => heads).Concat(chains.Select(chain => chain.Newest)).SelectMany(head => UsedKeys.Parse(head.UsedKeys).All));

    /// <summary>What is wrong with the former chains of which no head can be read.</summary>
    public IEnumerable<string> Unreadable => unread.Where(each => each.Matters).Select(each => each.Damage);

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
                    unread.Add(new Unread(ids[i], await HasOtherPassphraseAsync(bucket, ids[i], cancellation).ConfigureAwait(false), broken.Message));
                }
            }
        }

        // Once a cluster is named, a chain of which it has never heard belongs to another one.
        if (wish.Cluster is { } named && found.ContainsKey(named))
        {
            var known = Choose(MomentPlan.Clusters(found.Values.Select(chain => chain.Newest)), wish).SelectMany(head => head.Known).ToHashSet();
            unread = unread.ConvertAll(each => each with { IsOfAnotherCluster = !known.Contains(each.Chain) });
        }

        if (unread.Find(each => each.Matters && !found.Values.Any(each.IsFollowedBy)) is { } needed)
        {
            var hint = $". If that is of another cluster, name yours with --cluster: {string.Join(", ", found.Keys)}";
            throw new InvalidDataException(wish.Cluster is null && found.Count > 0 ? needed.Damage + hint : needed.Damage);
        }

        if (found.Count == 0)
            throw new InvalidDataException(unread.Count > 0 ? "the passphrase does not open this bucket" : "no node has written to this bucket");
        var clusters = MomentPlan.Clusters(found.Values.Select(chain => chain.Newest));
        var chosen = Choose(clusters, wish);
        return new StoredCluster(chosen.ConvertAll(head => found[head.Chain]), unread) { Others = clusters.FindAll(heads => heads != chosen) };
    }

    /// <summary>The id that <c>--cluster</c> takes, with the nodes and the times of that cluster.</summary>
    public static string Describe(List<ChainHead> heads) => $"{heads[0].Chain} ({string.Join(", ", heads.Select(head => head.Node).Distinct())}, "
        + $"from {MomentPlan.Text(heads[0].Began)} to {MomentPlan.Text(heads.Max(head => head.Mark))})";

    /// <summary>Plans the moment that is wished for, or the last whole one.</summary>
    public async Task<MomentPlan> PlanAsync(RestoreWish wish, CancellationToken cancellation)
    {
        var plan = wish.Until is { } until ? await AtAsync(until, wish, cancellation).ConfigureAwait(false)
            : await LatestAsync(wish, cancellation).ConfigureAwait(false);
        plan.Notes.AddRange(unread.Where(each => !each.Matters).Select(each => each.Note));
        if (plan.Problems.Count == 0 || (wish.AcceptsLoss && plan.Databases.Count > 0)) return plan;

        var first = chains.SelectMany(chain => chain.Newest.Bases).Where(each => each.Database == (wish.Database ?? each.Database))
            .Min(each => (double?)each.Time);
        var why = plan.Moment < first ? $"the oldest base is of {MomentPlan.Text(first.Value + 1)}"
            : string.Join("; ", plan.Problems) + await HintAsync(plan, wish with { AcceptsLoss = false }, cancellation).ConfigureAwait(false);
        if (Others.FindAll(heads => Spans(heads, plan.Moment)) is [_, ..] having)
            why += $". Another cluster of the bucket has that moment: add --cluster {string.Join(" or --cluster ", having.Select(Describe))}";
        throw new InvalidDataException($"{MomentPlan.Text(plan.Moment)} cannot be restored: {string.Join("; ", Unreadable.Append(why))}");
    }

    /// <summary>Plans a moment, whether or not it is whole.</summary>
    public async Task<MomentPlan> AtAsync(double moment, RestoreWish wish, CancellationToken cancellation) =>
        new(await Task.WhenAll(chains.Select(chain => chain.AtAsync(moment, wish.Until, cancellation))).ConfigureAwait(false), moment, wish);

    private static async Task<bool> HasOtherPassphraseAsync(SealedBucket bucket, string id, CancellationToken cancellation)
    {
        byte[]? entry = null;
        try
        {
            entry = await bucket.Objects.GetAsync(ObjectNames.Chains + id, cancellation).ConfigureAwait(false) ?? [];
            _ = bucket.Open(ObjectNames.Chains + id, entry);
            return false;
        }
        catch (InvalidDataException)
        {
            // An archived entry cannot be fetched, so it says nothing about the passphrase.
            return entry is not null;
        }
    }

    /// <summary>The newest cluster is never taken for granted: it may be one of empty nodes that were started after the loss.</summary>
    private static List<ChainHead> Choose(List<List<ChainHead>> clusters, RestoreWish wish)
    {
        var fitting = wish.Cluster is { } id ? clusters.FindAll(heads => heads.Exists(head => head.Chain == id))
            : clusters.Count > 1 && wish.Until is { } until ? clusters.FindAll(heads => Spans(heads, until))
            : clusters;
        if (fitting is [var only]) return only;
        throw new InvalidDataException("say which cluster of the bucket is meant, with --cluster: " + string.Join("; ", clusters.Select(Describe)));
    }

    private static bool Spans(List<ChainHead> heads, double moment) => heads[0].Began <= moment && heads.Exists(head => head.Mark >= moment);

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

    /// <summary>Names the nearest whole moment before a refused one. A later one would hold the mistake that is to be taken back.</summary>
    private async Task<string> HintAsync(MomentPlan refused, RestoreWish wish, CancellationToken cancellation)
    {
        try
        {
            var (moment, ends) = (refused.Moment, MomentPlan.Candidates(chains.Select(chain => chain.Newest)).ToList());
            for (var step = 0; ; step++)
            {
                var around = await Task.WhenAll(chains.Select(chain => chain.AtAsync(moment, moment, cancellation))).ConfigureAwait(false);
                if (step > 0 && new MomentPlan(around, moment, wish) is { Problems.Count: 0 } plan
                    && !refused.Existing.Except(plan.Databases.Select(database => database.Name.Value)).Any())
                {
                    var lost = (refused.Moment - moment) / 1000;
                    return $". The last whole moment is {MomentPlan.Text(moment)}, {lost:0.###} s earlier, which --until can name";
                }

                var marks = around.Where(_ => step < SmallStepsBack).Select(chain => chain.Before?.Mark ?? 0);
                moment = ends.Concat(marks).Select(Math.Floor).Where(time => time < moment).Append(0).Max();
                if (moment == 0) return "";
            }
        }
        catch (InvalidDataException broken)
        {
            return $". For other moments, {broken.Message}";
        }
    }

    /// <summary>A chain of which no head can be read.</summary>
    internal sealed record Unread(string Chain, bool HasOtherPassphrase, string Damage)
    {
        public bool IsOfAnotherCluster { get; init; }

        public bool Matters => !HasOtherPassphrase && !IsOfAnotherCluster;

        /// <summary>What a restore says about a chain that does not matter to it.</summary>
        public string Note => HasOtherPassphrase ? $"The objects below {Chain}/ have another passphrase, and are left out"
            : $"The objects below {Chain}/ are unknown to this cluster, and are left out ({Damage})";

        public bool IsFollowedBy(StoredChain next) => ObjectNames.IsChainOf(Chain, next.Newest.Node) && next.Newest.Known.Contains(Chain);
    }
}
