using Harper.Actors.Transport;

namespace Harper.Actors.Peers;

/// <summary>Opens sockets for actors. If the actor has stopped before its socket is open, the socket is closed again.</summary>
internal static class PeerDialling
{
    public static async Task<IPeerSocket> OpenAsync(IPeerTransport transport, PeerDial dial, CancellationToken stopping)
    {
        var socket = await transport.DialAsync(dial, stopping).ConfigureAwait(false);
        if (!stopping.IsCancellationRequested) return socket;
        await socket.DisposeAsync().ConfigureAwait(false);
        throw new OperationCanceledException(stopping);
    }

    /// <summary>
    /// The error that a task failed with, without the AggregateException around it. It is the transport's own error, which says why dialling failed.
    /// </summary>
    public static Exception Cause(Exception error) => error is AggregateException { InnerException: { } inner } ? Cause(inner) : error;
}
