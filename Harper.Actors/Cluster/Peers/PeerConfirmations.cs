using System.Collections.Concurrent;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Node;
using Harper.Actors.Operations.Data;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Records;

namespace Harper.Actors.Peers;

/// <summary>
/// Keeps how far each peer has confirmed the log of each database, and lets writes wait for confirmations (R-TXN-17). Positions only grow, so a peer has
/// confirmed a write once it confirmed the write's position or a later one. Any thread may use it.
/// </summary>
/// <param name="deadline">How long a write waits at most. It is shorter than an operation may take, so that the answer can say what is missing.</param>
public sealed class PeerConfirmations(IClusterMembers members, TimeSpan deadline) : IWriteConfirmation
{
    /// <summary>How often a write whose streams have not confirmed it looks whether its rows were handed over.</summary>
    private static readonly TimeSpan HandOverLook = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<(DatabaseName Database, NodeName Peer), double> _confirmed = new();
    private readonly ConcurrentDictionary<Waiter, DatabaseName> _waiting = new();
    private long _awaitedUntil;

    /// <summary>Whether a write asked for confirmations within the last second, or still waits for them.</summary>
    internal bool AreAwaited => Environment.TickCount64 < Volatile.Read(ref _awaitedUntil) || !_waiting.IsEmpty;

    /// <summary>An original confirms the writes of a table that SQL has declared, without getting them.</summary>
    internal Func<NodeName, bool> IsOriginal { get; init; } = _ => false;

    /// <summary>Takes a confirmation: the peer has stored durably everything up to this position of this node's log.</summary>
    public void Report(DatabaseName database, NodeName peer, double position)
    {
        _confirmed.AddOrUpdate((database, peer), position, (_, before) => Math.Max(before, position));
        if (_waiting.IsEmpty) return;
        foreach (var (waiter, waitsFor) in _waiting)
            if (waitsFor == database) waiter.Look();
    }

    /// <summary>0: the peer has confirmed nothing since this node started.</summary>
    internal double Of(DatabaseName database, NodeName peer) => _confirmed.GetValueOrDefault((database, peer));

    public void Check(DatabaseName database, ConfirmationWish wish)
    {
        if (wish.Nodes == 0) return;
        Volatile.Write(ref _awaitedUntil, Environment.TickCount64 + 1000);
        var there = members.Of(database)?.Length ?? 0;
        if (wish.Nodes > there)
            throw OperationError.Bad($"Cannot confirm replication to more nodes ({wish.Nodes}) than replicate database '{database}' ({there})");
        if (!database.IsSystem && members.Of(database)?.Count(member => member.IsPaused) is > 0 and var paused && wish.Nodes > there - paused)
            throw new OperationError(503, $"Cannot confirm replication to {wish.Nodes} node(s): links to {paused} of {there} are paused. Nothing was written; "
                + "ask for fewer confirmations, or run resume_link");
    }

    public async Task WaitAsync(DatabaseName database, double position, ConfirmationWish wish, CancellationToken cancellation)
    {
        if (wish.Nodes == 0 || position <= 0) return;
        await WaitAsync(database, new Waiter(wish.Nodes, () => Count(database, position, wish)), wish, cancellation).ConfigureAwait(false);
    }

    Task IWriteConfirmation.WaitAmongAsync(
        DatabaseName database, double position, ConfirmationWish wish, List<(List<NodeName> Peers, int Needed)> groups, CancellationToken cancellation)
    {
        foreach (var (peers, needed) in groups)
            if (position > 0 && peers.Count < needed) throw TooFewGetIt(needed, peers.Count);
        return position <= 0 ? Task.CompletedTask : WaitAsync(database, new Waiter(wish.Nodes, Fewest), wish, cancellation);

        int Fewest()
        {
            var fewest = Count(database, position, wish);
            foreach (var (peers, needed) in groups)
            {
                var have = peers.Count(peer => Of(database, peer) >= position);
                if (have < needed) fewest = Math.Min(fewest, Math.Min(have, wish.Nodes - 1));
            }

            return fewest;
        }
    }

    List<MemberPresence>? IWriteConfirmation.ReceiversOf(DatabaseName database, TableName table)
    {
        var known = (members as MembershipView)?.Current;
        return members.Of(database)?.Where(member => known is null || LinkOf(member.Name).SessionSends.Allows(table)).ToList();

        // The plan has no link for a database that may not flow, and none yet for one that was made just now.
        DatabaseLink LinkOf(NodeName peer) =>
            known.Plan.Find(peer)?.Links.GetValueOrDefault(database) ?? known.LinkWith(peer, new LocalDatabase(database, []));
    }

