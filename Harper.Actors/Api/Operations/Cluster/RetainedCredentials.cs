using System.Collections.Concurrent;
using Harper.Actors.Certificates;
using Harper.Core.Identity;

namespace Harper.Actors.Cluster;

/// <summary>
/// Credentials that the operator asked to keep (<c>retain_authorization</c>, R-XGN-10). They stay on this node, in one file per peer below <c>keys/</c> that
/// only its owner can read. They are never part of a node record, because records gossip. This node sends them again whenever it dials the peer. Safe for any
/// thread.
/// </summary>
public sealed class RetainedCredentials(IKeyFiles files)
{
    private const string Prefix = "authorization-";

    // Remembers absent credentials too, so that dialling does not read the disk each time.
    private readonly ConcurrentDictionary<NodeName, string> _known = new();

    /// <summary>The Authorization header for a peer, or null.</summary>
    public string? Find(NodeName peer) => _known.GetOrAdd(peer, name => files.Read(FileOf(name))?.Trim() ?? "") is { Length: > 0 } header ? header : null;

    public void Keep(NodeName peer, string header)
    {
        files.Write(FileOf(peer), header + "\n");
        _known[peer] = header;
    }

    public void Forget(NodeName peer)
    {
        if (Find(peer) is null) return;
        files.Delete(FileOf(peer));
        _known[peer] = "";
    }

    /// <summary>Gives every peer a different file name, so that a peer with a similar name is never sent these credentials.</summary>
    private static string FileOf(NodeName peer) =>
        Prefix + string.Concat(peer.Value.Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' ? c.ToString() : $"+{(int)c:x4}"));
}
