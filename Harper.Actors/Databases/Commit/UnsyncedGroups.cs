using System.Collections.Immutable;
using System.Diagnostics;
using Harper.Actors.Dispatch;
using Harper.Core.Commit;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Commit;

/// <summary>
/// Groups of peers' changes that readers see already, and that wait for a later sync. Until then they are neither answered nor in the log's tail. Only the
/// thread that has the writer's turn uses this.
/// </summary>
internal sealed class UnsyncedGroups(CommitQueue queue)
{
    /// <summary>While groups wait, the first one after this time syncs.</summary>
    private const int SyncEveryMs = 8;

    /// <summary>A group that comes later than this after a sync has time for its own, for which subscribers and relays wait.</summary>
    private const int BriskMs = 2;

    /// <summary>After this time the groups are synced although no further one has come.</summary>
    private const int LongestMs = 10;

    /// <summary>Clients of this node need syncs anyway, and theirs are quicker while every write is synced.</summary>
    private const int AfterClientMs = 100;

    private readonly List<PendingCommit> _requests = [];
    private readonly ImmutableArray<CommitResult>.Builder _results = ImmutableArray.CreateBuilder<CommitResult>();
    private readonly ImmutableArray<LoggedTransaction>.Builder _logged = ImmutableArray.CreateBuilder<LoggedTransaction>();
    private long _syncedAt, _clientAt, _syncs;

    public bool IsEmpty => _requests.Count == 0;

    /// <summary>Whether a group that begins now may leave its sync to a later one.</summary>
    public bool Admits(long now) => Stopwatch.GetElapsedTime(_syncedAt, now).TotalMilliseconds < (IsEmpty ? BriskMs : SyncEveryMs)
        && Stopwatch.GetElapsedTime(_clientAt, now).TotalMilliseconds > AfterClientMs;

    /// <summary>Takes the requests out of the group.</summary>
    public void Add(List<PendingCommit> group, CommitOutcome outcome)
    {
        if (IsEmpty) _ = WatchAsync(_syncs);
        _requests.AddRange(group);
        _results.AddRange(outcome.Results);
        _logged.AddRange(outcome.Logged);
        group.Clear();
    }

    /// <summary>Called when a group is durable, and so all before it: puts those in front of it, and returns the outcome of all.</summary>
    public CommitOutcome Synced(List<PendingCommit> group, CommitOutcome outcome)
    {
        _syncedAt = Stopwatch.GetTimestamp();
        if (group.Exists(static pending => pending.Request is CommitRequest.Local or CommitRequest.Remote { IsInAgreedLog: true })) _clientAt = _syncedAt;
        if (IsEmpty) return outcome;
        _results.AddRange(outcome.Results);
        _logged.AddRange(outcome.Logged);
        var all = new CommitOutcome(_results.ToImmutable(), _logged.ToImmutable(), outcome.SchemaChanged);
        GiveBack(group);
        return all;
    }

    /// <summary>Puts the requests in front of a group whose fate they share.</summary>
    public void GiveBack(List<PendingCommit> group)
    {
        group.InsertRange(0, _requests);
        _requests.Clear();
        _results.Clear();
        _logged.Clear();
        Interlocked.Increment(ref _syncs);
    }

    private async Task WatchAsync(long syncs)
    {
        await Beat.PauseAsync(LongestMs).ConfigureAwait(false);
        if (Interlocked.Read(ref _syncs) == syncs) _ = queue.Enqueue(new CommitRequest.Sync());
    }
}
