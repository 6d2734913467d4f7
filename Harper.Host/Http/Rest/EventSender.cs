using System.Buffers;
using Harper.Actors.Resources;
using Harper.Core;

namespace Harper.Host.Http.Rest;

/// <summary>Sends the events of one stream in pieces, so that the connection holds little of them, and tells their subscription what waits.</summary>
/// <param name="send">Takes a piece, and whether it ends its event.</param>
/// <param name="abort">Ends the connection, so that the reader cannot take half an event for a whole one.</param>
internal sealed class EventSender(Func<ReadOnlyMemory<byte>, bool, CancellationToken, ValueTask> send, Action abort)
{
    private const int PieceBytes = 16 << 10;

    private ArrayBufferWriter<byte> _buffer = new(1024);

    /// <summary>False: the node has ended the subscription in the midst of the event.</summary>
    public async ValueTask<bool> TrySendAsync(ResourceEvent happened, Action<ResourceEvent, ArrayBufferWriter<byte>> write, CancellationToken ended)
    {
        var (rest, subscriber) = (Encode(happened, write), happened.For);
        subscriber?.Sends(rest.Length);

        // The reader gets the reason instead of the event when the next one is asked for.
        if (subscriber?.Reason is not null) return true;
        try
        {
            do
            {
                var piece = rest[..Threshold.EventPiece.Piece(rest.Length, PieceBytes)];
                rest = rest[piece.Length..];
                subscriber?.SendsPiece();
                await send(piece, rest.IsEmpty, subscriber?.Ended ?? ended).ConfigureAwait(false);
            }
            while (!rest.IsEmpty);
            return true;
        }
        catch (OperationCanceledException) when (subscriber?.Reason is not null)
        {
            abort();
            return false;
        }
    }

    private ReadOnlyMemory<byte> Encode(ResourceEvent happened, Action<ResourceEvent, ArrayBufferWriter<byte>> write)
    {
        _buffer.ResetWrittenCount();
        write(happened, _buffer);
        if (_buffer.Capacity <= PieceBytes) return _buffer.WrittenMemory;

        // A buffer that has grown is up to twice as large as its event, and would stay so.
        var bytes = _buffer.WrittenSpan.ToArray();
        _buffer = new ArrayBufferWriter<byte>(1024);
        return bytes;
    }
}
