namespace Harper.Actors.Transport;

/// <summary>Opens sockets to other nodes: WebSockets in production; in specs also sockets in memory, and faulty ones.</summary>
public interface IPeerTransport
{
    /// <summary>Opens a socket to a peer.</summary>
    /// <exception cref="PeerTransportException">The socket could not be opened; <see cref="PeerTransportException.Failure"/> says why.</exception>
    Task<IPeerSocket> DialAsync(PeerDial dial, CancellationToken cancellation);
}
