using System.Net;
using Harper.Actors.ControlPlane;
using Harper.Actors.Membership;
using Harper.Actors.Peers.Links;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Links;
using Harper.Core.Membership;

namespace Harper.Actors.Peers.Tunnels;

/// <summary>Relays connections between two members, and identifies the source of those that another member relays.</summary>
internal sealed class TunnelServer(TunnelTransport transport, MembershipView view, PeerBoard board, CallSockets owner)
{
    private const int MaxTunnels = 1024;

    private static readonly TimeSpan OpenTimeout = TimeSpan.FromSeconds(10);

    private int _tunnels;

    /// <summary>Admits the sockets to <see cref="TunnelRequest.Path"/>.</summary>
    public required ControlDoor Door { get; init; }

    /// <summary>Null: this node is in no private network.</summary>
    public PrivateTransport? Private { get; init; }

    /// <summary>The origin of a connection without TLS that a relay has opened for a source. Null: it is refused.</summary>
    public SocketOrigin? ForwardedOrigin(SocketOrigin origin, string source)
    {
        if (origin.IsSecure || !IPAddress.TryParse(source, out var address)) return null;
        var forwarded = new SocketOrigin(address);
        var isAllowed = MemberAt(origin) is { } relay && MemberAt(forwarded) is { } member && TunnelRules.MayForwardFor(relay, member);
        return isAllowed ? forwarded : null;
    }

    public async Task ServeAsync(IPeerSocket socket, NodeName source)
    {
        var close = new PeerClose(PeerClose.Normal, "");
        try
        {
            if (Interlocked.Increment(ref _tunnels) > MaxTunnels) throw new IOException($"it relays {MaxTunnels} connections already");
            using var timeout = new CancellationTokenSource(OpenTimeout);
            if (await socket.ReceiveAsync(timeout.Token).ConfigureAwait(false) is not { } message) return;
            var request = TunnelRequest.Read(message);
            var dial = DialFor(source, request);
            using var target = await transport.Sockets.ConnectForAsync(source, dial, timeout.Token).ConfigureAwait(false);
            byte[] answer = [dial.Via is null ? TunnelRequest.OpenedPublic : TunnelRequest.OpenedPrivate];
            await socket.SendAsync(answer, timeout.Token).ConfigureAwait(false);
            owner.Adopt("relaying", source.Value, socket);

            using var tunnel = new TunnelStream(socket);
            bool IsAllowed() => IsOpen(source) && IsOpen(request.Target);
            await Task.WhenAny(CopyAsync(tunnel, target, IsAllowed), CopyAsync(target, tunnel, IsAllowed), socket.Ended).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is PeerTransportException or IOException or InvalidDataException or OperationCanceledException)
        {
            close = new PeerClose(PeerClose.Transient, failure.Message);
        }
        finally
        {
            Interlocked.Decrement(ref _tunnels);
            await socket.CloseAsync(close).ConfigureAwait(false);
        }
    }

    private static async Task CopyAsync(Stream from, Stream to, Func<bool> isAllowed)
    {
        var buffer = new byte[TunnelStream.ChunkBytes];
        try
        {
            while (await from.ReadAsync(buffer).ConfigureAwait(false) is > 0 and var count && isAllowed())
                await to.WriteAsync(buffer.AsMemory(0, count)).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // The caller closes both connections, which tells the other end.
        }
    }

    /// <summary>The address comes from this node's own plan, so a tunnel leads nowhere but to a member's replication port.</summary>
    private PeerDial DialFor(NodeName source, TunnelRequest request)
    {
        if (!transport.IsEnabled) throw new IOException("its replication.failOver is false");
        var target = view.Current.Plan.Find(request.Target);
        if (target is null || !TunnelRules.MayBeTarget(target) || !transport.IsDirectlyConnected(target.Peer))
            throw new IOException($"it has no direct connection to {request.Target}");
        if (!IsOpen(source) || !IsOpen(target.Peer)) throw new IOException("one of its links is paused");

        var dial = transport.DialTo(target, request.TargetPath, OpenTimeout);
        if (request.UsesTls != (dial.Url.Scheme == "wss")) throw new IOException($"it knows {target.Peer} as {target.Url}");
        return Private?.PathTo(target) is { IsFallback: false } path ? dial with { Via = new Uri(path.Url) } : dial;
    }

    private bool IsOpen(NodeName peer) =>
        view.Current.Plan.Find(peer) is { IsFar: false, Options.IsPaused: false } && board.Find(peer) is not { IsPausedByPeer: true };

    private PeerPlan? MemberAt(SocketOrigin origin)
    {
        var known = view.Current;
        var admission = Admission.Decide(origin.Claim, hasCredentials: false, known.Settings, known.Records, known.Routes);
        return admission is AdmissionDecision.Node node ? known.Plan.Find(node.Peer) : null;
    }
}
