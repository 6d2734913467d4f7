using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using Harper.Core.Consensus;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Consensus;

/// <summary>Sends the committed log to nodes before they become voters, so that no commit waits for that transfer (ADR 14).</summary>
internal sealed class Learners(ILogger log)
{
    private const int MaxLagBytes = 256 << 10;

    /// <summary>Under a heavy load a node is never that close, and must still get its vote.</summary>
    private const int MaxRounds = 5;

    private Dictionary<Voter, Task<bool>> _transfers = [];

    /// <summary>Starts or restarts the transfers that are needed, and returns the nodes that are still behind.</summary>
    public IEnumerable<Voter> CatchUp(RaftGroup raft, Leadership lead, IEnumerable<KeyValuePair<Voter, Seat>> joining)
    {
        Dictionary<Voter, Task<bool>> running = [];
        foreach (var (voter, seat) in joining)
        {
            var transfer = _transfers.GetValueOrDefault(voter);
            if (transfer is { IsCompleted: false }) running[voter] = transfer;
            else if (transfer is not { IsCompletedSuccessfully: true, Result: true } && IsBehind(raft.Log, seat.Committed))
                running[voter] = TransferAsync(raft, lead, voter, seat.Committed);
        }

        _transfers = running;
        return running.Keys;
    }

    private static bool IsBehind(VoterLog entries, long stored) => entries.CommittedBytesAfter(stored) > MaxLagBytes;

    /// <summary>Returns the index that the node has then; null if it has rejected the message.</summary>
    private static async Task<long?> SendAsync(VoterLog source, Leadership lead, RaftVoter learner, long stored)
    {
        // The term is read first. If a compaction falsifies it, the second read returns the snapshot.
        var (committed, previousTerm) = (source.Committed, source.Read(stored, stored, termOnly: true).Entries[0].Term);
        var (entries, snapshot) = source.Read(stored + 1, committed, termOnly: false);
        if (snapshot is { } index)
        {
            var installed = await learner.InstallSnapshotAsync(lead.Term, entries[0], index, null!, 0, lead.Lost).ConfigureAwait(false);
            return installed.Value == HeartbeatResult.Rejected ? null : index;
        }

        var appended = await learner.AppendEntriesAsync<LogEntry, LogEntry[]>(lead.Term, entries, stored, previousTerm, committed, lead.Lost)
            .ConfigureAwait(false);
        return appended.Value.Result == HeartbeatResult.Rejected ? null : committed;
    }

    /// <returns>False if the transfer has to be retried.</returns>
    private async Task<bool> TransferAsync(RaftGroup raft, Leadership lead, Voter voter, long stored)
    {
        using var learner = raft.MemberFor(voter);
        try
        {
            for (var round = 0; round < MaxRounds && IsBehind(raft.Log, stored); round++)
            {
                if (await SendAsync(raft.Log, lead, learner, stored).ConfigureAwait(false) is not { } reached) return false;
                stored = reached;
            }
        }
        catch (Exception failure) when (failure is MemberUnavailableException or OperationCanceledException)
        {
            return false;
        }

        log.LogInformation("{Node} has received the Raft log up to entry {Index}, and can become a voter", voter.Name, stored);
        return true;
    }
}
