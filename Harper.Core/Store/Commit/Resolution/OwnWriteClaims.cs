using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Commit;

/// <summary>
/// Limits how often a peer may claim that this node has lost writes (rule 16). Each claim that is believed gives the database a new incarnation, and all peers
/// copy from it. Honest peers make one claim after a loss of power, a forger any number (ADR 0012). The counts are in memory, so they begin again after a
/// restart.
/// </summary>
/// <param name="Left">For each claimant, how many more claims are believed, as of a time (epoch milliseconds); absent: <see cref="AtOnce"/>.</param>
public sealed record OwnWriteClaims(ImmutableDictionary<NodeName, (double Left, double At)> Left)
{
    public const double AtOnce = 4;

    /// <summary>After so many milliseconds one more claim is believed.</summary>
    public const double EveryMs = 300_000;

    public static readonly OwnWriteClaims None = new(ImmutableDictionary<NodeName, (double, double)>.Empty);

    /// <summary>Counts a claim that is believed. Returns null when it is not believed now.</summary>
    public OwnWriteClaims? Believe(NodeName claimant, double now)
    {
        var (left, at) = Left.GetValueOrDefault(claimant, (AtOnce, now));
        left = Math.Min(AtOnce, left + Math.Max(0, now - at) / EveryMs);
        return left < 1 ? null : new OwnWriteClaims(Left.SetItem(claimant, (left - 1, now)));
    }
}
