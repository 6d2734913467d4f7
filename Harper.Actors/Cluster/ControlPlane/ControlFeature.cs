using Akka.Actor;
using Akka.Configuration;
using Harper.Actors.Admin;
using Harper.Actors.Certificates;
using Harper.Actors.Membership;
using Harper.Actors.Node;
using Harper.Actors.Peers;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.ControlPlane;

/// <summary>
/// The control plane, put together once by the host: the actor for the node's tree, the acceptor for <c>/control</c> on the replication port, and the view into
/// other nodes. A leaf has none, nor a node without a replication port, nor one where harper.hocon switches it off.
/// </summary>
public sealed class ControlFeature : IRemoteView
{
    /// <summary>When the question is sent again. Most trees are answered sooner; a later answer to the first question still counts.</summary>
    private static readonly TimeSpan AgainAfter = TimeSpan.FromSeconds(3);

    private readonly ControlParts _parts;

    private ControlFeature(ControlParts parts) => _parts = parts;

    public IControlAcceptor Acceptor => _parts.Door;

    /// <summary>The members by their age; by their names while the control plane has none, which all nodes see alike too.</summary>
    internal IReadOnlyList<NodeName> OldestFirst =>
        _parts.Current?.OldestFirst is [_, ..] members ? members : [.. _parts.View.Current.Plan.Peers.Keys.Append(_parts.Self.Node).Order()];

    /// <summary>Returns null when this node takes no part in the control plane.</summary>
    public static ControlFeature? Create(
        Config config, MembershipView view, PeerBoard board, IPeerTransport transport, PeerSocketSettings sockets, LiveCertificates? live = null)
    {
        var settings = ControlSettings.Create(config);
        if (!settings.Enabled || view.Settings.IsLeaf || ControlAddress.Of(view.Settings.Self, view.Settings.Url) is not { } self) return null;
        var admin = AdminSettings.Create(SettingsSection.Of(config, "harper.admin"));
        return new ControlFeature(new ControlParts(settings, self, view, board, transport, live) { Sockets = sockets, Admin = admin });
    }

    public Props Props(NodeServices services) => ControlPlaneActor.Props(_parts, services.Clock);

    public async Task<ActorTree?> FindAsync(NodeName node, string path, TimeSpan deadline, CancellationToken cancellation)
    {
        if (_parts.View.Current.Plan.Find(node) is { IsLeaf: true })
            throw OperationError.NotFound($"'{node}' is a leaf, and leaves are not on the control plane: ask it on its own operations port");

        await _parts.WakeAsync(cancellation).ConfigureAwait(false);

        // Akka.Cluster admits nobody for a while after its leader is lost, and a question needs no membership.
        if (_parts.Current is not { } joined)
            throw new OperationError(503, "This node is not on the control plane: it knows no other node of its kind, or is still joining.");
        if (_parts.AddressOf(node) is null || (node != _parts.Self.Node && _parts.Board.Find(node) is null))
            throw OperationError.NotFound($"'{node}' is not on the control plane; there are {string.Join(", ", joined.Members.Order())}");

        // The question starts the control plane of a node that has not used it yet.
        var starting = !joined.Members.Contains(node) && _parts.Board.Find(node) is { IsReachable: true } ? ControlParts.StartDeadline : TimeSpan.Zero;
        var question = new ControlProtocol.SeeTree(path, (long)deadline.TotalMilliseconds);
        try
        {
            var seen = await RepeatedQuestion.AskAsync(
                    token => _parts is { Current: { } system } && _parts.AddressOf(node) is { } address
                        ? system.Inspection(address).Ask<ControlProtocol.TreeSeen>(question, Timeout.InfiniteTimeSpan, token) : null,
                    AgainAfter, deadline + starting + TimeSpan.FromSeconds(2), TimeProvider.System, cancellation)
                .ConfigureAwait(false);
            return seen.Problem.Length > 0 ? throw new OperationError(503, $"'{node}': {seen.Problem}") : SeenTree.Rebuild(seen.Actors);
        }
        catch (TimeoutException)
        {
            throw new OperationError(503, $"'{node}' did not answer in time.");
        }
    }
}
