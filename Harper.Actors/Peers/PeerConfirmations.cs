using System.Collections.Concurrent;
using Harper.Actors.Node;
using Harper.Actors.Operations.Data;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;

namespace Harper.Actors.Peers;

/// <summary>
/// Keeps how far each peer has confirmed the log of each database, and lets writes wait for confirmations (R-TXN-17). Positions only grow, so a peer has
/// confirmed a write once it confirmed the write's position or a later one. Any thread may use it.
/// </summary>
/// <param name="deadline">How long a write waits at most. It is shorter than an operation may take, so that the answer can say what is missing.</param>
public sealed class PeerConfirmations(IClusterMembers members, TimeSpan deadline) : IWriteConfirmation
{
    private readonly ConcurrentDictionary<(DatabaseName Database, NodeName Peer), double> _confirmed = new();
    private readonly ConcurrentDictionary<Waiter, DatabaseName> _waiting = new();
    private long _awaitedUntil;

    /// <summary>Whether a write asked for confirmations within the last second, or still waits for them.</summary>
    internal bool AreAwaited => Environment.TickCount64 < Volatile.Read(ref _awaitedUntil) || !_waiting.IsEmpty;

    /// <summary>Takes a confirmation: the peer has stored durably everything up to this position of this node's log.</summary>
    public void Report(DatabaseName database, NodeName peer, double position)
    {
        _confirmed.AddOrUpdate((database, peer), position, (_, before) => Math.Max(before, position));
        if (_waiting.IsEmpty) return;
        foreach (var (waiter, waitsFor) in _waiting)
            if (waitsFor == database) Look(database, waiter);
    }

    public void Check(DatabaseName database, ConfirmationWish wish)
    {
        if (wish.Nodes == 0) return;
        Volatile.Write(ref _awaitedUntil, Environment.TickCount64 + 1000);
        var there = members.Of(database)?.Length ?? 0;
        if (wish.Nodes > there)
            throw OperationError.Bad($"Cannot confirm replication to more nodes ({wish.Nodes}) than replicate database '{database}' ({there})");
    }

    public async Task WaitAsync(DatabaseName database, double position, ConfirmationWish wish, CancellationToken cancellation)
    {
        if (wish.Nodes == 0 || position <= 0) return;
        var limit = wish.Timeout is { } asked && asked < deadline ? asked : deadline;
        var waiter = new Waiter(position, wish.Nodes);
        _waiting[waiter] = database;
        try
        {
            // Looks only now that the waiter is listed. So a confirmation that comes meanwhile is seen here or in Report.
            Look(database, waiter);
            await waiter.Done.Task.WaitAsync(limit, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new OperationError(
                504, $"Timed out after {limit.TotalMilliseconds:0}ms waiting for replication confirmation from {wish.Nodes} node(s): {Count(database, position)} confirmed. "
                    + "The write is stored on this node and goes on replicating");
        }
        finally
        {
            _waiting.TryRemove(waiter, out _);
        }
    }

    private void Look(DatabaseName database, Waiter waiter)
    {
        if (Count(database, waiter.Position) >= waiter.Nodes) waiter.Done.TrySetResult();
    }

    /// <summary>Counts members only. What a removed node confirmed no longer counts.</summary>
    private int Count(DatabaseName database, double position) =>
        members.Of(database)?.Count(member => _confirmed.TryGetValue((database, member.Name), out var confirmed) && confirmed >= position) ?? 0;

    private sealed class Waiter(double position, int nodes)
    {
        public double Position => position;

        public int Nodes => nodes;

        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
