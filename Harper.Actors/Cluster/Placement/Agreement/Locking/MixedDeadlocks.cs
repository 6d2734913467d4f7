using System.Collections.Concurrent;

namespace Harper.Actors.Agreement;

/// <summary>
/// Finds probable deadlocks that span this node's lock table and the leader's (ADR 68). In each such cycle, a session that holds locks of the leader
/// waits locally behind one that waits for the leader. The rest of the cycle is not visible here, so a timeout stands for it. Any thread may use it.
/// </summary>
internal sealed class MixedDeadlocks(LocalLocks locks)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<Guid, long> _waitingForLeader = new();

    /// <summary>A session that holds local locks waits for a lock of the leader.</summary>
    public void NoteWait(Guid session, long since) => _waitingForLeader[session] = since;

    public void EndWait(Guid session) => _waitingForLeader.TryRemove(session, out _);

    /// <param name="session">Holds locks of the leader, and waits for a local one.</param>
    public bool MayInvolve(Guid session, long since)
    {
        if (_waitingForLeader.IsEmpty || !IsOverdue(since)) return false;
        var waits = locks.List().ToLookup(status => status.Owner, status => status.Blockers ?? []);
        HashSet<Guid> seen = [session];
        for (var pending = new Queue<Guid>(seen); pending.TryDequeue(out var next);)
        {
            if (_waitingForLeader.TryGetValue(next, out var began) && IsOverdue(began)) return true;
            foreach (var blocker in waits[next].SelectMany(blockers => blockers).Where(seen.Add)) pending.Enqueue(blocker);
        }

        return false;
    }

    private bool IsOverdue(long since) => locks.Time.GetElapsedTime(since) > Timeout;
}
