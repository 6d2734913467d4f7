using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Commit;

/// <summary>Where each sender can resume the contents that it was sending. The writer changes this, and any thread may read it.</summary>
internal sealed class BlobOffsets
{
    /// <summary>The offset of a content that has arrived whole.</summary>
    public const long Complete = long.MaxValue;

    private const int MaxCopied = 64;

    private volatile ImmutableDictionary<(NodeName Via, string Digest), long> _incoming = [];

    /// <summary>The contents of the last copied rows, because a resumed copy repeats its last row.</summary>
    private volatile ImmutableList<(NodeName Via, string Digest)> _copied = [];

    public void Set((NodeName Via, string Digest) name, long offset) => _incoming = _incoming.SetItem(name, offset);

    public void Remove((NodeName Via, string Digest) name) => _incoming = _incoming.Remove(name);

    public void OnCopied((NodeName Via, string Digest) name) => _copied = (_copied.Count < MaxCopied ? _copied : _copied.RemoveAt(0)).Add(name);

    public void ForgetCopied() => _copied = [];

    /// <summary>Digest → how many bytes of that content have come from a sender, or <see cref="Complete"/>.</summary>
    public ImmutableDictionary<string, long> Of(NodeName via, bool isCopying)
    {
        var offsets = _incoming.Where(each => each.Key.Via == via).ToImmutableDictionary(each => each.Key.Digest, each => each.Value);
        var copied = _copied.Where(each => isCopying && each.Via == via);
        return offsets.SetItems(copied.Select(each => KeyValuePair.Create(each.Digest, Complete)));
    }
}
