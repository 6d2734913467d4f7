using System.Collections.Immutable;
using Harper.Actors.Commit;
using Harper.Actors.Dispatch;
using Harper.Core.Consensus;

namespace Harper.Actors.Consensus;

/// <summary>
/// Commits a small entry by sending it to a bare majority, on the thread that made it (ADR 14). A round of the library follows, which brings all voters the
/// entries and the word that they are committed. It also takes over whenever a short round fails or is late. One for each term; any thread may use it.
/// </summary>
internal sealed class ShortRounds(RaftGroup group, long term, CancellationToken lost)
{
    private const int MostBytes = 16 << 10;

    /// <summary>When the library's round follows: soon after a pause, and later while entries keep coming.</summary>
    private const int SoonMs = 10, BusyMs = 50;

    /// <summary>For so long after a request of another node, all voters get each entry at once, because that node waits for it.</summary>
    private const int AskedMs = 200;

    private const int RenewalPauseMs = 150;

    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(2 * QuickMajority.NearMs);

    private volatile Followers? _followers;
    private long _askedUntil, _followedAt, _renewedAt;
    private int _isFollowed;

    /// <inheritdoc cref="ILeadership.IsQuorumDistant"/>
    public bool IsQuorumDistant => Settled() is { } followers && 2 * followers.Count(static voter => voter.IsDistant) > followers.Length;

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
            foreach (var voter in followers) _ = voter.StoreAsync(term, voter.Progress.Stored);
        }

        return LeaderLease.IsHeld(followers, term, now);
    }

    public void OnAskedByOther() => Volatile.Write(ref _askedUntil, Environment.TickCount64 + AskedMs);

    /// <summary>Sees to it that an entry which was just appended is committed, if the lead lasts.</summary>
    public async ValueTask CommitAsync(LogEntry entry, long index)
    {
        if (entry.Bytes.Length > MostBytes || Environment.TickCount64 < Volatile.Read(ref _askedUntil) || Choose(index) is not { } chosen)
        {
            Stream(entry, index);
            return;
        }

        var answers = Array.ConvertAll(chosen, voter => voter.StoreAsync(term, index));
        var stored = Task.WhenAll([entry.Written, .. answers]);
        var mayBlock = CallersThread.IsCurrent && !WritersTurn.IsCurrent;
        if (mayBlock) Block(stored);
        else await AwaitOnPoolAsync(stored).ConfigureAwait(false);

        if (stored.IsCompletedSuccessfully && Array.TrueForAll(answers, HasStored))
        {
            if (mayBlock) Errands.After(() => group.Log.CommitStored(index, term));
            else group.Log.CommitStored(index, term);
            return;
        }

        for (var i = 0; i < chosen.Length; i++)
            if (!HasStored(answers[i]))
                chosen[i].Doubt();
        group.Hurry();
    }

    /// <summary>Called after a commit, of which the followers would otherwise hear only with the next heartbeat.</summary>
    public void Announce()
    {
        if (Interlocked.Exchange(ref _isFollowed, 1) == 0) _ = FollowAsync();
    }

    private static bool HasStored(Task<bool> answer) => answer is { IsCompletedSuccessfully: true, Result: true };

    /// <summary>A task's own wait would spin first, on the core that the follower needs.</summary>
    private static void Block(Task task)
    {
        var done = new ManualResetEventSlim(initialState: false, spinCount: 0);
        task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(done.Set);
        done.Wait(Patience);
    }

    /// <summary>The task ends on the thread of the log or of a socket, where the caller's code must not go on.</summary>
    private static async Task AwaitOnPoolAsync(Task task)
    {
        await task.WaitAsync(Patience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
    }

    private async Task FollowAsync()
    {
        await Beat.PauseAsync(Environment.TickCount64 - _followedAt < 2 * SoonMs ? BusyMs : SoonMs).ConfigureAwait(false);
        _followedAt = Environment.TickCount64;
        Interlocked.Exchange(ref _isFollowed, 0);
        if (!lost.IsCancellationRequested) group.Hurry();
    }

    /// <summary>Sends an entry to all followers at once. The library would first finish its running round.</summary>
    private void Stream(LogEntry entry, long index)
    {
        if (Settled() is not [_, ..] followers)
        {
            group.Hurry();
            return;
        }

        var needed = (followers.Length + 1) / 2;
        var spare = followers.Length - needed;
        foreach (var voter in followers) _ = CountAsync(voter.StreamAsync(term, index));

        async Task CountAsync(Task<bool> stored)
        {
            if (!await stored.ConfigureAwait(false))
            {
                if (Interlocked.Decrement(ref spare) == -1) group.Hurry();
                return;
            }

            if (Interlocked.Decrement(ref needed) != 0) return;
            await entry.Written.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (entry.Written.IsCompletedSuccessfully) group.Log.Learn(index, term);
        }
    }

    /// <summary>Null: too few followers are near and up to date.</summary>
    private RaftVoter[]? Choose(long index)
    {
        if (Settled() is not { } followers) return null;
        var places = QuickMajority.Choose(Array.ConvertAll(followers, static voter => voter.Progress), term, index);
        return places is null ? null : Array.ConvertAll(places, place => followers[place]);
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
