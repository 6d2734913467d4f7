using Akka.Actor;
using Harper.Actors.Subscriptions;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Peers;

/// <summary>
/// What the actors at both ends of a connection do alike with their socket: they join the coordinator, keep two timers, run the peer's operations, and close
/// once. Only the actor that owns it uses it.
/// </summary>
internal sealed class ConnectionShell(ConnectionServices services, NodeName peer, IPeerSocket socket)
{
    private static readonly TimeSpan LastWords = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _ended = new();
    private Task? _closing;

    public sealed record OperationAnswered(ControlFrame.OperationResponse Response) : INoSerializationVerificationNeeded;

    public ConnectionWriter Writer { get; } = new(socket);

    /// <summary>Cancelled when the actor has stopped and its socket is closed.</summary>
    public CancellationToken Ended => _ended.Token;

    /// <summary>Null until the connection has started.</summary>
    public ConnectionTimers? Timers { get; private set; }

    public bool IsClosing => _closing is not null;

    public void Start(DatabaseName database, bool receives, ITimerScheduler timers, Func<long> carried)
    {
        socket.Identified();
        services.Coordinator.Tell(new SessionProtocol.Join(database, peer, receives));
        Timers = new ConnectionTimers(services, peer, socket, timers, carried);
        Timers.Start();
    }

    public void Operate(ControlFrame.OperationRequest request, IActorRef owner) =>
        services.Operations.RunAsync(peer, request, Ended).PipeTo(
            owner, success: response => new OperationAnswered(response),
            failure: error => new OperationAnswered(new ControlFrame.OperationResponse(request.RequestId, "{}"u8.ToArray(), error.Message)));

    /// <summary>Closes the socket after the messages that were sent before, so that a DISCONNECT or an answer still arrives.</summary>
    public void Close(int code, string reason) => _closing ??= CloseAsync(new PeerClose(code, Admission.Cut(reason)));

    /// <summary>
    /// The last thing that a connection does. It goes on reading until the socket has ended: cancelling a receive would cut the socket before the close and its
    /// reason arrive. A connection that failed has not begun to close, so its socket is closed here and does not outlive it.
    /// </summary>
    public async Task FinishAsync()
    {
        await (_closing ?? socket.CloseAsync(new PeerClose(PeerClose.Transient, "the connection failed"))).ConfigureAwait(false);
        await _ended.CancelAsync().ConfigureAwait(false);
    }

    private async Task CloseAsync(PeerClose close)
    {
        await Writer.Sent.WaitAsync(LastWords).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await socket.CloseAsync(close).ConfigureAwait(false);
    }
}
