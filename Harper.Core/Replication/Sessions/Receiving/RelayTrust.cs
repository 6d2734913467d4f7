using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Positions;

namespace Harper.Core.Sessions;

/// <summary>
/// Limits what this node believes of one node about another (ADR 0012). Changes carry no signatures, so a member can say anything in another node's name.
/// Changes of a node that we reach directly are taken from that node only. Versions too far in the future are refused from everyone.
/// </summary>
public static class RelayTrust
{
    /// <summary>
    /// Milliseconds ahead of this node's clock. An honest relay passes on changes that are at most a minute ahead of its own clock (rule 8), and that clock may
    /// be a minute ahead of this one.
    /// </summary>
    public const double AheadMs = 120_000;

    /// <summary>Whether a relay can have a change of this version already. False for NaN.</summary>
    public static bool CanBeKnown(double version, double now) => version <= now + AheadMs;

    /// <summary>
    /// The origins for which a source's vector states versions that the source cannot have. The source itself and this node are left out, because their entries
    /// are judged where they are used.
    /// </summary>
    public static ImmutableArray<NodeName> Impossible(ImmutableDictionary<NodeName, double> vector, NodeName source, NodeName self, double now) =>
        [.. vector.Where(entry => entry.Key != source && entry.Key != self && !CanBeKnown(entry.Value, now)).Select(entry => entry.Key).Order()];

    /// <summary>
    /// Whether another node made this node believe in changes of a peer that the peer cannot have written yet, by what the peer itself says. Then everything of
    /// that peer is fetched again. (When the changes are only a little ahead, the peer may have lost them: rule 16.)
    /// </summary>
    /// <param name="head">The clock of the peer's database, from itself.</param>
    public static bool IsContradicted(ReplicationPositions positions, NodeName peer, double head, double now) =>
        Claimed(positions, peer) is var claimed && claimed > head && !CanBeKnown(claimed, now);

    private static double Claimed(ReplicationPositions positions, NodeName peer) =>
        Math.Max(positions.Through.GetValueOrDefault(peer), Math.Max(positions.Seen.GetValueOrDefault(peer), positions.Floor.GetValueOrDefault(peer)));
}
