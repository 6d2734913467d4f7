using System.Diagnostics;
using System.Net;
using DotNext.IO;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using Harper.Core.Consensus;

namespace Harper.Actors.Consensus;

/// <summary>A voter as the library calls it: its messages travel over a <see cref="VoterLink"/>, and <see cref="RaftGroup"/> takes them there.</summary>
internal sealed class RaftVoter(RaftGroup group, Voter voter, Func<VoterLink> link) : IRaftClusterMember, IDisposable
{
    private const int StreamBytes = LogTransfer.MessageBytes / 2, ShortRoundBytes = 64 << 10;

    /// <summary>An election waits for every voter, so a silent one must be given up before the election times out.</summary>
    private static readonly TimeSpan VotePatience = TimeSpan.FromSeconds(1.2);

    private readonly Lock _lock = new(), _streaming = new();
    private IRaftClusterMember.ReplicationState _state;
    private volatile FollowerProgress _progress = FollowerProgress.Unknown;
    private volatile LeaderLease _promise = LeaderLease.None;

    /// <summary>The latest message of <see cref="StreamAsync"/>.</summary>
    private (long Term, long Index, Task<bool>? Stored) _streamed;

    event Action<ClusterMemberStatusChangedEventArgs> IClusterMember.MemberStatusChanged
    {
        add { }
        remove { }
    }

    public Voter Voter => voter;

    public FollowerProgress Progress => _progress;

    public LeaderLease Promise => _promise;

    /// <inheritdoc cref="VoterLink.IsDistant"/>
    public bool IsDistant => link().IsDistant;

    public ClusterMemberId Id { get; } = IdOf(voter.Life);

    public EndPoint EndPoint { get; } = new DnsEndPoint(voter.Name.Value, 0);

    public bool IsRemote => voter.Life != group.Log.Life;

    bool IClusterMember.IsLeader => group.Leader == this;

    ClusterMemberStatus IClusterMember.Status => ClusterMemberStatus.Unknown;

    ref IRaftClusterMember.ReplicationState IRaftClusterMember.State => ref _state;

    public static ClusterMemberId IdOf(Guid life)
    {
        Span<byte> bytes = stackalloc byte[ClusterMemberId.Size];
        bytes.Clear();
        life.TryWriteBytes(bytes);
        return new ClusterMemberId(bytes);
    }

    public async Task<Result<PreVoteResult>> PreVoteAsync(long term, long lastLogIndex, long lastLogTerm, CancellationToken token)
    {
        // An election among other voters than those in the log would prove nothing.
        if (!group.KnowsItsVoters) throw new MemberUnavailableException(this);
        var isSuccessor = group.IsSuccessorIn(term + 1);
        if (isSuccessor) await group.WaitForTimerAsync(token).ConfigureAwait(false);
        if (!IsRemote || isSuccessor) return new() { Term = term, Value = PreVoteResult.Accepted };
        var answer = await CallAsync(VoterCall.PreVote, 0, to => to.Long(term).Long(lastLogIndex).Long(lastLogTerm), token).ConfigureAwait(false);
        return new() { Term = answer.Long(), Value = (PreVoteResult)answer.Byte() };
    }

    public async Task<Result<bool>> VoteAsync(long term, long lastLogIndex, long lastLogTerm, CancellationToken token)
    {
        if (!IsRemote) return new() { Term = term, Value = true };
        var isSuccessor = group.IsSuccessorIn(term);
        if (!isSuccessor) await group.WaitForPromiseAsync(token).ConfigureAwait(false);
        var answer = await CallAsync(VoterCall.Vote, 0, to => to.Long(term).Long(lastLogIndex).Long(lastLogTerm).Flag(isSuccessor), token)
            .ConfigureAwait(false);
        return new() { Term = answer.Long(), Value = answer.Flag() };
    }

