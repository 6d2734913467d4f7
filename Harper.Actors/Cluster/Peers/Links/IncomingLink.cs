using Harper.Core.Identity;
using Harper.Core.Links;
using Harper.Core.Wire.Data;

namespace Harper.Actors.Peers.Links;

/// <summary>Unpacks the messages of one receiving connection. It reads slowly from a peer that does not keep the limit itself.</summary>
internal sealed class IncomingLink(PeerLink link, DatabaseName database, LinkCompression configured, InboundBudget budget)
{
    private readonly PackedMessages _packer = new();
    private volatile bool _peerKeepsRate;
    private long _saved;

    public ResumeState Resume { get; } = link.ResumeStateOf(database, budget);

    public LinkWish Wish => link.WishFor(database, configured);

    /// <summary>The peer understands LINK_WISH. The connection's actor sets this.</summary>
    public bool PeerKeepsRate { get => _peerKeepsRate; set => _peerKeepsRate = value; }

    public long SavedBytes => Interlocked.Read(ref _saved);

    public ValueTask PassAsync(int bytes, CancellationToken cancellation) => Rate() > 0 ? link.In.PassAsync(bytes, Rate, cancellation) : default;

    /// <inheritdoc cref="PackedMessages.Unpack"/>
    public ReadOnlyMemory<byte> Unpack(ReadOnlyMemory<byte> message)
    {
        if (!PackedMessages.IsPacked(message.Span)) return message;
        var plain = _packer.Unpack(message.Span);
        Interlocked.Add(ref _saved, plain.Length - message.Length);
        return plain;
    }

    private long Rate() => _peerKeepsRate ? 0 : Wish.Rate;
}
