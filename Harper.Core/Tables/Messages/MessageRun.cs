using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Messages;

/// <summary>
/// One answer of a peer to a request for its log. A run may begin with messages that are here already, but has no message twice (rule 36). Two runs are the
/// same only if they are one object.
/// </summary>
/// <param name="isUnversioned">The peer is an original of 4.7, which gives a message the version of its record.</param>
internal sealed class MessageRun(bool isUnversioned, ImmutableArray<(NodeName Origin, double Start)> asked)
{
    public bool IsUnversioned => isUnversioned;

    /// <summary>The position in the peer's log after which the origin's changes were asked for.</summary>
    public double StartOf(NodeName origin) => asked.FirstOrDefault(entry => entry.Origin == origin).Start;

    /// <summary>Another run that answers the same request.</summary>
    public MessageRun Again() => new(isUnversioned, asked);
}
