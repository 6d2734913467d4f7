using Harper.Actors.Cluster;
using Harper.Actors.Consensus;
using Harper.Actors.ControlPlane;
using Harper.Actors.Peers;
using Harper.Actors.Peers.Tunnels;
using Harper.Actors.Transport;
using Harper.Core.Membership;
using Harper.Host.Composition;
using Harper.Host.Security;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Http;

/// <summary>
/// The replication port. It upgrades requests to the sub-protocol and passes the socket to membership, which decides who the peer is. Sockets to
/// <c>/control</c> go to the control plane. <c>/authority</c> shows new nodes the authority of this one.
/// </summary>
internal sealed class ReplicationEndpoint(
    IPeerAcceptor acceptor, IControlAcceptor? control, PeerSocketSettings settings, CancellationToken stopping)
{
    private const string NotReplication =
        "This is the replication port of a Harper node: it speaks WebSocket with the sub-protocol " + WebSocketTransport.SubProtocol
        + ". The operations API is on another port.\n";

    /// <summary>Takes the sockets between voters.</summary>
    public IControlAcceptor? Voters { get; init; }

    /// <summary>Takes the sockets that leaves keep ready for this node.</summary>
    public IControlAcceptor? Leaves { get; init; }

    public TunnelServer? Tunnels { get; init; }

    /// <summary>The certificate of this node's authority; null: it has none of its own.</summary>
    public Func<string?> Authority { get; init; } = () => null;

    /// <summary>What this node answers to those that have it as a seed.</summary>
    public Func<SeedState> Seed { get; init; } = () => SeedState.Member;

    public SeedProof? Proof { get; init; }

    public async Task HandleAsync(HttpContext context)
    {
        context.Response.Headers.Server = "Harper";
        if (context.Request.Path == JoinAuthority.Path && Authority() is { } authority)
        {
            context.Response.ContentType = "application/x-pem-file";
            await context.Response.WriteAsync(authority).ConfigureAwait(false);
            return;
        }
        if (context.Request.Path == Seeds.Path)
        {
            await context.Response.WriteAsync(Bootstrap.WordOf(Seed())).ConfigureAwait(false);
            return;
        }
        if (context.Request.Path == SeedProof.Path && Proof is not null)
        {
            await Proof.AnswerAsync(context).ConfigureAwait(false);
            return;
        }

        if (!WebSocketTransport.IsPeerRequest(context))
        {
            context.Response.StatusCode = StatusCodes.Status426UpgradeRequired;
            context.Response.Headers.Upgrade = "websocket";
            context.Response.ContentType = "text/plain; charset=utf-8";
            await context.Response.WriteAsync(NotReplication).ConfigureAwait(false);
            return;
        }
        var secure = context.Features.Get<ShownCertificateFeature>();
        var origin = new SocketOrigin(context.Connection.RemoteIpAddress!, secure is not null, secure?.Shown);
        if (context.Request.Headers.TryGetValue(WebSocketTransport.ForwardedFor, out var source))
        {
            if (Tunnels?.ForwardedOrigin(origin, source.ToString()) is not { } forwarded)
            {
                context.Response.StatusCode = StatusCodes.Status403Forbidden;
                return;
            }

            origin = forwarded;
            context.Response.Headers[WebSocketTransport.ForwardedFor] = source;
        }

        var authorization = context.Request.Headers.Authorization.ToString();
        var socket = await WebSocketTransport.AcceptAsync(context, settings).ConfigureAwait(false);
        await using (socket.ConfigureAwait(false))
        {
            if (control is not null && context.Request.Path == ControlAddress.Path) await control.AcceptAsync(socket, origin, stopping).ConfigureAwait(false);
            else if (Voters is not null && context.Request.Path == Fellows.Path) await Voters.AcceptAsync(socket, origin, stopping).ConfigureAwait(false);
            else if (Leaves is not null && context.Request.Path == LeafLine.Path) await Leaves.AcceptAsync(socket, origin, stopping).ConfigureAwait(false);
            else if (Tunnels is not null && context.Request.Path == TunnelRequest.Path)
                await Tunnels.Door.AcceptAsync(socket, origin, stopping).ConfigureAwait(false);
            else await acceptor.AcceptAsync(socket, origin, authorization.Length == 0 ? null : authorization, stopping).ConfigureAwait(false);
        }
    }
}
