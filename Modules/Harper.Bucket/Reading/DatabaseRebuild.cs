using Harper.Actors.Backups;
using Harper.Actors.Operations.Backup;
using Harper.Core.Buckets;
using Harper.Core.Identity;
using Harper.Core.Journal;
using Harper.Core.Storage;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Buckets;

/// <summary>Is told what a restore does, and how many of its objects it has read.</summary>
internal delegate void RebuildProgress(string what, long done, long all);

/// <summary>Where and how databases are rebuilt.</summary>
internal sealed record RebuildTools(IStoreFactory Stores, OpenReplica Open, RebuildProgress Progress);

/// <summary>Rebuilds one database from a bucket: each node as it was at the moment, and then their union.</summary>
internal sealed class DatabaseRebuild(StoredCluster cluster, DatabasePlan plan, RebuildTools tools, CancellationToken cancellation)
{
    private const int RowsBeforePause = 2000;

    private readonly long _all = plan.Sources.Sum(source => source.Base.Bundle.Parts + source.Chain.Head.Number - source.Base.Segment + 1);
    private long _done, _rows;

    /// <param name="folder">Gets the files. A second folder beside it is used meanwhile.</param>
    /// <param name="notes">Gets what the database lacks, where that is no reason to refuse it.</param>
    public async Task<Replica> WholeAsync(string folder, bool acceptsLoss, List<string> notes)
    {
        var (main, beside) = (await OneAsync(plan.Sources[0], folder).ConfigureAwait(false), folder + "-other");
        try
        {
            var union = new ReplicaUnion(main, plan);
            await RunAsync(union.Begin()).ConfigureAwait(false);
            foreach (var source in plan.Sources.Skip(1))
            {
                if (union.HasBaseOf(source) && await TakeSegmentsAsync(source, union, main).ConfigureAwait(false)) continue;
                using var other = await OneAsync(source, beside).ConfigureAwait(false);
                await RunAsync(union.Take(source, other)).ConfigureAwait(false);
            }

            await RunAsync(union.Finish()).ConfigureAwait(false);
            var lost = union.Lost.Select(table => $"{table.Value} records of '{plan.Name}.{table.Key}' lay only on nodes that the bucket lacks")
                .Concat(union.Referred.Select(table => $"{table.Value} records of '{plan.Name}.{table.Key}' lay only on originals")).ToList();
            notes.AddRange(lost);
            return lost.Count == 0 || acceptsLoss ? main : throw new InvalidDataException(string.Join("; ", lost));
        }
        catch
        {
            main.Dispose();
            throw;
        }
        finally
        {
            tools.Stores.Remove(beside);
        }
    }

    /// <summary>The database as one node had it.</summary>
    public async Task<Replica> OneAsync(RestoreSource source, string folder)
    {
        BackupCheck.Emptied(folder, tools.Stores);
        await UnpackAsync(source, source.Base.Bundle, from => BackupArchive.UnpackAsync(from, _ => folder, _ => { }, cancellation), Count)
            .ConfigureAwait(false);
        var store = tools.Stores.Open(folder);
        try
        {
            store.ConfirmRestored();
            var replica = new Replica(tools.Open(store, plan.Name, new NodeName(source.Chain.Node), source.Base.Time), plan.Moment);
            var replay = new NodeReplay(replica, plan, source);
            await foreach (var (logged, journal) in ChangesAsync(source, replica).ConfigureAwait(false))
            {
                if (logged is not null) replay.Take(logged);
                else replay.Take(journal!);
            }

            replay.Finish();
            return replica;
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    /// <summary>False: the node got changes by a copy, so it must be rebuilt after all.</summary>
    private async Task<bool> TakeSegmentsAsync(RestoreSource source, ReplicaUnion union, Replica main)
    {
        await foreach (var (logged, journal) in ChangesAsync(source, main).ConfigureAwait(false))
        {
            if (logged?.Position <= plan.Moment) union.Take(source, logged);
            else if (journal?.Time <= plan.Moment && union.Lacks(source, journal.Open().Copied)) return false;
        }

        _done += source.Base.Bundle.Parts;
        return true;
    }

    private async IAsyncEnumerable<(LoggedTransaction? Logged, JournalEntry? Journal)> ChangesAsync(RestoreSource source, Replica into)
    {
        await foreach (var segment in cluster[source.Chain.Head.Chain].ReadAsync(source.Base.Segment, source.Chain.Head.Number,
            cancellation).ConfigureAwait(false))
        {
            Count();
            if (segment.Parts.FirstOrDefault(part => part.Database == plan.Name.Value) is not { } part) continue;
            if (part.Blobs is { } blobs)
                await UnpackAsync(source, blobs, from => BlobBundle.ReadAsync(from, into, cancellation), () => { }).ConfigureAwait(false);
            foreach (var change in ChangeList.Read(part.Changes))
            {
                yield return change;
                await PauseAsync(change.Logged?.Changes.Length ?? 1).ConfigureAwait(false);
            }

            // What waits would keep its whole segment in memory.
            into.Flush();
        }
    }

    private Task UnpackAsync(RestoreSource source, Bundle bundle, Func<Stream, Task> read, Action fetched) =>
        BundleStream.UnpackAsync(cluster[source.Chain.Head.Chain].Bucket, bundle, read, fetched, cancellation);

    private void Count() => tools.Progress($"rebuilding '{plan.Name}'", Math.Min(++_done, _all), _all);

    private async Task RunAsync(IEnumerable<int> steps)
    {
        foreach (var rows in steps) await PauseAsync(rows).ConfigureAwait(false);
    }

    /// <summary>An undo runs beside the requests of a node, which has few threads.</summary>
    private async ValueTask PauseAsync(int rows)
    {
        if ((_rows += rows) < RowsBeforePause) return;
        _rows = 0;
        cancellation.ThrowIfCancellationRequested();
        await Task.Yield();
    }
}
