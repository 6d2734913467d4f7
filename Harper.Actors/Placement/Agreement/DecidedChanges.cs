using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;

namespace Harper.Actors.Agreement;

/// <summary>
/// Holds the last decision for one database, and hands decisions to its writer. One that the writer cannot take yet stays here, and in every snapshot, because
/// this node may be part of the majority that has it. Any thread may use it.
/// </summary>
internal sealed class DecidedChanges(DatabaseName name, IDatabaseDirectory databases)
{
    /// <summary>Beyond this the oldest waiting decisions are given up. The database then gets their changes from a peer, as after a long absence.</summary>
    private const long MaxWaitingBytes = 32 << 20;

    private readonly Lock _gate = new();
    private readonly Queue<Decision> _waiting = new();
    private readonly DecidedNames _names = new();
    private Decision? _last;
    private long _waitingBytes;
    private bool _isApplying;
    private bool _isAskedAgain;

    public DatabaseName Name => name;

    /// <summary>Null: nothing was decided yet.</summary>
    public Decision? Last => Volatile.Read(ref _last);

    public bool IsApplying => Volatile.Read(ref _isApplying);

    /// <summary>Takes the next entry of the log, unless it builds on an older one than the last.</summary>
    public void Take(Decision decision)
    {
        lock (_gate)
        {
            if (decision.Basis != (_last?.Last ?? default)) return;
            _names.Take(decision);
            Add(decision);
        }
    }

    /// <summary>What was decided for a named write; null: nothing, unless that was forgotten.</summary>
    public Verdict? Recall(WriteName write, out bool mayBeForgotten)
    {
        lock (_gate)
        {
            mayBeForgotten = _names.MayHaveForgotten(write);
            return _names.Find(write);
        }
    }

    /// <summary>The waiting decisions, and then the last one without its changes.</summary>
    public List<Decision> Save()
    {
        lock (_gate)
        {
            ForgetApplied(databases.Find(name));
            return _last is null ? [] : [.. _waiting, (_last with { Basis = _last.Last, Names = _names.Repeats, Forgotten = _names.Newest }).With([])];
        }
    }

    /// <summary>Takes what <see cref="Save"/> gave on any node. Earlier decisions that wait here stay, since that node may be gone.</summary>
    public void Restore(IEnumerable<Decision> saved)
    {
        lock (_gate)
        {
            Decision? last = null;
            foreach (var decision in saved)
            {
                if (decision.Last.Origin != _last?.Last.Origin || decision.Last.Version > _last.Last.Version) Add(decision);
                _names.Take(last = decision);
            }

            _last = last;
        }
    }

    /// <summary>Hands the writer what it can take now.</summary>
    public void Apply()
    {
        List<Task<CommitResult>> commits = [];
        lock (_gate)
        {
            _isAskedAgain = _isApplying;
            if (_isApplying || _waiting.Count == 0 || databases.Find(name) is not { } database) return;
            ForgetApplied(database);
            var through = _waiting.TryPeek(out var first) ? database.VersionOf(first.Last.Origin) : 0;
            foreach (var decision in _waiting)
            {
                if (decision.Previous > through || decision.CommitsFor(database.Engine.Catalog, through) is not { } requests) break;
                commits.AddRange(requests.Select(database.CommitAsync));
                through = decision.Last.Version;
            }

            if (commits.Count == 0) return;
            _isApplying = true;
        }

        _ = FollowAsync(commits[^1]);
    }

    /// <summary>The last commit ends last. What the writer has refused is tried again with the next decision, or when the leader asks.</summary>
    private async Task FollowAsync(Task<CommitResult> last)
    {
        await ((Task)last).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            _isApplying = false;
            ForgetApplied(databases.Find(name));
            if (!_isAskedAgain) return;
        }

        Apply();
    }

    private void Add(Decision decision)
    {
        // Another origin begins only where no member has more of the one before, so what waits of that was never acknowledged.
        if (decision.Last.Origin != _last?.Last.Origin)
        {
            _waiting.Clear();
            _waitingBytes = 0;
        }

        _last = decision;
        if (decision.Last.Version == decision.Previous) return;
        _waiting.Enqueue(decision);
        _waitingBytes += decision.Bytes.Length;
        while (_waitingBytes > MaxWaitingBytes) _waitingBytes -= _waiting.Dequeue().Bytes.Length;
    }

    private void ForgetApplied(IDatabaseHandle? database)
    {
        while (database is not null && _waiting.TryPeek(out var oldest) && database.VersionOf(oldest.Last.Origin) >= oldest.Last.Version)
            _waitingBytes -= _waiting.Dequeue().Bytes.Length;
    }
}
