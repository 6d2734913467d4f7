using System.Collections.Immutable;
using Akka.Actor;
using Harper.Actors.Peers.Links;
using Harper.Actors.Transport;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;
using Harper.Core.Wire.Dictionaries;

namespace Harper.Actors.Peers;

/// <summary>Messages from a reader to its connection actor, in the order of the socket.</summary>
internal static class ReaderProtocol
{
    public sealed record FrameArrived(ControlFrame Frame) : INoSerializationVerificationNeeded;

    public sealed record DataArrived(ImmutableArray<ReceivedTransaction> Transactions, long Bytes) : INoSerializationVerificationNeeded;

    /// <param name="Bytes">The length of a data message, which counts against the sender's credit; 0 for a control message.</param>
    public sealed record NotDecoded(FrameErrorCode Code, string Message, long Bytes);

    public sealed record SocketEnded(PeerClose Close);
}

/// <summary>A message of <see cref="ReaderProtocol"/> with what it costs.</summary>
/// <param name="Bytes">What it holds of the budgets until it is durable.</param>
/// <param name="HasRest">It is a piece of a long transaction, and not the last.</param>
internal sealed record Inbound(object Message, long Bytes = 0, bool HasRest = false);

/// <summary>Reads a socket beside its actor, one message when asked, and decodes it.</summary>
/// <param name="changes">Decodes data messages; null: no data is expected here, and any that comes is ignored.</param>
/// <param name="process">Says when a long message may be put together; null where no data is expected.</param>
internal sealed class ConnectionReader(IPeerSocket socket, IncomingChanges? changes, InboundBudget? process)
{
    private readonly List<ReceivedTransaction> _read = [];
    private bool _hasTurn;

    /// <summary>Null where no data is expected.</summary>
    public IncomingLink? Link { get; init; }

    /// <summary>The socket has ended, or no later message could be understood. The last message has said so.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Gives the actor each message as it comes. Only for a socket that carries no data, because nothing slows the sender down.</summary>
    public async Task TellAllAsync(IActorRef owner, CancellationToken cancellation)
    {
        while (!HasEnded && await NextAsync(cancellation).ConfigureAwait(false) is var next && !cancellation.IsCancellationRequested) owner.Tell(next.Message);
    }

    /// <summary>Never throws: a connection that is no longer read must not look like a quiet one, so each failure is reported as the end.</summary>
    public async Task<Inbound> NextAsync(CancellationToken cancellation)
    {
        try
        {
            // The bytes were already counted with their message. Counting one byte for this piece lets the next wait until it is durable.
            if (changes is { HasRest: true }) return Data([changes.ReadRest()], 1);
            while (await socket.ReceiveAsync(cancellation).ConfigureAwait(false) is { } message)
            {
                if (message.IsEmpty) continue;
                if (Link is not null)
                {
                    await Link.PassAsync(message.Length, cancellation).ConfigureAwait(false);
                    message = Link.Unpack(message);
                }

                // A reference costs the sender only its own length in credit.
                var bytes = message.Length;
                if (Link is not null && ResumableParts.IsCached(message.Span)) message = Link.Resume.Parts.Resolve(message);
                if (process is not null && !_hasTurn && process.IsLong(MessageParts.LengthOf(message.Span, FrameLimits.Default)))
                {
                    await process.LongMessage.WaitAsync(cancellation).ConfigureAwait(false);
                    _hasTurn = true;
                }

                if (Decode(message, bytes) is { } inbound) return inbound;
            }

            return End(await socket.Ended.WaitAsync(cancellation).ConfigureAwait(false));
        }
        catch (FrameError error)
        {
            HasEnded = true;
            return new Inbound(new ReaderProtocol.NotDecoded(error.Code, error.Message, 0));
        }
        catch (OutOfMemoryException)
        {
            Link?.Resume.Parts.Clear();
            return End(new PeerClose(PeerClose.Transient, "this node has no memory for what the peer sends: it is asked for again; give the node more memory"));
        }
        catch (PeerTransportException error)
        {
            return End(new PeerClose(PeerClose.Abnormal, error.Message, ByPeer: true));
        }
        catch (Exception error)
        {
            return End(new PeerClose(PeerClose.Abnormal, $"reading failed: {error.Message}"));
        }
        finally
        {
            if (HasEnded || changes is not ({ HasRest: true } or { IsPuttingTogether: true })) EndTurn();
        }
    }

    /// <summary>
    /// Called when nobody asks any more. Passes over what still comes, because a socket that closes needs its reader to hear the peer's close.
    /// </summary>
    /// <param name="reading">The read that was asked for last; null when it was taken.</param>
    public async Task DrainAsync(Task? reading, CancellationToken cancellation)
    {
        if (reading is not null) await reading.ConfigureAwait(false);
        EndTurn();
        if (!HasEnded) await PassOverAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task PassOverAsync(CancellationToken cancellation)
    {
        while (await socket.ReceiveAsync(cancellation).ConfigureAwait(false) is not null) cancellation.ThrowIfCancellationRequested();
    }

    private Inbound End(PeerClose close)
    {
        HasEnded = true;
        return new Inbound(new ReaderProtocol.SocketEnded(close));
    }

    private void EndTurn()
    {
        if (_hasTurn) process!.LongMessage.Release();
        _hasTurn = false;
    }

    /// <summary>Null: the message is ignored.</summary>
    private Inbound? Decode(ReadOnlyMemory<byte> message, int bytes)
    {
        try
        {
            if (ControlFrameCodec.IsControl(message.Span))
            {
                var frame = ControlFrameCodec.Decode(message.Span, FrameLimits.Default);
                changes?.Learn(frame);
                return new Inbound(new ReaderProtocol.FrameArrived(frame), frame is ControlFrame.BlobChunk chunk ? chunk.Bytes.Length : 0);
            }

            if (changes is null) return null;
            _read.Clear();
            changes.Read(message, _read);
            Link?.Resume.IsWithinMessage = changes.IsPuttingTogether;
            return Data([.. _read], bytes);
        }
        catch (FrameError error)
        {
            HasEnded = error.Code is not (FrameErrorCode.UnknownOrigin or FrameErrorCode.UnknownTable);
            var notDecoded = new ReaderProtocol.NotDecoded(error.Code, error.Message, ControlFrameCodec.IsControl(message.Span) ? 0 : bytes);
            return new Inbound(notDecoded, HasRest: changes is { HasRest: true });
        }
    }

    private Inbound Data(ImmutableArray<ReceivedTransaction> transactions, long bytes) =>
        new(new ReaderProtocol.DataArrived(transactions, bytes), bytes, changes!.HasRest);
}
