using System.Buffers;
using System.Diagnostics;
using System.Text.Json;
using Harper.Actors.Membership;
using Harper.Actors.Operations;
using Harper.Actors.Peers;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Cluster;

/// <summary><c>remove_node</c> and <c>remove_node_back</c>: a node leaves the cluster, and the deletion of its record gossips (R-CLU-15 to 17).</summary>
internal sealed partial class NodeRemoval(MembershipClient membership, PeerCalls calls, PeerBoard board, SpreadTables spread, ILogger<NodeRemoval> log)
{
    private static readonly TimeSpan CallDeadline = TimeSpan.FromSeconds(5), CatchUpDeadline = TimeSpan.FromSeconds(20);

    /// <summary>Takes a node out of the voters.</summary>
    public Func<NodeName, CancellationToken, Task> Retire { get; init; } = (_, _) => Task.CompletedTask;

    /// <summary>Says what other parts of the node lose with a member.</summary>
    public Func<NodeName, IEnumerable<string>> Losses { get; init; } = _ => [];

    public required DrainWatch Drains { get; init; }

    /// <summary>All other nodes that have a record.</summary>
    public IReadOnlyList<NodeName> Peers =>
        [.. membership.View.Current.Records.All.Select(record => record.Name).Where(name => name != membership.View.Settings.Self)];

    /// <summary>Lets the node drain if it can, and removes it.</summary>
    /// <returns>What may have been given up; null: nothing.</returns>
    public async Task<string?> RemoveAsync(NodeName name, RemovalOptions options, CancellationToken cancellation)
    {
        await membership.View.Ready.WaitAsync(cancellation).ConfigureAwait(false);
        var warnings = Losses(name).ToList();
        if (await TakeOutAsync(name, options, cancellation).ConfigureAwait(false) is { } givenUp) warnings.Insert(0, givenUp);
        return warnings.Count == 0 ? null : string.Join(". ", warnings);
    }

    private async Task<string?> TakeOutAsync(NodeName name, RemovalOptions options, CancellationToken cancellation)
    {
        var snapshot = membership.View.Current;
        if (name == snapshot.Settings.Self) return await LeaveAsync(snapshot, options, cancellation).ConfigureAwait(false);
        if (Drains.HasLeftMeanwhile(name)) return null;
        if (snapshot.Records.Find(name) is not { } record) throw OperationError.Bad($"{name} does not exist");

        // With explicit subscriptions only the link ends, and the other node goes on as it is.
        var endsLink = snapshot.Records.Find(snapshot.Settings.Self)?.TermsWith(name)?.Subscriptions is not null;
        var outcome = options.IsForced || endsLink ? DrainOutcome.Unable : await Drains.RunAsync(name, options.Wait, cancellation).ConfigureAwait(false);
        string? givenUp = null;
        if (outcome != DrainOutcome.Left)
        {
            await RefuseLastHoldersAsync([name], options.IsForced, cancellation).ConfigureAwait(false);
            if (record.IsUsable && !endsLink) givenUp = GivenUp(name, outcome, options);
            await Retire(name, cancellation).ConfigureAwait(false);
            await TellAsync(snapshot, record, cancellation).ConfigureAwait(false);
        }

        if (!membership.View.Current.Records.IsRemoved(name)) await membership.DeleteAsync(name, cancellation).ConfigureAwait(false);
        LogRemoved(name);
        return givenUp;
    }

    /// <summary>Answers <c>remove_node</c>.</summary>
    public async ValueTask<OperationAnswer> AnswerAsync(OperationCall call, CancellationToken cancellation)
    {
        var (name, options) = (NodeValidation.RemovedName(call.Body), RemovalOptions.Of(call.Fields));
        if (options.Cancels) return OperationAnswer.Message(await Drains.CancelAsync(name, cancellation).ConfigureAwait(false));
        var warning = await RemoveAsync(name, options, cancellation).ConfigureAwait(false);
        if (!membership.View.Settings.Databases.Gossips)
            warning ??= $"'system' does not replicate, so this was not checked: a node whose only route led to {name} is cut off until it gets another";
        return LifeOperations.Answer(new { Message = $"Successfully removed '{name}' from cluster", Warning = warning });
    }

