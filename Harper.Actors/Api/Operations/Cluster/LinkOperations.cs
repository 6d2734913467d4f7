using System.Text.Json;
using Harper.Actors.Membership;
using Harper.Actors.Peers;
using Harper.Core.Identity;
using Harper.Core.Links;
using Harper.Core.Membership;
using Harper.Core.Operations;

namespace Harper.Actors.Operations.Cluster;

/// <summary><c>set_link</c>, <c>pause_link</c> and <c>resume_link</c>. They call no other node, so they also work while the peer is down.</summary>
internal sealed class LinkOperations(MembershipClient membership, PeerBoard board)
{
    private const string Everybody = "*";

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(10), CloseDeadline = TimeSpan.FromSeconds(15);

    public IEnumerable<OperationEntry> Entries =>
    [
        new("set_link", OperationAccess.SuperUser, (call, stop) => SetAsync(call.Body, Given(call.Body), stop)),
        new("pause_link", OperationAccess.SuperUser, (call, stop) => SetAsync(call.Body, Only(call.Body, paused: true), stop)),
        new("resume_link", OperationAccess.SuperUser, (call, stop) => SetAsync(call.Body, Only(call.Body, paused: false), stop)),
    ];

    private static LinkOptions Given(JsonElement body) => LinkOptions.TryParse(body, out var options) is { } problem ? throw OperationError.Bad(problem)
        : options == LinkOptions.None ? throw OperationError.Bad("set_link needs 'rate_limit', 'compression' or 'paused'") : options;

    private static LinkOptions Only(JsonElement body, bool paused)
    {
        RefuseOptions(body);
        return new LinkOptions(paused);
    }

    /// <summary>For operations that would pass over these fields in silence.</summary>
    public static void RefuseOptions(JsonElement body)
    {
        if (LinkOptions.Fields.FirstOrDefault(field => body.TryGetProperty(field, out _)) is { } given)
            throw OperationError.Bad($"'{given}' is no field of this operation: give it to set_link");
    }

    private async ValueTask<OperationAnswer> SetAsync(JsonElement body, LinkOptions given, CancellationToken cancellation)
    {
        var name = Core.Json.JsonMembers.Text(body, "hostname") ?? throw OperationError.Bad("'hostname' is required: the name of a peer, or '*' for all");
        await membership.View.WaitUntilReadyAsync(CloseDeadline, cancellation).ConfigureAwait(false);
        var plan = membership.View.Current.Plan;
        if (plan.Peers.Values.Any(peer => peer.IsFar && peer.Peer.Value == name))
            throw OperationError.Bad($"This node has no link with '{name}', which it hears through hubs: name one of the connections in cluster_status");
        var peers = plan.Peers.Values.Where(peer => !peer.IsFar && (name == Everybody || peer.Peer.Value == name)).ToList();
        if (peers.Count == 0 || !plan.Enabled)
            throw new OperationError(404, name == Everybody ? "This node has no peers" : $"'{name}' is no peer of this node: cluster_status lists the peers");
        await membership.ChangeOwnAsync(own => Changed(own, peers, given), cancellation).ConfigureAwait(false);
        var now = membership.View.Current.Plan;
        await UntilObeyedAsync(peers.ConvertAll(peer => peer.Peer), cancellation).ConfigureAwait(false);
        return new OperationAnswer(200, writer => Write(writer, peers.Select(peer => now.Find(peer.Peer) ?? peer)));
    }

    private static NodeField Changed(NodeRecord? own, List<PeerPlan> peers, LinkOptions given) => StoredLinks.ToField(peers.Aggregate(
        StoredLinks.All(own),
        (all, peer) => all.SetItem(peer.Peer, given.Over(all.GetValueOrDefault(peer.Peer, LinkOptions.None)).Beyond(peer.Route?.Options ?? LinkOptions.None))));

    /// <summary>A write that is made after the answer to a pause must not cross the link.</summary>
    private async Task UntilObeyedAsync(List<NodeName> peers, CancellationToken cancellation)
    {
        var until = Environment.TickCount64 + CloseDeadline.TotalMilliseconds;
        while (peers.Any(peer => board.Find(peer) is { } shown && membership.View.Current.Plan.Find(peer) is { } plan && !shown.Obeys(plan.Options)))
        {
            if (Environment.TickCount64 > until) throw new OperationError(504, "The change is stored, but the connections have not followed yet");
            await Task.Delay(Look, cancellation).ConfigureAwait(false);
        }
    }

    private static void Write(Utf8JsonWriter writer, IEnumerable<PeerPlan> peers)
    {
        writer.WriteStartObject();
        writer.WriteStartArray("links");
        foreach (var peer in peers)
        {
            writer.WriteStartObject();
            writer.WriteString("name", peer.Peer.Value);
            peer.Options.Over(new LinkOptions(Paused: false, RateLimit: 0)).WriteMembers(writer);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WriteEndObject();
    }
}
