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
    private const int MostNewBytes = LogTransfer.MessageBytes / 2, EntryHeaderBytes = 16;

    /// <summary>Below this round trip, waiting for an acknowledgement costs less than a message and an fsync per entry.</summary>
    private const double PipelinedMs = 2;

    /// <summary>An election waits for every voter, so a silent one must be given up before the election times out.</summary>
    private static readonly TimeSpan VotePatience = TimeSpan.FromSeconds(1.2);

    /// <summary>Appends are sent under this lock, so that they reach the socket in the order of their entries.</summary>
    private readonly Lock _lock = new();
    private IRaftClusterMember.ReplicationState _state;
    private volatile FollowerProgress _progress = FollowerProgress.Unknown;
    private volatile LeaderLease _promise = LeaderLease.None;
    private long _entriesSentAt;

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

    public bool PipelinesAppends => IsPipelined(link());

    public bool IsConnected => link().Trouble is null;

    /// <summary>Until this tick, clients of the voter's node are likely to wait for new entries.</summary>
    public long AwaitedUntil { get; set; }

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
        await group.WaitForTimerAsync(token).ConfigureAwait(false);
        if (!IsRemote || isSuccessor) return new() { Term = term, Value = PreVoteResult.Accepted };
        if (group.HearsLeader) throw new MemberUnavailableException(this);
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

    /// <summary>A round of the library, which does not know what the <see cref="Replicator"/> has sent. That part is omitted.</summary>
    public async Task<Result<ReplicationStatus>> AppendEntriesAsync<TEntry, TList>(
        long term, TList entries, long prevLogIndex, long prevLogTerm, long commitIndex, CancellationToken token)
        where TEntry : IRaftLogEntry
        where TList : IReadOnlyList<TEntry>
    {
        var all = new ArraySegment<LogEntry>((LogEntry[])(object)entries);
        var (accepted, mayOmit) = (0, true);
        while (true)
        {
            int from, count;
            Task<AppendAnswer> sending;
            lock (_lock)
            {
                var sent = mayOmit && _progress.Term == term ? _progress.Sent - prevLogIndex : 0;
                from = (int)Math.Clamp(sent, accepted, all.Count);
                count = from == all.Count ? 0 : Math.Max(1, CountWithin(all[from..], link().Transfer.BatchBytes));
                var previous = (prevLogIndex + from, from == 0 ? prevLogTerm : all[from - 1].Term);
                sending = AppendAsync(term, previous, all.Slice(from, count), commitIndex, token);
            }

            var answer = await sending.ConfigureAwait(false);
            if (answer.IsAccepted)
            {
                group.Lead?.Replicator.OnAcknowledged(this);
                accepted = from + count;
                if (accepted < all.Count) continue;

                // The voter's own result depends on the entries of the last message, which may have had none.
                return answer.ForLibrary(all is [.., var last] && last.Term == term ? HeartbeatResult.ReplicatedWithLeaderTerm : answer.Result);
            }

            if (from == accepted || answer.Term > term)
            {
                if (answer.LastIndex < prevLogIndex + from) group.Hurry();
                return answer.ForLibrary(answer.Result);
            }

            mayOmit = false;
        }
    }

    /// <summary>Sends the entries and the commit index that the voter lacks. False if that takes a round of the library.</summary>
    /// <param name="sending">Null if nothing is new, or if it waits for the acknowledgement of earlier entries.</param>
    public bool TrySendNew(long term, bool isHeartbeat, out Task<AppendAnswer>? sending)
    {
        sending = null;
        var to = link();
        lock (_lock)
        {
            var (known, last, committed) = (_progress, group.Log.Last, group.Log.Committed);
            if (known.Term != term || to.Trouble is not null) return false;
            var isDue = isHeartbeat || known.Sent < last || known.SentCommit < committed;
            var window = IsPipelined(to) && !to.Transfer.IsReduced ? QuickMajority.MostEntries : 1;
            var defers = isDue && known.Sent - known.Stored >= window;
            if (defers != known.IsSendDeferred) _progress = known with { IsSendDeferred = defers };
            if (!isDue || defers) return true;
            if (last - known.Sent > QuickMajority.MostEntries || group.Log.OfTerm(term, known.Sent, last) is not { } entries) return false;
            if (CountWithin(entries, Math.Min(MostNewBytes, to.Transfer.BatchBytes)) < entries.Length) return false;
            sending = AppendAsync(term, (known.Sent, term), entries, committed, CancellationToken.None);
            return true;
        }
    }

    public void DoubtIfLate()
    {
        lock (_lock)
        {
            var isLate = Stopwatch.GetElapsedTime(_entriesSentAt).TotalMilliseconds > 2 * QuickMajority.NearMs;
            if (isLate && _progress.HasInFlight) _progress = _progress.Doubted();
        }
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

    private static bool IsPipelined(VoterLink to) => to.RoundTripMs >= PipelinedMs;

    private static int CountWithin(ReadOnlySpan<LogEntry> entries, int bytes)
    {
        var count = 0;
        while (count < entries.Length && (bytes -= entries[count].Bytes.Length + EntryHeaderBytes) > 0) count++;
        return count;
    }

    /// <summary>Sends one message, and keeps the progress. The caller holds the lock.</summary>
    private async Task<AppendAnswer> AppendAsync(
        long term, (long Index, long Term) previous, ArraySegment<LogEntry> entries, long committed, CancellationToken token)
    {
        var (began, sentAt, last) = (Stopwatch.GetTimestamp(), LeaderLease.Now, previous.Index + entries.Count);
        var bytes = 0;
        foreach (var entry in entries) bytes += entry.Bytes.Length + EntryHeaderBytes;
        if (!_progress.HasInFlight) _entriesSentAt = began;
        _progress = _progress.Sending(term, last, committed);
        try
        {
            var payload = entries is [var only] ? only.Bytes : default;
            var from = await link().Transfer.SendAsync(VoterCall.Append, bytes, payload, Write, token).ConfigureAwait(false);
            var (theirs, result, theirLast) = (from.Long(), (HeartbeatResult)from.Byte(), from.Long());
            var isAccepted = theirs <= term && result is HeartbeatResult.Replicated or HeartbeatResult.ReplicatedWithLeaderTerm;
            if (isAccepted) _promise = new LeaderLease(term, sentAt.Plus(from.IsAtEnd ? LeaderLease.OfEarlierReleaseMs : from.Int()));
            lock (_lock)
            {
                _progress = isAccepted ? _progress.After(term, last, Stopwatch.GetElapsedTime(began).TotalMilliseconds) : FollowerProgress.Unknown;
                if (entries.Count > 0) _entriesSentAt = Stopwatch.GetTimestamp();
            }

            return new AppendAnswer(isAccepted, theirs, result, theirLast);
        }
        catch (Exception failure)
        {
            lock (_lock) _progress = _progress.Failed();
            if (failure is VoterLinkException) throw new MemberUnavailableException(this, failure.Message);
            throw;
        }

        Packer Write(Packer to)
        {
            WriteHeader(to).Long(term).Long(previous.Index).Long(previous.Term).Long(committed).Int(entries.Count);
            foreach (var entry in entries) entry.Write(to);
            return to;
        }
    }

    private Packer WriteHeader(Packer to) => to.Id(group.Log.Life).Id(voter.Life).Id(group.Log.Group.Id);

    private async Task<Unpacker> CallAsync(
        VoterCall call, int bytes, Func<Packer, Packer> write, CancellationToken token, ReadOnlyMemory<byte> payload = default)
    {
        var isVote = call is VoterCall.Vote or VoterCall.PreVote;
        if (isVote && group.StandsBack) throw new MemberUnavailableException(this, "this node has just resigned");
        Packer Write(Packer to) => write(WriteHeader(to));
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

    internal readonly record struct AppendAnswer(bool IsAccepted, long Term, HeartbeatResult Result, long LastIndex)
    {
        public Result<ReplicationStatus> ForLibrary(HeartbeatResult result) =>
            new() { Term = Term, Value = new() { Result = result, LastIndex = LastIndex } };
    }
}
