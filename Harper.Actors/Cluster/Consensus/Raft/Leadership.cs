using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using DotNext.Net.Cluster.Consensus.Raft;
using Harper.Core.Identity;

namespace Harper.Actors.Consensus;

internal sealed class Leadership(RaftGroup group, long term, long earlierTerm, CancellationToken lost) : ILeadership
{
    /// <summary>The time of two elections.</summary>
    private const long SuccessorMs = 6000;

    private static readonly TimeSpan DrainDeadline = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _closing = CancellationTokenSource.CreateLinkedTokenSource(lost);
    private readonly ConcurrentDictionary<NodeName, StrongBox<long>> _work = new();
    private volatile State _state;
    private int _requests;

    private enum State
    {
        Open,

        /// <summary>Refuses requests until <see cref="Resume"/>.</summary>
        Paused,

        /// <summary>Refuses requests for the rest of the term.</summary>
        Closed,

        /// <summary>Also refuses new entries.</summary>
        Sealed,
    }

    public Guid Group => group.Log.Group.Id;

    public long Term => term;

    public long EarlierTerm => earlierTerm;

    public Replicator Replicator { get; } = new(group, term, lost);

    public bool IsCurrent => group.Log.Committed <= group.Machines.Applied && Replicator.HasLease();

    public bool IsQuorumDistant => Replicator.IsQuorumDistant;

    public bool PipelinesAppends => Replicator.PipelinesAppends;

    public CancellationToken Lost => lost;

    public CancellationToken Closing => _closing.Token;

    public Handover? Handover { get; init; }

    public void NoteWork(NodeName sender) => Interlocked.Increment(ref _work.GetOrAdd(sender, static _ => new()).Value);

    /// <summary>The requests since the last call.</summary>
    public List<(NodeName Sender, long Requests)> TakeWork() =>
        [.. _work.Select(sender => (sender.Key, Interlocked.Exchange(ref sender.Value.Value, 0)))];

    /// <summary>Refuses the entries of background work too, since a successor that lacks one would lose its election.</summary>
    public void StopAppending() => _state = State.Sealed;

    /// <summary>Refuses requests for the rest of the term. False if the term is already ending.</summary>
    public bool TryClose()
    {
        if (lost.IsCancellationRequested || !TryChange(State.Open, State.Closed)) return false;
        _closing.Cancel();
        return true;
    }

    /// <summary>Accepts requests again after <see cref="DrainAsync"/>, unless the term is closed.</summary>
    public void Resume() => TryChange(State.Paused, State.Open);

    public Task<long> AppendAsync(AgreedTopic topic, ReadOnlyMemory<byte> entry) => AppendAsync((byte)topic, entry);

    public Task<long> AppendAsync(AgreedTopic topic, ReadOnlyMemory<byte> entry, bool maySync) => AppendAsync((byte)topic, entry, maySync);

    public async Task<long> AppendAsync(byte kind, ReadOnlyMemory<byte> bytes, bool maySync = false)
    {
        var isDecision = kind == (byte)AgreedTopic.Tables;
        var options = isDecision ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously;
        var entry = new LogEntry(term, kind, bytes) { Applied = new(options) };
        var index = Replicate(entry, maySync);
        try
        {
            await entry.Applied.Task.WaitAsync(lost).ConfigureAwait(false);
            Replicator.ScheduleFlush();
            return index;
        }
        catch (OperationCanceledException)
        {
            // A lock is judged by the leader's clock, so only a decision on tables is worth something after the lead.
            if (isDecision && await IsCommittedLaterAsync(entry, index).ConfigureAwait(false)) return index;
            throw new UndecidedException("the leader lost its majority while it decided");
        }
    }

    private long Replicate(LogEntry entry, bool maySync)
    {
        if (lost.IsCancellationRequested || _state == State.Sealed) throw new NotLeadingException();
        long index;
        var syncsHere = maySync && group.Log.Files.TryReserve();
        try
        {
            index = group.Log.Append(entry) ?? throw new NotLeadingException();
            if (!syncsHere) entry.Written.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(Replicator.Commit);
            Replicator.Send(index);
        }
        finally
        {
            if (syncsHere) group.Log.Files.WriteReserved();
        }

        if (syncsHere) Replicator.Commit();
        return index;
    }

    /// <summary>The next leader commits an entry or replaces it, and this log shows which. False: none has done so in time.</summary>
    /// <exception cref="NotLeadingException">It was replaced, so the next leader can judge its requests.</exception>
    private async Task<bool> IsCommittedLaterAsync(LogEntry entry, long index)
    {
        for (var until = Environment.TickCount64 + SuccessorMs; Environment.TickCount64 < until; await Task.Delay(20).ConfigureAwait(false))
        {
            if (entry.Applied!.Task.IsCompleted) return true;
            if (group.Log.RulesOut(index, term)) throw new NotLeadingException();
        }

        return false;
    }

    /// <summary>Counts a request until <see cref="Exit"/>. False: the lead is about to pass on, so the next leader must be asked.</summary>
    public bool Enter()
    {
        Interlocked.Increment(ref _requests);
        return _state == State.Open;
    }

    public void Exit() => Interlocked.Decrement(ref _requests);

    /// <summary>Lets running requests end and takes no new ones, so that none is left without a known outcome when the lead passes on.</summary>
    /// <returns>False if some are still running.</returns>
    public Task<bool> DrainAsync()
    {
        TryChange(State.Open, State.Paused);
        return Polling.UntilAsync(() => Volatile.Read(ref _requests) == 0, DrainDeadline);
    }

    public void Resign()
    {
        if (!lost.IsCancellationRequested && group.Log.Voters.Length > 1) group.Resign();
    }

    public async Task ConfirmReadAsync()
    {
        // A follower may already show an entry that is committed here, but not applied yet.
        var applied = group.Machines.WaitAsync(group.Log.Committed, lost);
        await applied.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!Replicator.HasLease()) await ConfirmAsync().ConfigureAwait(false);
    }

    public async Task ConfirmAsync()
    {
        var index = group.Log.Last;
        try
        {
            await group.ForceReplicationAsync(lost).ConfigureAwait(false);
            await group.Machines.WaitAsync(index, lost).ConfigureAwait(false);
            // The round may have been one of a later term of this node.
            lost.ThrowIfCancellationRequested();
        }
        catch (Exception failure) when (failure is NotLeaderException or OperationCanceledException or ObjectDisposedException)
        {
            throw new NotLeadingException();
        }
    }

    private bool TryChange(State from, State to) => Interlocked.CompareExchange(ref _state, to, from) == from;
}
