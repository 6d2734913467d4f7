using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Backup;
using Harper.Core.Buckets;
using Harper.Core.Identity;

namespace Harper.Actors.Buckets;

/// <summary>Writes the bases of a chain while its segments go on. Only the rounds of the writer call it.</summary>
/// <param name="ended">Asks for a round, which puts a finished base into the head.</param>
internal sealed class BaseTaking(BucketParts parts, SealedBucket bucket, DatabaseFollower follower, Action ended)
{
    private const int AtOnce = 3, PausedRounds = 5;

    private readonly Dictionary<string, (Task<ChainBase> Work, long Segment)> _running = [];
    private double _failedAt;

    /// <summary>Why the last base failed; null: it did not.</summary>
    public string? Failure { get; private set; }

    /// <summary>The first segment that a base needs which is not in the head yet.</summary>
    public long Begun => _running.Values.Select(each => each.Segment).Append(long.MaxValue).Min();

    public Task Running => Task.WhenAll(_running.Values.Select(each => each.Work));

    /// <summary>The head with the bases that are finished. They stay here until a stored head has them.</summary>
    public async Task<ChainHead> CollectAsync(ChainHead stored)
    {
        var bases = stored.Bases;
        foreach (var (name, (work, _)) in _running.Where(each => each.Value.Work.IsCompleted).ToList())
        {
            if (work.IsCompletedSuccessfully && await work.ConfigureAwait(false) is var taken && !stored.Has(taken)
                && ObjectNames.ChainOf(taken.Bundle.Name) == stored.Chain)
            {
                (bases, Failure) = (bases.Add(taken), null);
                continue;
            }

            _running.Remove(name);
            if (work.Exception?.GetBaseException() is { } failure) (Failure, _failedAt) = ($"the base of '{name}' failed: {failure.Message}", parts.Now);
        }

        return stored with { Bases = bases };
    }

    /// <summary>Begins the bases that are due, which the segment with this head will follow. Returns whether there were any.</summary>
    public bool Begin(ChainHead head, bool withApplications, CancellationToken cancellation)
    {
        if (parts.Now - _failedAt < PausedRounds * parts.Interval.TotalMilliseconds) return false;
        var count = _running.Count;
        foreach (var (name, state) in head.Databases.Where(each => each.Value.Run != Guid.Empty))
        {
            var newest = ChainRetention.NewestOf(head, name, state.Run);
            if (!parts.Retention.IsDue(newest, state, parts.Now) || parts.Node.Databases.Find(new DatabaseName(name)) is not { } database) continue;

            // A database that has not changed keeps its archive, and lets the segments before this one go.
            Start(name, newest is null ? AtOnce : 1, () => newest is not null && parts.Retention.MayUseAgain(newest, state, database.Engine, parts.Now)
                ? Task.FromResult(newest with { Time = parts.Now, Segment = head.Number })
                : SaveAsync(database, head, cancellation));
        }

        var packed = head.Bases.FindLast(each => each.Database == ChainBase.Applications)?.Run ?? Guid.Empty;
        if (withApplications && parts.Applications.Version != packed) Start(ChainBase.Applications, AtOnce, () => PackAsync(head, cancellation));
        if (_running.Count == 0) Failure = null;
        return _running.Count > count;

        void Start(string name, int atOnce, Func<Task<ChainBase>> take)
        {
            if (_running.ContainsKey(name) || _running.Values.Count(each => !each.Work.IsCompleted) >= atOnce) return;
            var work = Task.Factory.StartNew(take, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();
            _running[name] = (work, head.Number);
            work.ConfigureAwait(false).GetAwaiter().OnCompleted(ended);
        }
    }

    private async Task<ChainBase> SaveAsync(IDatabaseHandle database, ChainHead head, CancellationToken cancellation)
    {
        using var saved = database.Save();
        var (state, positions) = (head.Databases[database.Name.Value], database.Engine.Readable);
        var time = Math.BitIncrement(Math.Max(parts.Now, positions.Head));
        if (database.Engine.Journal?.Run != state.Run || follower.RefusalOf(database) is not null) throw new OperationCanceledException();
        var bundle = await WriteAsync(head, to => BackupArchive.WriteSavedAsync([saved], to, cancellation), cancellation).ConfigureAwait(false);
        return new ChainBase(database.Name.Value, state.Run, time, head.Number, state.Bytes, bundle)
        {
            Saved = time,
            Since = state.Since,
            Through = positions.Through.ToImmutableDictionary(origin => origin.Key.Value, origin => origin.Value),
        };
    }

    private async Task<ChainBase> PackAsync(ChainHead head, CancellationToken cancellation)
    {
        var version = parts.Applications.Version;
        var bundle = await WriteAsync(head, to => parts.Applications.PackAsync(to, cancellation), cancellation).ConfigureAwait(false);
        return new ChainBase(ChainBase.Applications, version, head.Mark, head.Number, 0, bundle);
    }

    private Task<Bundle> WriteAsync(ChainHead head, Func<Stream, Task> write, CancellationToken cancellation) =>
        BundleStream.PackAsync(bucket, ObjectNames.NewBundle(head.Chain, head.Number, Guid.NewGuid()), write, cancellation);
}