    private string GivenUp(NodeName name, DrainOutcome outcome, RemovalOptions options)
    {
        if (outcome == DrainOutcome.Unable && !options.IsForced)
            return $"{name} cannot drain, so it may still accept writes, which are not replicated. Move its clients to other nodes, and stop it";
        var tables = string.Join(", ", spread.DependingOn([name]));
        var records = tables.Length > 0 ? $", and the records of {tables} that have no other replica," : "";
        return $"{name} has not drained. Unreplicated writes{records} are lost unless you run 'harper hand_in_writes' there";
    }

    /// <summary>A removed node rejoins empty (rule 25), so the records that it alone holds would be lost to the cluster.</summary>
    public async Task RefuseLastHoldersAsync(IReadOnlyCollection<NodeName> leaving, bool isForced, CancellationToken cancellation)
    {
        if (leaving.Count == 0 || isForced) return;
        if (spread.All.FirstOrDefault(table => RefersOnlyTo(table, leaving, cancellation)) is { } referring)
        {
            throw new OperationError(409, $"An original has placed records of {referring} on {string.Join(", ", leaving)} alone: read them here and "
                + "replace them with PUT, or give them up with 'force': true");
        }

        // The other holders are behind for some seconds after a node has gone, which is when an operator removes it.
        for (var started = Stopwatch.GetTimestamp(); spread.DependingOn(leaving).FirstOrDefault() is { } behind;)
        {
            if (spread.DependingOn(leaving, soon: true).FirstOrDefault() is { } depending)
            {
                throw new OperationError(409, $"Records of {depending} may have their last copy on {string.Join(", ", leaving)}: give them more copies with 'set_residency' "
                    + "and wait until 'residency_status' says 'in place', or give them up with 'force': true");
            }

            if (Stopwatch.GetElapsedTime(started) > CatchUpDeadline)
            {
                throw new OperationError(409, $"Records of {behind} may have their last copy on {string.Join(", ", leaving)}, because their other holders are still "
                    + "catching up: try again when 'residency_status' says 'in place', or give them up with 'force': true");
            }

            await Task.Delay(100, cancellation).ConfigureAwait(false);
        }

        await RefuseUnseenSharesAsync(leaving, cancellation).ConfigureAwait(false);
    }

    /// <summary>Whether a referral would lose its last holder with an original. The rows are read, since the keeper may not have seen the latest.</summary>
    private bool RefersOnlyTo(SpreadTable table, IReadOnlyCollection<NodeName> leaving, CancellationToken cancellation)
    {
        if (!leaving.Any(table.Database.Engine.Positions.Cursors.ContainsKey)) return false;
        using var view = table.Database.OpenView();
        if (view.Catalog.Find(table.Name) is not { } definition) return false;
        var staying = membership.View.Current.Plan.Peers.Keys.Except(leaving).ToHashSet();
        using var rows = view.ScanRows(definition);
        while (rows.MoveNext())
        {
            cancellation.ThrowIfCancellationRequested();
            if (rows.Row is not { Exists: true } row || !Referral.Is(row.Value)) continue;
            if (Referral.HoldersOf(row.Value) is var holders && holders.Any(leaving.Contains) && !staying.Overlaps(holders)) return true;
        }

        return false;
    }

