using Harper.Actors.Backups;
using Harper.Core.Buckets;
using Harper.Core.Commit;

namespace Harper.Actors.Buckets;

/// <summary>Proves that a bucket restores: opens every object that a kept moment needs, and rebuilds every database.</summary>
internal static class BucketCheck
{
    private const int MostNamed = 20;

    /// <param name="scratch">A folder that is made and removed here.</param>
    /// <returns>What was found, in sentences.</returns>
    /// <exception cref="InvalidDataException">It does not restore, or objects of a present chain are damaged.</exception>
    public static async Task<List<string>> RunAsync(StoredCluster cluster, RestoreWish wish, RebuildTools tools, string scratch, CancellationToken cancellation)
    {
        var (faults, former, count) = (new List<string>(), cluster.Unreadable.ToList(), 0L);
        foreach (var chain in cluster.Chains)
        {
            var found = MomentPlan.IsFormer(chain.Newest, cluster.Chains.Select(each => each.Newest)) ? former : faults;
            if (chain.Damage is { } damage) found.Add(damage);
            count += await ReadAllAsync(chain, found, tools.Progress, cancellation).ConfigureAwait(false);
        }

        if (faults.Count > 0) throw new InvalidDataException($"{Named(faults)}. A running cluster writes all anew when it gets another prefix");

        var plan = await cluster.PlanAsync(wish, cancellation).ConfigureAwait(false);
        var rest = former.Count == 0 ? $"and all {count} objects are whole" : $"but earlier moments may be lost: {Named(former)}";
        List<string> said = [$"The bucket restores up to {MomentPlan.Text(plan.Moment)}, {rest}"];
        try
        {
            foreach (var database in plan.Databases)
            {
                using (var replica = await new DatabaseRebuild(cluster, database, tools, cancellation).WholeAsync(scratch, wish.AcceptsLoss,
                    plan.Notes).ConfigureAwait(false))
                    said.Add(Summary(replica.Engine));
                using var store = tools.Stores.Open(scratch);
                await Task.Factory.StartNew(
                    () => BackupCheck.ReadAll(store, cancellation), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                    .ConfigureAwait(false);
            }
        }
        finally
        {
            tools.Stores.Remove(scratch);
        }

        foreach (var chain in cluster.Chains) said.AddRange(await GapsAsync(chain, cancellation).ConfigureAwait(false));
        said.AddRange(cluster.Others.Select(heads => $"Another cluster was not checked, which --cluster can name: {StoredCluster.Describe(heads)}"));
        return [.. said, .. plan.Problems, .. plan.Notes];
    }

    public static string Summary(IDatabaseEngine database) =>
        $"Database '{database.Name}': {database.Counts.Rows.Count} tables, {database.Counts.Rows.Values.Sum()} records";

    private static string Named(List<string> faults) =>
        string.Join("; ", faults.Take(MostNamed)) + (faults.Count > MostNamed ? $"; and {faults.Count - MostNamed} more" : "");

    /// <summary>The times between two runs of a database. Its making, a first copy and a drop end a run too, and are no damage.</summary>
    private static async Task<List<string>> GapsAsync(StoredChain chain, CancellationToken cancellation)
    {
        var gaps = new List<string>();
        foreach (var bases in chain.Newest.Bases.Where(each => each.Database != ChainBase.Applications).GroupBy(each => each.Database))
        {
            foreach (var next in bases.DistinctBy(each => each.Run).Skip(1))
            {
                var (name, moment) = (bases.Key, Math.BitIncrement(next.Since));
                var around = await chain.AtAsync(moment, moment, cancellation).ConfigureAwait(false);
                var wasEmpty = around.Before is { } before && before.Databases.GetValueOrDefault(name) is null or { Through.IsEmpty: true };
                if (wasEmpty || around.Head.Dropped.ContainsKey(name)) continue;
                gaps.Add($"It lacks '{name}' of {around.Node} between {MomentPlan.Text(next.Since)} and {MomentPlan.Text(next.Time + 1)}");
            }
        }

        return gaps;
    }

    private static async Task<long> ReadAllAsync(StoredChain chain, List<string> faults, RebuildProgress progress, CancellationToken cancellation)
    {
        var (head, count) = (chain.Newest, 0L);
        var bundles = head.Bases.Select(each => each.Bundle).ToHashSet();
        await foreach (var bytes in OpenAsync([.. StoredChain.Names(head.Chain, head.First, head.Number)]).ConfigureAwait(false))
            bundles.UnionWith(Segment.Read(bytes).Parts.Select(part => part.Blobs).OfType<Bundle>());
        await OpenAsync([ObjectNames.Chains + head.Chain, .. bundles.SelectMany(ObjectNames.Parts)]).CountAsync(cancellation).ConfigureAwait(false);
        return count;

        async IAsyncEnumerable<byte[]> OpenAsync(List<string> names)
        {
            var all = count + names.Count;
            foreach (var some in names.Chunk(8))
            {
                var reads = Array.ConvertAll(some, name => chain.Bucket.ReadAsync(name, cancellation));
                await ((Task)Task.WhenAll(reads)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                progress($"reading the objects of {head.Node}", count += some.Length, all);
                foreach (var read in reads)
                {
                    if (read.Exception?.InnerException is InvalidDataException fault) faults.Add(fault.Message);
                    else yield return await read.ConfigureAwait(false);
                }
            }
        }
    }
}