    Dictionary<NodeName, RowCondition> IWriteConfirmation.FiltersOf(DatabaseName database, TableName table)
    {
        var filters = new Dictionary<NodeName, RowCondition>();
        if (members is not MembershipView view) return filters;
        foreach (var (name, peer) in view.Current.Plan.Peers)
        {
            var filter = peer.Links.GetValueOrDefault(database)?.Rows?.Filter;
            if (filter?.ConditionOf(table, toEdge: filter.Edge == name) is { } condition) filters[name] = condition;
        }

        return filters;
    }

    /// <summary>The log is read only if a link keeps something back.</summary>
    List<HashSet<NodeName>>? IWriteConfirmation.BystandersOf(IDatabaseHandle database, Stamp written)
    {
        if (members is not MembershipView view || written.Version <= 0) return null;
        List<(NodeName, DatabaseLink)>? narrow = null;
        var catalog = database.Engine.Catalog;
        foreach (var (name, peer) in view.Current.Plan.Peers)
        {
            if (peer.Links.GetValueOrDefault(database.Name) is not { } link) continue;
            if (catalog.Hidden.Count > 0 && IsOriginal(name))
                link = link with { Sends = link.Sends.And(TableFilter.AllBut(catalog.Tables.Keys.Where(table => catalog.Tables[table].IsOfSql))) };
            if (link.Sends != TableFilter.All) (narrow ??= []).Add((name, link));
        }

        if (narrow is null) return null;

        // A decided write lies somewhere after its version, and any other at it.
        var (after, head) = (Math.BitDecrement(written.Version), database.Engine.Positions.Head);
        for (; after < head && database.Engine.ReadLog(after, 1).Transactions is [var entry, ..]; after = entry.Position)
            if (entry.Stamp == written) return Bystanders.Of(entry, database.Engine.Catalog, narrow);
        return null;
    }

    /// <summary>
    /// Waits until each changed row of a routed table is on the wished number of its other holders, or on all of them if they are fewer.
    /// Those that are <see cref="ConfirmationWish.Required"/> must have it in any case.
    /// </summary>
    /// <param name="isPlacedOn">Whether the keepers know a holder to have its share. No stream confirms a version that a relay or a copy has brought.</param>
    internal async Task WaitForHoldersAsync(
        IDatabaseHandle database, CommitResult.Written written, ConfirmationWish wish, Func<NodeName, bool> isPlacedOn, CancellationToken cancellation)
    {
        var (version, isLate) = (written.Stamp.Version, false);
        var waiter = new Waiter(wish.Nodes, Fewest);
        var waiting = WaitAsync(database.Name, waiter, wish, cancellation);
        while (!waiting.IsCompleted && await Task.WhenAny(waiting, Task.Delay(HandOverLook, CancellationToken.None)).ConfigureAwait(false) != waiting)
        {
            isLate = true;
            waiter.Look();
        }

        await waiting.ConfigureAwait(false);

        int Fewest()
        {
            var fewest = written.GoesToHoldersOnly ? wish.Nodes : Count(database.Name, version, wish);
            foreach (var holders in written.Holders)
            {
                var have = holders.Count(holder => database.Streams?.Brought(holder, version) == true || (isLate && isPlacedOn(holder)));
                if (have < Math.Max(holders.Length, wish.Required)) fewest = Math.Min(fewest, have);
            }

            return fewest;
        }
    }

    private static OperationError TooFewGetIt(int nodes, int getting) => new(504,
        $"Cannot confirm replication to {nodes} node(s): directions and filters on rows let only {getting} get this write. "
            + "It is stored on this node; ask for fewer confirmations");

    private async Task WaitAsync(DatabaseName database, Waiter waiter, ConfirmationWish wish, CancellationToken cancellation)
    {
        if (wish.Bystanders is not null && Count(database, position: 0, wish) is var getting && getting < wish.Nodes) throw TooFewGetIt(wish.Nodes, getting);
        var limit = wish.Timeout is { } asked && asked < deadline ? asked : deadline;
        _waiting[waiter] = database;
        try
        {
            // Looks only now that the waiter is listed. So a confirmation that comes meanwhile is seen here or in Report.
            waiter.Look();
            await waiter.Done.Task.WaitAsync(limit, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new OperationError(
                504, $"Timed out after {limit.TotalMilliseconds:0}ms waiting for replication confirmation from {wish.Nodes} node(s): {waiter.Count} confirmed. "
                    + "The write is stored on this node and goes on replicating");
        }
        finally
        {
            _waiting.TryRemove(waiter, out _);
        }
    }

    /// <summary>Counts members only. What a removed node confirmed no longer counts.</summary>
    private int Count(DatabaseName database, double position, ConfirmationWish wish)
    {
        var confirming = (members.Of(database) ?? []).Where(member => Of(database, member.Name) >= position);
        return wish.Bystanders?.Min(bystanders => confirming.Count(member => !bystanders.Contains(member.Name))) ?? confirming.Count();
    }

    private sealed class Waiter(int nodes, Func<int> count)
    {
        public int Count => count();

        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Look()
        {
            if (Count >= nodes) Done.TrySetResult();
        }
    }
}
