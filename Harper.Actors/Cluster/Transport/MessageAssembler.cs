using System.Net.WebSockets;

namespace Harper.Actors.Transport;

/// <summary>
/// Puts a whole message together from the pieces that the WebSocket gives. The buffer grows as bytes arrive, but never beyond the limit. One buffer serves all
/// messages: in a stream of large records, a new array for each message or each doubling would be a large object for the garbage collector.
/// </summary>
internal sealed class MessageAssembler(WebSocket socket)
{
    private const int FirstBytes = 16 * 1024;

    /// <summary>
    /// A buffer up to this size is kept: a part or a batch fits into it. A larger one, which only a rare longer message needs, is given back.
    /// </summary>
    private const int KeptBytes = 2 << 20;

    private byte[] _buffer = new byte[FirstBytes];

    /// <summary>
    /// Returns the next message, in memory that the next call overwrites; null when the peer closed. Throws <see cref="PeerTransportException"/> when the
    /// message is too long or not binary.
    /// </summary>
    /// <param name="limit">The longest message allowed. Asked at each step, since it rises when the peer is identified.</param>
    public async ValueTask<ReadOnlyMemory<byte>?> NextAsync(Func<int> limit, CancellationToken cancellation)
    {
        if (_buffer.Length > KeptBytes) _buffer = new byte[FirstBytes];
        var length = 0;
        while (true)
        {
            var received = await socket.ReceiveAsync(_buffer.AsMemory(length), cancellation);
            if (received.MessageType == WebSocketMessageType.Close) return null;
            if (received.MessageType == WebSocketMessageType.Text)
                throw new PeerTransportException(PeerTransportFailure.Closed, "text messages are not part of the protocol");
            length += received.Count;
            if (length > limit())
                throw new PeerTransportException(PeerTransportFailure.Closed, $"a message above {limit()} bytes");
            if (received.EndOfMessage) break;
            if (length == _buffer.Length) _buffer = Grown(_buffer, limit());
        }
        return _buffer.AsMemory(0, length);
    }

    private static byte[] Grown(byte[] array, int limit)
    {
        var grown = new byte[(int)Math.Min(array.Length * 2L, Math.Max(limit, array.Length) + 1L)];
        array.CopyTo(grown, 0);
        return grown;
    }
}
