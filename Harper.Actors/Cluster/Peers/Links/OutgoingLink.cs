using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Links;
using Harper.Core.Wire;
using Harper.Core.Wire.Data;

namespace Harper.Actors.Peers.Links;

/// <summary>Packs the messages of one sending connection and keeps them to the rate, as both ends wish. One stream uses it at a time.</summary>
/// <param name="capabilities">What the peer announced.</param>
internal sealed class OutgoingLink(PeerLink link, DatabaseName database, LinkCompression configured, ImmutableArray<string> capabilities)
{
    private const int LeastPartBytes = 16 * 1024, MostPartBytes = 2 * BatchWriter.AimedAtBytes;

    /// <summary>Shorter control messages do not wait for the rate, because the peer gives up a copy whose beginning stands behind another database.</summary>
    private const int FreeControlBytes = 4096;

    private readonly bool _unpacks = capabilities.Contains(WireCapabilities.Links) && capabilities.Contains(WireCapabilities.Parts);
    private readonly bool _takesParts = capabilities.Contains(WireCapabilities.Parts);
    private readonly PackedMessages _packer = new();
    private volatile Tuple<LinkWish> _theirs = new(default);
    private long _saved;

    public LinkWish Wish => link.WishFor(database, configured).And(_theirs.Item1);

    public SentParts Parts { get; } = new();

    public bool Packs => _unpacks && Wish.Packs;

    public long SavedBytes => Interlocked.Read(ref _saved);

    public void Hear(LinkWish theirs) => _theirs = new(theirs);

    /// <summary>Under a limit long messages go in small parts, so that the peer sees progress and other databases get their turn.</summary>
    public ImmutableArray<byte[]> Cut(ImmutableArray<byte[]> messages) =>
        Parts.IsActive ? [.. ResumableParts.Cut(messages)]
        : _takesParts && Wish.Rate is > 0 and var rate
            ? [.. messages.SelectMany(message => MessageParts.Finer(message, (int)Math.Clamp(rate, LeastPartBytes, MostPartBytes)))] : messages;

    /// <summary>Returns the message as it is sent, once the rate lets it pass.</summary>
    public async ValueTask<byte[]> PassAsync(byte[] message, bool isData, CancellationToken cancellation)
    {
        var wish = Wish;
        var sent = isData && _unpacks && wish.Packs ? _packer.Pack(message) : message;
        if (wish.Rate > 0 && (isData || sent.Length > FreeControlBytes)) await link.Out.PassAsync(sent.Length, Rate, cancellation).ConfigureAwait(false);
        if (sent.Length < message.Length) Interlocked.Add(ref _saved, message.Length - sent.Length);
        return sent;
    }

    private long Rate() => Wish.Rate;
}