    /// <summary>Asks the peers for the tables that this node does not share. One that is silent may know of such a table.</summary>
    private async Task RefuseUnseenSharesAsync(IReadOnlyCollection<NodeName> leaving, CancellationToken cancellation)
    {
        const string Remedy = "send 'remove_node' to a node that shares its tables, or add 'force': true";
        var judged = spread.All.SelectMany(table => spread.Peers.PeersOf(table).Select(peer => (table.ToString(), peer.Peer))).ToHashSet();

        // Sessions ask anew when a node has gone, so a peer that is well may not count as connected just now.
        var asked = membership.View.Current.Plan.Peers.Values
            .Where(peer => (board.Find(peer.Peer) is { IsReachable: true } || !leaving.Contains(peer.Peer)) && peer.Url is not null && MayHold(peer)).ToList();
        var answers = asked.Zip(await Task.WhenAll(asked.Select(peer => SharesKnownToAsync(peer, cancellation))).ConfigureAwait(false))
            .ToDictionary(each => each.First.Peer, each => each.Second);
        foreach (var share in answers.Values.SelectMany(shares => shares ?? []))
        {
            if (leaving.Contains(share.Holder) && !judged.Contains(share))
                throw new OperationError(409, $"{share.Holder} holds a share of {share.Table}, and this node cannot tell whether it is needed: {Remedy}");
        }

        if (asked.Find(peer => answers[peer.Peer] is null) is { } silent
            && leaving.Where(name => answers.GetValueOrDefault(name) is null && MayHoldUnseen(name)).ToList() is [var unsure, ..])
            throw new OperationError(409, $"{unsure} may have last copies in tables that this node does not get, and {silent.Peer} does not say: {Remedy}");
    }

    /// <summary>A peer that has not been met since the start has not announced what it is.</summary>
    private bool MayHold(PeerPlan peer) => !peer.IsLeaf
        && (spread.Peers.IsCapable(peer.Peer) || (spread.Peers.KnowsDraining(peer.Peer) is null && !Drains.Life.Parts.Others.IsOriginal(peer.Peer)));

    /// <summary>False where this node exchanges everything with the other, so that several dead nodes can be removed one by one.</summary>
    private bool MayHoldUnseen(NodeName name)
    {
        var known = membership.View.Current;
        if (known.Plan.Find(name) is not { } peer || !MayHold(peer)) return false;

        // Without gossip no other node hears of the removal, so that of a node which was never met only deletes a route.
        if (!known.Settings.Databases.Gossips && !WasMet(name)) return false;
        var (own, links) = (known.Records.Find(known.Settings.Self), peer.Links.Values);
        return known.Settings is not { IsLeaf: false, Databases: { Listed: null, Sharded.IsEmpty: true } } || Drains.Life.Facts.IsCopying
            || own is { Replicates.IsDirectional: true } || own?.TermsWith(name) is { Subscriptions: not null } or { Flow.IsDirectional: true }
            || spread.All.Any(table => table.IsAttached) || !links.All(link => link.Sends.And(link.Receives).Includes(TableFilter.All));
    }

    private bool WasMet(NodeName name) => spread.Peers.KnowsDraining(name) is not null || Drains.Life.Parts.Databases.All
        .Select(database => database.Engine.Positions).Any(positions => positions.Through.ContainsKey(name) || positions.Confirmed.ContainsKey(name));

    /// <summary>The holders of each table that a peer shares with other nodes; null: it does not answer.</summary>
    private async Task<List<(string Table, NodeName Holder)>?> SharesKnownToAsync(PeerPlan peer, CancellationToken cancellation)
    {
        try
        {
            var status = await calls.CallAsync(new Uri(peer.Url!), null, """{"operation":"residency_status"}"""u8.ToArray(), CallDeadline, cancellation)
                .ConfigureAwait(false);
            return
            [
                .. from table in status.GetProperty("tables").EnumerateArray()
                   let nodes = table.GetProperty("nodes")
                   where nodes.GetPropertyCount() > 1
                   from node in nodes.EnumerateObject()
                   select ($"{table.GetProperty("database")}.{table.GetProperty("table")}", new NodeName(node.Name)),
            ];
        }
        catch (PeerCallException)
        {
            return null;
        }
    }

