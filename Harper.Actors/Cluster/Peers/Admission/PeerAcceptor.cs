using System.Net;
using Akka.Actor;
using Harper.Actors.Certificates;
using Harper.Actors.Cluster;
using Harper.Actors.Membership;
using Harper.Actors.Operations;
using Harper.Actors.Residency;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Peers;

/// <summary>
/// Accepts sockets on the replication port: finds out who opened a socket, answers operations that come before a name, and hands the socket on once it names a
/// database. An unknown peer is closed with 1008 after its first message, and the log says what to add.
/// </summary>
public sealed partial class PeerAcceptor(
    MembershipView view, IPeerCredentials credentials, IPeerCallOperations operations, ILogger<PeerAcceptor> log,
    LiveCertificates? live = null, SpreadTables? spread = null) : IPeerAcceptor
{
    /// <summary>A socket whose peer is known but that sends nothing for this long is closed.</summary>
    private static readonly TimeSpan FirstMessageDeadline = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan StartDeadline = TimeSpan.FromSeconds(4);

    /// <summary>How long a refused peer may take to send its first message, which shows what it wanted.</summary>
    private static readonly TimeSpan RefusedDeadline = TimeSpan.FromSeconds(3);

    private readonly RefusalLog _refusals = new(TimeProvider.System);

    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile IActorRef? _peers;

    /// <summary>PeersActor, which takes the sockets over; null while the node starts.</summary>
    internal IActorRef? Peers
    {
        get => _peers;
        set
        {
            _peers = value;
            _started.TrySetResult();
        }
    }

    /// <summary>Puts each socket that carries operations or questions to a holder below the node; null: there is no node.</summary>
    internal CallSockets? Owner { get; init; }

    /// <summary>The tokens that let new nodes in; null: there are none.</summary>
    internal JoinTokens? Tokens { get; init; }

    /// <summary>The form that compiled programs call.</summary>
    public PeerAcceptor(MembershipView view, IPeerCredentials credentials, IPeerCallOperations operations, ILogger<PeerAcceptor> log, LiveCertificates? live)
        : this(view, credentials, operations, log, live, spread: null) { }

    public Task AcceptAsync(IPeerSocket socket, SocketOrigin origin, string? authorization, CancellationToken stopping) =>
        AcceptAsync(socket, () => IdentifyAsync(socket, origin, authorization, stopping), stopping);

    /// <summary>Takes a socket that this leaf has dialled, and that its hub has turned. The dial has shown who is at the other end.</summary>
    internal Task AcceptFromAsync(IPeerSocket socket, NodeName hub, CancellationToken stopping) =>
        AcceptAsync(socket, () => Task.FromResult<Caller?>(new Caller(null, true, hub.Value)), stopping);

    private async Task AcceptAsync(IPeerSocket socket, Func<Task<Caller?>> identify, CancellationToken stopping)
    {
        try
        {
            if (await identify().ConfigureAwait(false) is { } caller)
            {
                socket.Identified();
                await ServeAsync(socket, caller, stopping).ConfigureAwait(false);
            }
        }
        catch (Exception error) when (error is PeerTransportException or OperationCanceledException)
        {
            // The socket has ended or the node stops, so there is nothing to tell the peer.
            await socket.CloseAsync(new PeerClose(PeerClose.GoingAway, "")).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            LogFailed(error, socket.Description);
            await socket.CloseAsync(new PeerClose(PeerClose.Transient, "internal error")).ConfigureAwait(false);
        }
        await socket.Ended.ConfigureAwait(false);
    }

    /// <summary>Finds out who opened the socket. Null: the peer was refused and the socket is closed.</summary>
    private async Task<Caller?> IdentifyAsync(IPeerSocket socket, SocketOrigin origin, string? authorization, CancellationToken stopping)
    {
        // Wait for the node records, so that a node that has just started does not refuse its peers. The socket's own deadline is a little longer.
        await view.WaitUntilReadyAsync(StartDeadline, stopping).ConfigureAwait(false);
        if (!view.Ready.IsCompleted)
        {
            await socket.CloseAsync(new PeerClose(PeerClose.GoingAway, "the node is starting, try again")).ConfigureAwait(false);
            return null;
        }
        if (JoinToken.SecretIn(authorization) is { } secret)
        {
            if (Tokens?.Find(secret) is { } token) return new Caller(null, SuperUser: true) { Joins = token, JoinsFrom = origin.Claim.Source };
            await RefuseAsync(socket, origin.Address, JoinTokens.Unknown, "Only the node that gave a token out takes it", stopping).ConfigureAwait(false);
            return null;
        }
        var known = view.Current;
        switch (Admission.Decide(origin.Claim, authorization is not null, known.Settings, known.Records, known.Routes))
        {
            case AdmissionDecision.Node node:
                live?.Accepted(socket, origin.Shown, node.Peer);
                return new Caller(null, true, node.Peer.Value);
            case AdmissionDecision.AskCredentials ask:
                Caller? user;
                try
                {
                    user = await credentials.AuthenticateAsync(authorization!, origin.Claim.Source, stopping).ConfigureAwait(false);
                }
                catch (OperationError undecided)
                {
                    // The credentials were not checked and may be right, so the peer may try again.
                    await socket.CloseAsync(new PeerClose(PeerClose.Transient, Admission.Cut(undecided.Message))).ConfigureAwait(false);
                    return null;
                }
                if (user is { SuperUser: true }) return user with { Node = null };
                await RefuseAsync(socket, origin.Address, user is null ? "Unauthorized" : "Unauthorized: not a super_user", ask.Remedy, stopping).ConfigureAwait(false);
                return null;
            case AdmissionDecision.Refused refused:
                await RefuseAsync(socket, origin.Address, refused.Reason, refused.Remedy, stopping).ConfigureAwait(false);
                return null;
            default:
                throw new InvalidOperationException("unknown admission");
        }
    }

    /// <summary>Leaves the socket open and closes it after its first message, as the original does, or when none comes.</summary>
    private async Task RefuseAsync(IPeerSocket socket, IPAddress remote, string reason, string remedy, CancellationToken stopping)
    {
        if (_refusals.Count(remote) is { } unsaid) LogRefused(Admission.Normalize(remote), reason, remedy, RefusalLog.More(unsaid));
        // The first message of an original lists all its tables, so it is often too long for a stranger.
        socket.Refused(new PeerClose(PeerClose.Policy, Admission.Cut(reason)));
        var receiving = socket.ReceiveAsync(stopping).AsTask();
        var spoke = await Task.WhenAny(receiving, Task.Delay(RefusedDeadline, stopping)).ConfigureAwait(false) == receiving;
        var first = spoke ? await receiving.ConfigureAwait(false) : null;
        // An introduction that lacks credentials is refused with the original's own word. A subscriber is told what is missing.
        var told = first is { } message && IsOperation(message.Span) && reason != JoinTokens.Unknown ? "Unauthorized" : Admission.Cut(reason);
        await socket.CloseAsync(new PeerClose(PeerClose.Policy, told)).ConfigureAwait(false);
    }

    /// <summary>
    /// Answers operations until the socket says which database it is for, or ends. Connections that only carry operations never name a database.
    /// </summary>
    private async Task ServeAsync(IPeerSocket socket, Caller caller, CancellationToken stopping)
    {
        SideAnswers? answers = null, held = null;
        var isAdopted = false;
        Task<ReadOnlyMemory<byte>?>? next = null;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        while (true)
        {
            deadline.CancelAfter(FirstMessageDeadline);
            if (await (next ?? socket.ReceiveAsync(deadline.Token).AsTask()).ConfigureAwait(false) is not { } message) return;
            deadline.CancelAfter(Timeout.InfiniteTimeSpan);
            next = null;
            ControlFrame? frame;
            try
            {
                frame = ControlFrameCodec.IsControl(message.Span) ? ControlFrameCodec.Decode(message.Span, FrameLimits.Default) : null;
            }
            catch (FrameError error)
            {
                LogUnreadable(socket.Description, error.Message);
                await socket.CloseAsync(new PeerClose(PeerClose.Transient, "undecodable message")).ConfigureAwait(false);
                return;
            }
            if (caller.Joins is not null && frame is not ControlFrame.OperationRequest)
            {
                await socket.CloseAsync(new PeerClose(PeerClose.Policy, JoinTokens.OnlyToJoin)).ConfigureAwait(false);
                return;
            }
            if (!isAdopted && frame is ControlFrame.OperationRequest or ControlFrame.HolderRequest)
            {
                Owner?.Adopt("answering", caller.Node ?? "user", socket);
                isAdopted = true;
            }

            switch (frame)
            {
                case ControlFrame.OperationRequest request:
                    // A socket answers pings only while it is read, and a deployment may take minutes.
                    next = socket.ReceiveAsync(deadline.Token).AsTask();
                    var response = await operations.RunAsync(caller, request, stopping).ConfigureAwait(false);
                    await socket.SendAsync(ControlFrameCodec.Encode(response), stopping).ConfigureAwait(false);
                    break;
                case ControlFrame.HolderRequest question when spread is not null:
                    var side = Routing.Following.FollowAnswers.IsHeld(question.Question)
                        ? held ??= new SideAnswers(socket, mostAtOnce: 4096)
                        : answers ??= new SideAnswers(socket, mostAtOnce: 16);
                    await side.WaitForRoomAsync().ConfigureAwait(false);
                    side.Start(() => spread.AnswerAsync(caller, question, stopping), stopping);
                    break;
                case ControlFrame.PeerName name:
                    await HandOnAsync(socket, caller, name).ConfigureAwait(false);
                    return;
                case ControlFrame.Disconnect:
                    await socket.CloseAsync(new PeerClose(PeerClose.Normal, "")).ConfigureAwait(false);
                    return;
                case null:
                    await socket.CloseAsync(new PeerClose(PeerClose.Policy, "NODE_NAME must come before data")).ConfigureAwait(false);
                    return;
                default:
                    // Unknown and early commands are ignored, as the originals do.
                    break;
            }
        }
    }

    /// <summary>Recognizes an OPERATION_REQUEST (136) by its first bytes, without decoding a message from an unknown sender.</summary>
    private static bool IsOperation(ReadOnlySpan<byte> message) => message.Length > 2 && (message[0] & 0xF0) == 0x90 && message[1] == 0xCC && message[2] == 136;

    private async Task HandOnAsync(IPeerSocket socket, Caller caller, ControlFrame.PeerName name)
    {
        if (name.Node == view.Settings.Self)
        {
            await socket.SendAsync(ControlFrameCodec.Encode(ControlFrame.Disconnect.Instance), CancellationToken.None).ConfigureAwait(false);
            await socket.CloseAsync(new PeerClose(PeerClose.Policy, "Should not connect to self")).ConfigureAwait(false);
            return;
        }
        if (caller.Node is { } expected && name.Node.Value != expected)
        {
            LogMismatch(socket.Description, name.Node, expected);
            await socket.CloseAsync(new PeerClose(PeerClose.Policy, "Node name mismatch")).ConfigureAwait(false);
            return;
        }

        // PeersActor starts a moment after the node records are read. A peer that was turned away for that would wait for its back-off.
        await _started.Task.WaitAsync(StartDeadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Peers is not { } peers)
        {
            await socket.CloseAsync(new PeerClose(PeerClose.GoingAway, "starting or stopping")).ConfigureAwait(false);
            return;
        }
        peers.Tell(new PeerProtocol.SocketAccepted(name.Node, AsUser: caller.Node is null, name, socket));
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "A connection from {Address} to the replication port was refused: {Reason}. {Remedy}{More}")]
    private partial void LogRefused(IPAddress address, string reason, string remedy, string more);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Socket} says it is {Claimed}, but its address or certificate is that of {Expected}; closed")]
    private partial void LogMismatch(string socket, NodeName claimed, string expected);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Socket} sent something unreadable: {Reason}")]
    private partial void LogUnreadable(string socket, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "Accepting {Socket} failed")]
    private partial void LogFailed(Exception error, string socket);
}
