using DotNext.Net.Cluster.Consensus.Raft;

namespace Harper.Actors.Consensus;

internal sealed class Leadership(RaftGroup group, long term, CancellationToken lost) : ILeadership
{
    public Guid Group => group.Log.Group.Id;

    public long Term => term;

    public CancellationToken Lost => lost;

    public Task<long> AppendAsync(AgreedTopic topic, ReadOnlyMemory<byte> entry) => AppendAsync((byte)topic, entry);

    public async Task<long> AppendAsync(byte kind, ReadOnlyMemory<byte> bytes)
    {
        var entry = new LogEntry(term, kind, bytes) { Applied = new(TaskCreationOptions.RunContinuationsAsynchronously) };
        if (lost.IsCancellationRequested || group.Log.Append(entry) is null) throw new NotLeadingException();
        group.Hurry();
        try
        {
            return await entry.Applied.Task.WaitAsync(lost).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            throw new UndecidedException("the leader lost its majority while it decided");
        }
    }

    public void Resign()
    {
        if (!lost.IsCancellationRequested && group.Log.Voters.Length > 1) group.Resign();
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
}
