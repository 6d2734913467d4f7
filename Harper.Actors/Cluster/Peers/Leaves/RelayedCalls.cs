using System.Buffers;
using System.Collections.Frozen;
using System.Globalization;
using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Membership;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;

namespace Harper.Actors.Peers;

/// <summary>
/// Carries an operation to a member that is no neighbour, from hub to hub. The last hub runs it there in its own name. So hubs pass on only operations that
/// give every node the same rights, and none that signs for the caller or exchanges rows with it.
/// </summary>
internal sealed class RelayedCalls(MembershipView view, PeerBoard board, PeerCalls calls)
{
    public const string Operation = "relay_operation";

    /// <summary>Begins the answer to an operation that only a neighbour of its target may send.</summary>
    private const string NotPassedOn = "Hubs do not pass this operation on";

    private const string To = "relay_to", Carried = "relayed", Within = "relay_ms";

    /// <summary>Errors between nodes are texts, so their first words say whether the operation may have run.</summary>
    private const string NotDelivered = "It was not delivered: ", NotAnswered = "It was not answered: ";

    /// <summary>Beside the operations that <c>replicated: true</c> sends on as they are.</summary>
    private static readonly FrozenSet<string> Passing = FrozenSet.Create(
        StringComparer.Ordinal, "cluster_overview", "cluster_network", "component_status", "get_components", "deploy_component", "drop_component", "restart",
        "restart_service", "restart_status", "get_job", "get_analytics", "offer_accounts", "request_outcome", "device_round", "confirm_read_leases");

    public static bool WasNotPassedOn(PeerCallException failure) => failure.Message.Contains(NotPassedOn, StringComparison.Ordinal);

    /// <summary>Null: the node at this address is called directly.</summary>
    public PeerPlan? FarAt(Uri url) => HubTransport.PlanOf(view.Current.Plan, PeerAddress.NameOf(url), url) is { IsFar: true } far ? far : null;

    /// <exception cref="PeerCallException">As for a direct call.</exception>
    public Task<JsonElement> CallAsync(PeerPlan far, ReadOnlyMemory<byte> operation, TimeSpan deadline, CancellationToken cancellation)
    {
        var fields = OperationFields.ParseObject(operation);
        var wrapped = fields.With(Carried, fields.Text("operation") ?? "").With("operation", Operation).With(To, far.Peer.Value);
        return ThroughHubAsync(far, wrapped, deadline, cancellation);
    }

    /// <summary>Answers <see cref="Operation"/> of a neighbour.</summary>
    /// <exception cref="PeerCallException">Its message is the answer.</exception>
    public async Task<ReadOnlyMemory<byte>> PassOnAsync(
        NodeName caller, OperationFields fields, Func<string, bool> isForwardable, CancellationToken cancellation)
    {
        var (plan, name, operation) = (view.Current.Plan, new NodeName(fields.Text(To) ?? "?"), fields.Text(Carried) ?? "");
        if (plan.Find(caller) is not { IsFar: false } from || plan.Find(name) is not { Url: { } url } to || view.Settings.IsLeaf || !Joins(from, to))
            throw new PeerCallException($"{NotDelivered}{view.Settings.Self} knows no way to that node");
        if (!Passes(operation, fields, from, name, isForwardable))
            throw new PeerCallException($"{NotPassedOn} from {caller}: run it on a neighbour of {name}");

        // The caller must still be listening when this node gives up.
        var deadline = TimeSpan.FromMilliseconds(0.9 * (int.TryParse(fields.Text(Within), CultureInfo.InvariantCulture, out var ms) ? Math.Max(0, ms) : 0));
        try
        {
            var bare = fields.With("operation", operation).Without(To, Carried, Within, "requestId");
            var answer = to.IsFar
                ? await ThroughHubAsync(to, fields, deadline, cancellation).ConfigureAwait(false)
                : await calls.CallAsync(new Uri(url), null, Json(bare), deadline, cancellation).ConfigureAwait(false);
            return Json(OperationFields.ParseObject(JsonSerializer.SerializeToUtf8Bytes(answer)).Without("requestId"));
        }
        catch (PeerCallException failure) when (!failure.Answered)
        {
            throw new PeerCallException((failure.NeverSent ? NotDelivered : NotAnswered) + failure.Message);
        }
    }

    /// <summary>
    /// Only a leaf is far from others. A node that gets no records from this one would not let the caller in, so it must not be reached this way either.
    /// </summary>
    private static bool Joins(PeerPlan from, PeerPlan to) => to.IsFar ? from.IsLeaf : (from.IsLeaf || to.IsLeaf) && !to.SendsFor(DatabaseName.System).IsNone;

    private bool Passes(string operation, OperationFields fields, PeerPlan from, NodeName to, Func<string, bool> isForwardable) => operation switch
    {
        "remove_node_back" or "drain_node" => NodeValidation.RemovedName(JsonSerializer.Deserialize<JsonElement>(Json(fields).Span)) == to,

        // Conflicts hold values, which the far node would give as far as they may flow to this one.
        "kept_conflicts" => view.Current.Plan.Peers.Values.Where(peer => peer.Peer == to || peer.Hubs.IsEmpty).SelectMany(peer => peer.Links.Keys)
            .All(database => from.SendsFor(database) == TableFilter.All),

        // Statements hold values too.
        "peer_sessions" => !fields.Flag("queries"),
        _ => Passing.Contains(operation) || isForwardable(operation),
    };

    private async Task<JsonElement> ThroughHubAsync(PeerPlan far, OperationFields wrapped, TimeSpan deadline, CancellationToken cancellation)
    {
        var known = view.Current;
        var ms = (int)Math.Min(deadline.TotalMilliseconds, int.MaxValue);
        var request = Json(wrapped.Without("requestId").With(Within, ms.ToString(CultureInfo.InvariantCulture)));
        var reason = $"{known.Settings.Self} is connected to no hub that leads to {far.Peer}";
        foreach (var hub in Tree.Towards(known.Settings, known.Plan, far).Where(hub => hub.Url is not null && board.Find(hub.Peer) is { IsReachable: true }))
        {
            try
            {
                return await calls.CallAsync(new Uri(hub.Url!), null, request, deadline, cancellation).ConfigureAwait(false);
            }
            catch (PeerCallException failure) when (failure.NeverSent || failure.Message.StartsWith(NotDelivered, StringComparison.Ordinal))
            {
                // Only what surely has not run may take another way.
                reason = failure.NeverSent ? failure.Message : failure.Message[NotDelivered.Length..];
            }
            catch (PeerCallException failure) when (failure.Message.StartsWith(NotAnswered, StringComparison.Ordinal))
            {
                throw new PeerCallException(failure.Message[NotAnswered.Length..]);
            }
        }

        throw new PeerCallException(reason) { NeverSent = true };
    }

    private static ReadOnlyMemory<byte> Json(OperationFields fields)
    {
        var buffer = new ArrayBufferWriter<byte>(256);
        using (var writer = new Utf8JsonWriter(buffer)) fields.WriteTo(writer);
        return buffer.WrittenMemory;
    }
}