    /// <summary>Answers the removal by another node. That node may name only itself or this node.</summary>
    public async Task<OperationAnswer> RemoveBackAsync(JsonElement body, Caller caller, CancellationToken cancellation)
    {
        var name = NodeValidation.RemovedName(body);
        var self = membership.View.Settings.Self;
        if (name != self && caller.Node is { } node && node != name.Value)
            throw new OperationError(403, $"remove_node_back may name only {node} or {self}");
        if (membership.View.Current.Records.Find(name) is null) throw OperationError.Bad($"{name} does not exist");
        LogToldToRemove(name, caller.Node ?? caller.User ?? "a super_user");
        await membership.DeleteAsync(name, cancellation).ConfigureAwait(false);
        return OperationAnswer.Message($"Successfully removed '{name}' from cluster");
    }

    /// <summary>A node removes itself. The last member of a cluster has nobody to hand anything to, and goes on alone.</summary>
    private async Task<string?> LeaveAsync(MembershipSnapshot snapshot, RemovalOptions options, CancellationToken cancellation)
    {
        var (self, life) = (snapshot.Settings.Self, Drains.Life);
        if (life.Facts is { IsDeleted: true } or { State: NodeState.Removed }) return null;
        if (snapshot.Records.Find(self) is null) throw OperationError.Bad($"{self} does not exist");
        if (snapshot.Plan.Peers.IsEmpty)
        {
            await life.RunAloneAsync(cancellation).ConfigureAwait(false);
            return null;
        }

        if (!options.IsForced)
        {
            if (!life.Facts.IsLeaving && !board.All.Any(peer => peer.IsReachable))
                throw new OperationError(409, $"{self} reaches no member that could take its writes: try again when it does, or add 'force': true");
            await Drains.RunAsync(self, options.Wait, cancellation).ConfigureAwait(false);
            return null;
        }

        var givenUp = GivenUp(self, DrainOutcome.Unable, options);
        await Retire(self, cancellation).ConfigureAwait(false);
        var isTold = await NodeDrain.SignOffAsync(life.Parts, cancellation).ConfigureAwait(false);
        await membership.DeleteAsync(self, cancellation).ConfigureAwait(false);
        return isTold ? givenUp : $"{givenUp}. No member could be told: send remove_node to one of them too";
    }

    /// <summary>
    /// Tells the removed node. With full replication it deletes its own record and so leaves the whole cluster; with explicit subscriptions it only forgets
    /// this node.
    /// </summary>
    private async Task TellAsync(MembershipSnapshot snapshot, NodeRecord record, CancellationToken cancellation)
    {
        if (!record.IsUsable || !PeerAddress.TryParseUrl(record.Url!, out var url, out _)) return;
        var terms = snapshot.Records.Find(snapshot.Settings.Self)?.TermsWith(record.Name);
        var named = terms?.Subscriptions is not null ? snapshot.Settings.Self : record.Name;
        try
        {
            // An original is not told to delete this node's record as well: it would pass that deletion on to members that have not heard of the removal yet.
            // It is told when it is added again (NodeIntroduction).
            await calls.CallAsync(url, null, Back(named), CallDeadline, cancellation).ConfigureAwait(false);
        }
        catch (PeerCallException failure)
        {
            LogNotTold(record.Name, failure.Message);
        }
    }

    /// <summary>The request that tells another node to delete a record.</summary>
    internal static ReadOnlyMemory<byte> Back(NodeName name) => Request("remove_node_back", "name", name);

    private static ReadOnlyMemory<byte> Request(string operation, string field, NodeName name)
    {
        var buffer = new ArrayBufferWriter<byte>(96);
        using var writer = new Utf8JsonWriter(buffer);
        writer.WriteStartObject();
        writer.WriteString("operation", operation);
        writer.WriteString(field, name.Value);
        writer.WriteEndObject();
        writer.Flush();
        return buffer.WrittenMemory;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{Node} was removed from the cluster")]
    private partial void LogRemoved(NodeName node);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Caller} told this node to remove {Node} from the cluster")]
    private partial void LogToldToRemove(NodeName node, string caller);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Node} could not be told of a removal: {Reason}")]
    private partial void LogNotTold(NodeName node, string reason);
}
