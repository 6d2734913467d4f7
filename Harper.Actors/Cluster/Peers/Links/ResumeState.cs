using System.Collections.Immutable;
using Harper.Core.Links;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Peers.Links;

/// <summary>What the receiving connections for one peer and database pass on to each other.</summary>
internal sealed class ResumeState(InboundBudget budget)
{
    private volatile bool _isWithinMessage;
    private bool _hasSentOffsets;

    public ReceivedParts Parts { get; } = new(budget);

    public LinkInterruptions Interruptions { get; set; } = new();

    /// <summary>The last data was a part of a message, and not its last. The reader sets this.</summary>
    public bool IsWithinMessage { get => _isWithinMessage; set => _isWithinMessage = value; }

    /// <summary>What goes in front of a subscription request; null: there is nothing to resume.</summary>
    public ControlFrame.Resume? Request(ImmutableDictionary<string, long> blobs, bool isFirstOfConnection)
    {
        var cached = isFirstOfConnection ? Parts.List() : [];
        var wantsParts = cached.Length > 0 || IsWithinMessage || Interruptions.NeedsSmallParts(PeerLink.NowMs);
        if (!wantsParts && blobs.IsEmpty && !_hasSentOffsets) return null;
        _hasSentOffsets = !blobs.IsEmpty;
        return new ControlFrame.Resume(blobs, wantsParts, cached);
    }
}