    public async Task<Result<ReplicationStatus>> AppendEntriesAsync<TEntry, TList>(
        long term, TList entries, long prevLogIndex, long prevLogTerm, long commitIndex, CancellationToken token)
        where TEntry : IRaftLogEntry
        where TList : IReadOnlyList<TEntry>
    {
        var left = new ArraySegment<LogEntry>((LogEntry[])(object)entries);
        var transfer = link().Transfer;

        // The library retries from its first entry, however many messages have arrived. The voter still checks the previous
        // entry, and the last entry is always sent, because the result depends on its term.
        if (transfer.IsReduced && _progress is var known && known.Term == term && known.Stored > prevLogIndex && left.Count > 1)
        {
            var stored = (int)Math.Min(known.Stored - prevLogIndex, left.Count - 1);
            (left, prevLogIndex, prevLogTerm) = (left[stored..], prevLogIndex + stored, left[stored - 1].Term);
        }

        while (true)
        {
            var (count, bytes, maxBytes) = (0, 0, transfer.BatchBytes);
            while (count < left.Count && (count == 0 || bytes + left[count].Bytes.Length < maxBytes)) bytes += left[count++].Bytes.Length + 16;
            var part = left[..count];
            var began = Stopwatch.GetTimestamp();
            var sentAt = LeaderLease.Now;
            var answer = await CallAsync(
                VoterCall.Append, bytes,
                to => to.Long(term).Long(prevLogIndex).Long(prevLogTerm).Long(commitIndex).List(part, (each, entry) => entry.Write(each)),
                token, payload: count == 1 ? part[0].Bytes : default).ConfigureAwait(false);
            var (theirs, result, last) = (answer.Long(), (HeartbeatResult)answer.Byte(), answer.Long());
            if (theirs <= term && result is HeartbeatResult.Replicated or HeartbeatResult.ReplicatedWithLeaderTerm)
            {
                _promise = new LeaderLease(term, sentAt.Plus(answer.IsAtEnd ? LeaderLease.OfEarlierReleaseMs : answer.Int()));
                lock (_lock) _progress = _progress.After(term, prevLogIndex + count, Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            }

            if (result == HeartbeatResult.Rejected && last < prevLogIndex) group.Hurry();
            if (result == HeartbeatResult.Rejected || count == left.Count) return new() { Term = theirs, Value = new() { Result = result, LastIndex = last } };
            (left, prevLogIndex, prevLogTerm) = (left[count..], prevLogIndex + count, part[^1].Term);
        }
    }

    /// <summary>Sends what the voter lacks up to an entry, beside the rounds of the library. Returns whether its disk has that entry now.</summary>
    public Task<bool> StoreAsync(long term, long index) => StoreAsync(term, index, sent: 0, ShortRoundBytes);

    /// <summary>The same, but it follows the entries that are still on their way instead of repeating them.</summary>
    public Task<bool> StreamAsync(long term, long index)
    {
        lock (_streaming)
        {
            var sent = _streamed.Term == term && _streamed.Stored is { IsCompleted: false } ? _streamed.Index : 0;
            if (sent < index) _streamed = (term, index, StoreAsync(term, index, sent, StreamBytes));
            return _streamed.Stored!;
        }
    }

    private async Task<bool> StoreAsync(long term, long index, long sent, int mostBytes)
    {
        var known = _progress;
        if (known.Term != term || index - known.Stored > QuickMajority.MostEntries) return false;
        var after = Math.Max(known.Stored, sent);
        if (group.Log.OfTerm(term, after, index) is not { } entries) return false;
        if (entries.Sum(static entry => (long)entry.Bytes.Length) > Math.Min(mostBytes, link().Transfer.BatchBytes)) return false;
        Task sending = AppendEntriesAsync<LogEntry, LogEntry[]>(term, entries, after, term, group.Log.Committed, CancellationToken.None);
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _progress is var now && now.Term == term && now.Stored >= index;
    }

    /// <summary>The voter is not counted on until it has stored further entries in time.</summary>
    public void Doubt()
    {
        lock (_lock) _progress = _progress.Doubted();
    }

    public async Task<Result<HeartbeatResult>> InstallSnapshotAsync(
        long term, IRaftLogEntry snapshot, long snapshotIndex, IDataTransferObject configuration, long configurationVersion, CancellationToken token)
    {
        var entry = (LogEntry)snapshot;
        var answer = await CallAsync(VoterCall.Snapshot, entry.Bytes.Length, to => entry.Write(to.Long(term).Long(snapshotIndex)), token, entry.Bytes)
            .ConfigureAwait(false);
        var (theirs, isTaken) = (answer.Long(), answer.Flag());
        if (isTaken) group.Hurry();
        // The library would count a voter that has only the snapshot among those that have the entries of this round.
        return new() { Term = theirs, Value = isTaken ? HeartbeatResult.Replicated : HeartbeatResult.Rejected };
    }

    /// <summary>The library's way to a current read asks no majority, so it is not used.</summary>
    Task<long?> IRaftClusterMember.SynchronizeAsync(long commitIndex, CancellationToken token) => throw new NotSupportedException();

    Task<bool> IClusterMember.ResignAsync(CancellationToken token) => throw new NotSupportedException();

    ValueTask<IReadOnlyDictionary<string, string>> IClusterMember.GetMetadataAsync(bool refresh, CancellationToken token) => throw new NotSupportedException();

    ValueTask IRaftClusterMember.CancelPendingRequestsAsync() => ValueTask.CompletedTask;

    public void Dispose()
    {
    }

    private async Task<Unpacker> CallAsync(
        VoterCall call, int bytes, Func<Packer, Packer> write, CancellationToken token, ReadOnlyMemory<byte> payload = default)
    {
        var isVote = call is VoterCall.Vote or VoterCall.PreVote;
        if (isVote && group.StandsBack) throw new MemberUnavailableException(this, "this node has just resigned");
        Packer Write(Packer to) => write(to.Id(group.Log.Life).Id(voter.Life).Id(group.Log.Group.Id));
        try
        {
            var calling = isVote
                ? link().CallAsync(call, bytes, Write, VotePatience, token)
                : link().Transfer.SendAsync(call, bytes, payload, Write, token);
            return await calling.ConfigureAwait(false);
        }
        catch (VoterLinkException failure)
        {
            throw new MemberUnavailableException(this, failure.Message);
        }
    }
}
