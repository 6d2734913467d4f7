using DotNext.IO.Log;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Harper.Actors.Consensus;

/// <summary>
/// A <see cref="VoterLog"/> as the library reads and writes it. The library's interface has a member that only its own logs can have, so this class derives
/// from one and leaves it empty (ADR 14).
/// </summary>
internal sealed class RaftLog(VoterLog log, Machines machines, string folder)
    : WriteAheadLog(new Options { Location = folder }, IStateMachine.CreateNoOp()), IPersistentState
{
    /// <summary>The entry with which this node last began to lead.</summary>
    public Beginning? Led { get; private set; }

    /// <summary>The life of the voter whose request for a vote is being answered. The library may know it under another's id.</summary>
    public Guid Candidate { get; set; }

    long IPersistentState.Term => log.Term;

    int IPersistentState.Version => 0;

    long IAuditTrail.LastCommittedEntryIndex => log.Committed;

    long IAuditTrail.LastEntryIndex => log.Last;

    /// <summary>Appends the empty entry with which a term begins, and returns its index.</summary>
    public long Begin(long term)
    {
        var earlierTerm = log.LastTerm;
        var index = log.Append(new LogEntry(term, LogEntry.Nothing, default)) ?? throw new OperationCanceledException("the term is over");
        Led = new Beginning(term, index, earlierTerm);
        return index;
    }

    bool IPersistentState.IsVotedFor(in ClusterMemberId id) => log.VotedFor is var voted && (voted == Guid.Empty || voted == Candidate);

    async ValueTask<long> IPersistentState.IncrementTermAsync(ClusterMemberId member, CancellationToken token)
    {
        var term = log.Term + 1;
        await log.VoteAsync(term, log.Life).ConfigureAwait(false);
        return term;
    }

    ValueTask IPersistentState.UpdateTermAsync(long term, bool resetLastVote, CancellationToken token) =>
        new(log.VoteAsync(term, resetLastVote ? Guid.Empty : log.VotedFor));

    ValueTask IPersistentState.UpdateVotedForAsync(ClusterMemberId member, CancellationToken token) => new(log.VoteAsync(log.Term, Candidate));

    Task IAuditTrail.InitializeAsync(CancellationToken token) => Task.CompletedTask;

    ValueTask IAuditTrail.WaitForApplyAsync(long index, CancellationToken token) => new(machines.WaitAsync(index, token));

    ValueTask IAuditTrail.WaitForApplyAsync(CancellationToken token) => new(machines.WaitAsync(machines.Applied + 1, token));

    ValueTask<long> IAuditTrail.CommitAsync(long endIndex, CancellationToken token) => log.CommitAsync(endIndex);

    ValueTask<TResult> IAuditTrail<IRaftLogEntry>.ReadAsync<TResult>(
        ILogEntryConsumer<IRaftLogEntry, TResult> reader, long startIndex, long endIndex, CancellationToken token)
    {
        var (entries, snapshot) = log.Read(startIndex, endIndex, reader.LogEntryMetadataOnly);
        return reader.ReadAsync<LogEntry, LogEntry[]>(entries, snapshot, token);
    }

    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(
        ILogEntryProducer<TEntry> entries, long startIndex, bool skipCommitted, CancellationToken token)
    {
        var taken = new List<LogEntry>();
        while (await entries.MoveNextAsync().ConfigureAwait(false)) taken.Add((LogEntry)(object)entries.Current);
        await log.FollowAsync(startIndex, taken).ConfigureAwait(false);
    }

    /// <summary>The library calls this only with a snapshot.</summary>
    ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, long startIndex, CancellationToken token) =>
        new(log.InstallAsync(LogSnapshot.Read(((LogEntry)(object)entry).Bytes)));

    /// <summary>The library calls this only when this node has won an election.</summary>
    ValueTask<long> IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, CancellationToken token) => new(Begin(entry.Term));

    internal sealed record Beginning(long Term, long Index, long EarlierTerm);
}
