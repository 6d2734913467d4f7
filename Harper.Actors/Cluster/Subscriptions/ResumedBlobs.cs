using System.Collections.Immutable;
using Harper.Core.Commit;

namespace Harper.Actors.Subscriptions;

/// <summary>How much of each blob's content the peer had when it sent its request.</summary>
internal sealed class ResumedBlobs(ImmutableDictionary<string, long> offsets)
{
    private ImmutableDictionary<string, long> _offsets = offsets;

    /// <summary><see cref="BlobOffsets.Complete"/>: the content need not be sent.</summary>
    public long OffsetOf(string file) => _offsets.GetValueOrDefault(file);

    /// <summary>Called once the stream has caught up, because the peer does not keep those contents for ever.</summary>
    public void Forget() => _offsets = _offsets.Clear();
}
