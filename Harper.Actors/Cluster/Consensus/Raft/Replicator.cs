using System.Collections.Immutable;
using Harper.Actors.Dispatch;
using Harper.Core.Consensus;
using Harper.Core.Identity;

namespace Harper.Actors.Consensus;

/// <summary>
/// Sends the entries of one term to the followers, and commits what a majority has stored (ADR 14). It leaves lagging
/// followers, large entries and membership changes to the library's rounds. Any thread may use it.
/// </summary>
internal sealed class Replicator(RaftGroup group, long term, CancellationToken lost)
{
    /// <summary>When all followers are brought up to date: soon after a pause, and later while entries keep coming.</summary>
    private const int SoonMs = 10, BusyMs = 30;

    /// <summary>For so long after its last request, a follower gets each entry at once, because its clients wait for it.</summary>
    private const int AwaitedMs = 200;

    private const int RenewalPauseMs = 150;

    private volatile Followers? _followers;
    private long _flushedAt, _renewedAt;
    private int _isFlushScheduled;

    /// <inheritdoc cref="ILeadership.IsQuorumDistant"/>
    public bool IsQuorumDistant => EveryQuorumHas(static follower => follower.IsDistant);

    /// <inheritdoc cref="ILeadership.PipelinesAppends"/>
    public bool PipelinesAppends => EveryQuorumHas(static follower => follower.PipelinesAppends);

    /// <summary>Whether no other leader can have been elected by now. It renews a lease that is about to end.</summary>
    public bool HasLease()
    {
        if (Settled() is not { } followers || group.Log.Term != term || lost.IsCancellationRequested) return false;
        if (followers is []) return true;
        var now = LeaderLease.Now;
        if (LeaderLease.IsHeld(followers, term, now.Plus(LeaderLease.RenewalMs))) return true;
        if (now.MonotonicMs - Volatile.Read(ref _renewedAt) > RenewalPauseMs)
        {
            Volatile.Write(ref _renewedAt, now.MonotonicMs);
            foreach (var follower in followers) TrySend(follower, isHeartbeat: true);
        }

        return LeaderLease.IsHeld(followers, term, now);
    }

    public void OnRequestFrom(NodeName sender)
    {
        var now = Environment.TickCount64;
        foreach (var follower in Settled() ?? [])
        {
            if (follower.Voter.Name != sender) continue;
            var wasAwaited = now < follower.AwaitedUntil;
            follower.AwaitedUntil = now + AwaitedMs;
            if (!wasAwaited) TrySend(follower);
        }
    }

    /// <summary>Sends an entry that was just appended. <see cref="Commit"/> must follow once the leader's disk has it.</summary>
    public void Send(long index)
    {
        var followers = Settled();
        if (followers is []) return;
        if (followers is null || !TrySendToMajority(followers, index)) group.Hurry();
        ScheduleFlush();
    }

    /// <summary>Commits what a majority has stored in this term, and applies it on this thread.</summary>
    public void Commit()
    {
        // Read before the voters, so that they are not counted for a change of the voters that is appended meanwhile.
        var last = group.Log.Last;
        if (last <= group.Log.Committed || Settled() is not { } followers) return;
        var stored = QuickMajority.StoredByMajority(ProgressOf(followers), term, last);

        // A link's thread must go on reading acknowledgements, whatever the database has to do for an entry.
        using (Errands.Suspend()) group.Log.CommitStored(stored, term);
    }

    public void OnAcknowledged(RaftVoter follower)
    {
        Commit();
        if (follower.Progress.IsSendDeferred && !TrySend(follower)) group.Hurry();
    }

    /// <summary>Soon sends all followers the entries that they lack, and the commit index.</summary>
    public void ScheduleFlush()
    {
        if (Settled() is not [] && Interlocked.Exchange(ref _isFlushScheduled, 1) == 0) _ = FlushAsync();
    }

    private static FollowerProgress[] ProgressOf(RaftVoter[] followers) =>
        Array.ConvertAll(followers, static follower => follower.Progress);

    private bool EveryQuorumHas(Func<RaftVoter, bool> isSuch)
    {
        var balance = 0;
        foreach (var follower in Settled() ?? []) balance += isSuch(follower) ? 1 : -1;
        return balance > 0;
    }

    private bool TrySendToMajority(RaftVoter[] followers, long index)
    {
        var now = Environment.TickCount64;
        Span<bool> awaited = stackalloc bool[followers.Length];
        for (var i = 0; i < followers.Length; i++) awaited[i] = now < followers[i].AwaitedUntil;
        var chosen = QuickMajority.Choose(ProgressOf(followers), term, index, awaited);
        var reached = 0;
        for (var i = 0; i < followers.Length; i++)
        {
            if ((awaited[i] || chosen is null || chosen.Contains(i)) && TrySend(followers[i])) reached++;
        }

        return 2 * reached >= followers.Length;
    }

    private bool TrySend(RaftVoter follower, bool isHeartbeat = false)
    {
        if (lost.IsCancellationRequested || !follower.TrySendNew(term, isHeartbeat, out var sending)) return false;

        // Unlike an await, this never continues on the calling thread, which may hold a lock.
        sending?.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() =>
        {
            if (sending is { Exception: null, IsCanceled: false, Result.IsAccepted: true }) OnAcknowledged(follower);
            else group.Hurry();
        });
        return true;
    }

    private async Task FlushAsync()
    {
        await Beat.PauseAsync(Environment.TickCount64 - _flushedAt < 2 * SoonMs ? BusyMs : SoonMs).ConfigureAwait(false);
        _flushedAt = Environment.TickCount64;
        Interlocked.Exchange(ref _isFlushScheduled, 0);
        var followers = Settled();
        var needsRound = followers is null;
        foreach (var follower in followers ?? [])
        {
            follower.DoubtIfLate();
            needsRound |= !TrySend(follower) && follower.IsConnected;
        }

        if (needsRound && !lost.IsCancellationRequested) group.Hurry();
    }

    /// <summary>The followers. Null while the voters change, since only the library counts the majority then.</summary>
    private RaftVoter[]? Settled()
    {
        var voters = group.Log.SettledVoters;
        return _followers is { } known && known.Of == voters ? known.All : FollowersAmong(voters);
    }

    private RaftVoter[]? FollowersAmong(ImmutableArray<Voter> voters)
    {
        RaftVoter[] all = [.. group.Members.Where(member => member.IsRemote && voters.Contains(member.Voter))];
        if (all.Length != voters.Length - 1 || !voters.Any(voter => voter.Life == group.Log.Life)) return null;
        _followers = new Followers(voters, all);
        return all;
    }

    private sealed record Followers(ImmutableArray<Voter> Of, RaftVoter[] All);
}
