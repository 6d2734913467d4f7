using Harper.Core.Consensus;
using Harper.Core.Identity;

namespace Harper.Actors.Consensus;

/// <summary>This node's log of a group while it is open: its files, the machines that it feeds, and the Raft that works on it.</summary>
internal sealed class OpenSeat
{
    private readonly LogStore _store;
    private readonly Action _stopApplying;
    private readonly Task _applying;

    private OpenSeat(LogStore store, RaftGroup raft)
    {
        (_store, Raft) = (store, raft);
        var stopping = new CancellationTokenSource();
        _stopApplying = stopping.Cancel;
        _applying = Task.Run(() => raft.Machines.RunAsync(stopping.Token));
    }

    public RaftGroup Raft { get; }

    public VoterLog Log => Raft.Log;

    /// <summary>Why the seat must be closed and opened again; null: it works.</summary>
    public Exception? Failure => _store.Failure ?? _applying.Exception?.GetBaseException() ?? Raft.Failure
        ?? (_applying.IsCanceled ? new OperationCanceledException("applying what was decided was cancelled") : null);

    /// <summary>Opens the log on the disk; null: there is none that this node may vote with.</summary>
    /// <param name="anew">Takes the place of all that is stored.</param>
    public static async Task<OpenSeat?> OpenAsync(
        ConsensusParts parts, Func<NodeName, VoterLink> linkTo, (Group Group, Guid Life, LogSnapshot Snapshot)? anew = null)
    {
        if (anew is null && !Directory.Exists(parts.Folder)) return null;
        var store = await Task.Factory.StartNew(
            () => new LogStore(parts.Stores.Open(Path.Combine(parts.Folder, "log"))), default, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            .ConfigureAwait(false);
        try
        {
            if (anew is var (group, life, snapshot)) await store.BeginAsync(group, life, snapshot).ConfigureAwait(false);
            if (store.Read() is { } stored && (anew is not null || !store.IsTorn))
            {
                var log = new VoterLog(store, stored);
                var machines = new Machines(log, parts.Machines.ToDictionary(each => each.Key, each => each.Value()), parts.SnapshotEntries);
                var raft = await RaftGroup.StartAsync(parts.Self, log, machines, Path.Combine(parts.Folder, "library"), linkTo).ConfigureAwait(false);
                return new OpenSeat(store, raft);
            }
        }
        catch
        {
            await store.DisposeAsync().ConfigureAwait(false);
            throw;
        }

        await store.DisposeAsync().ConfigureAwait(false);
        ConsensusFolder.SetAside(parts.Folder, parts.Stores);
        return null;
    }

    /// <summary>Stops voting, and returns a snapshot of the whole log. Entries that are not known to be committed count, since they may have been.</summary>
    public async Task<LogSnapshot> ConcludeAsync(CancellationToken cancellation)
    {
        await Raft.CloseAsync().ConfigureAwait(false);
        var last = Log.Last;
        await Log.CommitAsync(last).ConfigureAwait(false);
        await await Task.WhenAny(Raft.Machines.WaitAsync(last, cancellation), _applying).ConfigureAwait(false);
        await StopApplyingAsync().ConfigureAwait(false);
        return new LogSnapshot(last, Log.Term, [], await Raft.Machines.SnapshotAsync(cancellation).ConfigureAwait(false));
    }

    public async Task CloseAsync()
    {
        try
        {
            await Raft.CloseAsync().ConfigureAwait(false);
            await StopApplyingAsync().ConfigureAwait(false);
        }
        finally
        {
            await _store.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task StopApplyingAsync()
    {
        _stopApplying();
        await _applying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
