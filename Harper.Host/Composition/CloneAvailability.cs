using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Operations.Status;
using Harper.Actors.Peers;
using Harper.Core.Operations;

namespace Harper.Host.Composition;

/// <summary>Keeps a clone's <c>availability</c> at <c>Unavailable</c> until its copy is whole, also over restarts, unless an operator sets it.</summary>
internal sealed class CloneAvailability(IDatabaseDirectory databases, PeerBoard peers)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(250);

    private readonly NodeStatus _status = new(databases);

    public bool IsCopying => _status.IsCopying;

    /// <summary>Called before a clone joins its leader, and before it answers anybody.</summary>
    public Task BeginAsync() => _status.Read(NodeStatus.Availability) is null ? TryAsync(_status.SetCopyingAsync()) : Task.CompletedTask;

    /// <summary>Ends at once on a node that is not being cloned.</summary>
    public async Task WatchAsync(CancellationToken stopping)
    {
        var readiness = new Readiness(Backlog, TimeProvider.System);
        while (_status.IsCopying)
        {
            if (readiness.Awaited() is null) await TryAsync(_status.SetAsync(NodeStatus.Availability, NodeStatus.Available, null)).ConfigureAwait(false);
            await Task.Delay(LookEvery, stopping).ConfigureAwait(false);
        }
    }

    /// <summary>A node that starts again does not wait for peers that are down. A clone does, because it has nothing without them.</summary>
    private string? Backlog() => peers.All.Any() && !peers.All.Any(peer => peer.Databases.Values.Any(link => link.Connected))
        ? "its leader"
        : Readiness.BacklogOf(databases, peers);

    private static async Task TryAsync(Task writing)
    {
        try
        {
            await writing.ConfigureAwait(false);
        }
        catch (OperationError)
        {
            // The node takes no writes now, which its log and /health say already.
        }
    }
}
