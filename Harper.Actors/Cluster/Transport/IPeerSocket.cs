namespace Harper.Actors.Transport;

/// <summary>
/// One socket between two nodes: whole binary messages both ways. Sending waits when the peer does not read; receiving reads only when
/// asked, so a receiver that stops asking stops the sender. Pings, pongs and liveness run beside the data.
/// </summary>
public interface IPeerSocket : IAsyncDisposable
{
    /// <summary>For logs and the admin tree: addresses of both ends.</summary>
    string Description { get; }

    /// <summary>Takes the message (the caller must not write to it any more) and returns when there is room for the next one.</summary>
    /// <param name="more">More messages follow at once, so the socket may wait for them and write them together.</param>
    /// <exception cref="PeerTransportException">When the socket has ended.</exception>
    ValueTask SendAsync(ReadOnlyMemory<byte> message, CancellationToken cancellation, bool more = false);

    /// <summary>
    /// The next message; null when the socket has ended (see <see cref="Ended"/>). The memory belongs to the socket, which overwrites it in the next call. One
    /// call at a time.
    /// </summary>
    ValueTask<ReadOnlyMemory<byte>?> ReceiveAsync(CancellationToken cancellation);

    /// <summary>Called when the peer is known: from then on messages up to the full limit are taken, and the identity deadline no longer applies.</summary>
    void Identified();

    /// <summary>Called when the peer is refused: a message above the limit for strangers is then answered with this close, and not as too long.</summary>
    void Refused(PeerClose close)
    {
    }

    /// <summary>Called on an accepted socket that counts as dialled from now on: this end pings too, and so is heard while it does not read.</summary>
    void PingToo()
    {
    }

    /// <summary>
    /// Sends the waiting messages, then the close with its reason (at most 123 bytes), then ends. When that takes longer than the close time-out, the
    /// connection is cut. Idempotent.
    /// </summary>
    Task CloseAsync(PeerClose close);

    /// <summary>Completes once, never faults, with the reason for which the socket ended.</summary>
    Task<PeerClose> Ended { get; }

    /// <summary>Round trip of the last answered ping; null before the first, and on accepted sockets.</summary>
    TimeSpan? Latency { get; }

    /// <summary>The shortest round trip of all pings so far.</summary>
    internal TimeSpan? ShortestLatency => Latency;

    /// <summary>The route to the peer has changed, and this socket will soon be closed. New requests belong on a new one.</summary>
    internal bool IsSuperseded => false;

    PeerTraffic Traffic { get; }
}
