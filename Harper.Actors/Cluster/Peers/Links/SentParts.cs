using Harper.Core.Wire.Data;

namespace Harper.Actors.Peers.Links;

/// <summary>Replaces the <see cref="ResumableParts"/> that the peer has cached by references. One stream uses it at a time.</summary>
internal sealed class SentParts
{
    /// <summary>A stream that lasts this long goes back to ordinary messages, which cost less.</summary>
    private const double ActiveMs = 60_000;

    private PartIndex _index = new();

    /// <summary>What was cached before this stream. Later parts may have found the peer's cache full.</summary>
    private HashSet<UInt128> _reusable = [];
    private ReadOnlyMemory<byte>? _requested;
    private double _activeUntil, _usedAt;

    public bool IsActive => _activeUntil > 0 && PeerLink.NowMs < _activeUntil;

    /// <summary>Takes effect with the next stream. Only the first request of a connection has a list.</summary>
    public void OnRequested(ReadOnlyMemory<byte> list) => _requested ??= list;

    public void BeginStream()
    {
        if (_requested is not { } list) return;
        var now = PeerLink.NowMs;
        var mayHaveExpired = now - _usedAt > ReceivedParts.Lifetime.TotalMilliseconds / 2;
        if (!list.IsEmpty || mayHaveExpired) (_index, _usedAt) = (PartIndex.Read(list.Span), now);
        _reusable = [.. _index.Hashes];
        (_requested, _activeUntil) = (null, now + ActiveMs);
    }

    public byte[] Shorten(byte[] message)
    {
        if (!ResumableParts.IsCached(message) || _reusable.Count == 0) return message;
        var hash = ResumableParts.HashOf(message);
        return _reusable.Contains(hash) ? ResumableParts.ToReference(message, hash) : message;
    }

    public void OnSent(byte[] message)
    {
        if (!ResumableParts.IsCached(message)) return;
        _reusable.ExceptWith(_index.Note(message, ResumableParts.HashOf(message)));
        _usedAt = PeerLink.NowMs;
    }
}
