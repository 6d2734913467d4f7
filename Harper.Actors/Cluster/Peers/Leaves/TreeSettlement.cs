using System.Collections.Immutable;
using System.Diagnostics;
using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Peers;

/// <summary>
/// Finds out for settlement what far members have, since they confirm nothing to this node. The same holds between an edge and all nodes but its hubs.
/// A hub that is asked waits until the members beyond it have confirmed its log as it stands and have nothing on its way, and then until the asker
/// has what came meanwhile. It answers with their names.
/// The asker may name originals to wait for too, because 4.7 gets the changes of a leaf from the first hub alone, whatever it confirms to the others.
/// </summary>
internal sealed class TreeSettlement(MembershipView view, OtherNodes others, IDatabaseDirectory databases)
{
    public const string Operation = "confirm_beyond";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10), Look = TimeSpan.FromMilliseconds(250);

    /// <summary>A leaf's hub waits twice itself, and as long for other hubs.</summary>
    private static readonly TimeSpan CallDeadline = 5 * Patience;

    /// <summary>Called when the neighbours have confirmed a mark. True: all far members have it too, and what they wrote before is here.</summary>
    public async Task<bool> FarHaveAsync(DatabaseName database)
    {
        if (CarriersOf(database) is not { } carriers) return false;
        try
        {
            await Task.WhenAll(carriers.Select(hub => AskAsync(hub.Key, database, hub.Distinct(), CancellationToken.None))).ConfigureAwait(false);
            var covered = await AskHubsAsync(HubsOf(database), database, CancellationToken.None).ConfigureAwait(false);
            return view.FarOf(database).All(covered.Contains);
        }
        catch (PeerCallException)
        {
            return false;
        }
    }

    /// <exception cref="PeerCallException">A member is away or behind.</exception>
    public async Task<ReadOnlyMemory<byte>> AnswerAsync(NodeName asker, string? name, JsonElement? originals, CancellationToken cancellation)
    {
        var plan = view.Current.Plan;
        if (plan.Find(asker) is not { IsFar: false } from || name is null || databases.Find(new DatabaseName(name)) is not { } database)
            throw new PeerCallException("this node is no hub for that node and database");
        var members = (view.Of(database.Name) ?? []).Select(member => member.Name).ToList();
        var beyond = members.Where(member => member != asker && (IsAttached(from) || IsAttached(plan.Find(member)))).ToHashSet();
        var served = members.IntersectBy(originals is { } named ? TextList.Of(named) : [], member => member.Value)
            .Where(member => plan.Find(member)?.Links.GetValueOrDefault(database.Name) is { Sends.IsNone: false });
        await ConfirmedAsync(database, [.. beyond, .. served], mustBeInStep: true, cancellation).ConfigureAwait(false);

        // A core node asks the other core nodes itself, but cannot ask a leaf of this one that has edges.
        var hubs = HubsOf(database.Name).Where(hub => hub != asker && (IsAttached(from) || IsAttached(plan.Find(hub))));
        beyond.UnionWith(await AskHubsAsync(hubs, database.Name, cancellation).ConfigureAwait(false));

        // An edge confirms only to its own hubs, which answer for it.
        var apart = plan.Peers.Values.Where(peer => peer.Links.GetValueOrDefault(database.Name) is { IsApart: true }).Select(peer => peer.Peer).ToList();
        if (!apart.Contains(asker)) await ConfirmedAsync(database, [asker], mustBeInStep: false, cancellation).ConfigureAwait(false);
        beyond.UnionWith(apart);
        return JsonSerializer.SerializeToUtf8Bytes(new { members = beyond.Select(member => member.Value) });

        bool IsAttached(PeerPlan? peer) => peer?.IsAttached(database.Name) == true;
    }

    /// <summary>The originals by the hub that gives them what this node's streams leave out. Null: that is this node now, and it owes a copy.</summary>
    private ILookup<NodeName, NodeName>? CarriersOf(DatabaseName database)
    {
        var (positions, neighbours) = (databases.Find(database)?.Engine.Positions, (view.Of(database) ?? []).Select(member => member.Name).ToHashSet());
        var leftOut = (positions?.LeftOut ?? []).Where(original => neighbours.Contains(original.Key)).ToList();
        var carriers = (
            from original in leftOut
            from hub in original.Value.Select(origin => Tree.FirstHub(view.Current.Plan, origin, database)).OfType<NodeName>()
            where hub == view.Settings.Self || neighbours.Contains(hub)
            select (Hub: hub, Original: original.Key)).ToLookup(each => each.Hub, each => each.Original);
        var isCopying = leftOut.Exists(original => positions!.Given.GetValueOrDefault(original.Key) is { IsNone: true });
        return isCopying || carriers.Contains(view.Settings.Self) ? null : carriers;
    }

    private Task<JsonElement> AskAsync(NodeName hub, DatabaseName database, IEnumerable<NodeName>? originals, CancellationToken cancellation) =>
        others.CallAsync(hub, new { Operation, Database = database.Value, Originals = originals?.Select(each => each.Value) }, CallDeadline, cancellation);

    /// <summary>Each hub through which far members are heard is asked, because their changes may be on their way through any of them.</summary>
    private IEnumerable<NodeName> HubsOf(DatabaseName database)
    {
        var known = view.Current;
        var hubs = known.Plan.Peers.Values.Where(peer => peer.IsFar).SelectMany(far => Tree.Towards(known.Settings, known.Plan, far)).Select(hub => hub.Peer);
        return hubs.Union(view.EdgeHubsOf(database));
    }

    private async Task<ImmutableHashSet<NodeName>> AskHubsAsync(IEnumerable<NodeName> hubs, DatabaseName database, CancellationToken cancellation)
    {
        var answers = await Task.WhenAll(hubs.Select(hub => AskAsync(hub, database, null, cancellation))).ConfigureAwait(false);
        return [.. answers.SelectMany(answer => answer.TryGetProperty("members", out var names) ? TextList.Of(names) : []).Select(name => new NodeName(name))];
    }

    private async Task ConfirmedAsync(IDatabaseHandle database, HashSet<NodeName> awaited, bool mustBeInStep, CancellationToken cancellation)
    {
        var (mark, began) = (SettlementMark.At(database.LogEnd), Stopwatch.GetTimestamp());
        while (true)
        {
            var confirmed = database.Engine.Positions.Confirmed;
            foreach (var member in (view.Of(database.Name) ?? []).Where(member => awaited.Contains(member.Name)))
            {
                if (member.AwaySinceMs is not null) throw new PeerCallException($"{member.Name} is away");
                var seen = new SettlementMember(confirmed.TryGetValue(member.Name, out var position) ? position : null, member.InStep || !mustBeInStep);
                if (SettlementPolicy.SettleTo(mark, [seen]) is not null) awaited.Remove(member.Name);
            }

            if (awaited.Count == 0) return;
            if (Stopwatch.GetElapsedTime(began) > Patience) throw new PeerCallException($"{awaited.Min()} is behind");
            await Task.Delay(Look, cancellation).ConfigureAwait(false);
        }
    }
}
