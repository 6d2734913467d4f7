using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Schema;

namespace Harper.Core.Sessions;

/// <summary>What a peer said when this node asked whether it has changes of this node that are lost here.</summary>
public enum OwnWritesAnswer : byte
{
    /// <summary>The peer has neither answered nor failed yet. Or it has such changes, and they are not all back.</summary>
    Awaited,

    /// <summary>The peer cannot be asked now.</summary>
    Unreachable,

    /// <summary>Nothing listens at the peer's address: the peer is down, and asking for longer is of no use.</summary>
    Down,

    /// <summary>The peer has no such changes, or gave them back.</summary>
    Given,
}

/// <summary>Whether local writes that are held back may go on.</summary>
/// <param name="Alarm">Why they go on although not everything is known; null when all is well.</param>
public readonly record struct OwnWritesVerdict(bool Open, string? Alarm)
{
    public static readonly OwnWritesVerdict Hold = new(false, null);
    public static readonly OwnWritesVerdict Accept = new(true, null);
}

/// <summary>
/// Decides how long new local writes wait until writes of this node that were lost are back (rule 16). A node whose disk was set back, or that lost power
/// without syncing, takes new writes only after its peers gave back what they have of it, or after five seconds with an alarm. A node without peers does not
/// wait. Where every write is synced, only a disk that was put back can lack writes. Such a node waits no longer than a second when all its peers are down.
/// </summary>
public static class OwnWritesAsking
{
    public const double BoundMs = 5_000;

    /// <summary>Time for the other nodes to begin to listen when a whole cluster is started at once.</summary>
    public const double DownBoundMs = 1_000;

    /// <param name="heldForMs">How long local writes have been held back.</param>
    /// <param name="peers">The peers that this node receives the database from; null while they are not known.</param>
    /// <param name="recovers">Changes of this node are known to be lost, and are not back yet.</param>
    /// <param name="synced">Every write is synced, so that a power cut loses none.</param>
    public static OwnWritesVerdict Decide(double heldForMs, IReadOnlyCollection<(NodeName Peer, OwnWritesAnswer Answer)>? peers, bool recovers, bool synced)
    {
        if (peers is { Count: 0 })
            return recovers ? new(true, "own writes are missing here and no peer is known to fetch them from") : OwnWritesVerdict.Accept;
        if (!recovers && peers is not null && peers.All(peer => peer.Answer != OwnWritesAnswer.Awaited) && peers.Any(peer => peer.Answer == OwnWritesAnswer.Given))
            return OwnWritesVerdict.Accept;
        var bound = synced && !recovers && peers is not null && peers.All(peer => peer.Answer == OwnWritesAnswer.Down) ? DownBoundMs : BoundMs;
        return heldForMs < bound ? OwnWritesVerdict.Hold : new(true, Alarm(peers, recovers));
    }

    /// <summary>A database with local constraints must restart within a partition without a wait, unless it is known to have lost writes.</summary>
    internal static bool HoldsAtStart(DatabaseCatalog catalog, ReplicationPositions positions, NodeName self) =>
        !catalog.HasLocalLocks || PeerMarks.MissesOwn(positions, self);

    private static string Alarm(IReadOnlyCollection<(NodeName Peer, OwnWritesAnswer Answer)>? peers, bool recovers)
    {
        if (peers is null) return "the node records could not be read in time to ask anybody for lost own writes";
        if (recovers) return "own writes that peers have are not all back yet; they go on coming back";
        var silent = peers.Where(peer => peer.Answer != OwnWritesAnswer.Given).Select(peer => peer.Peer.Value).Order(StringComparer.Ordinal).ToImmutableArray();
        return $"{string.Join(", ", silent)} did not say whether own writes are lost here; whoever comes back is asked then";
    }
}
