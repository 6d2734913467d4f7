using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Core.Positions;

/// <summary>
/// The whole version vector that an edge reports with a full copy. A hub does not advance its positions of other origins by it,
/// but needs it to tell which increments the edge's counters contain (rule 22).
/// </summary>
/// <param name="Covers">See <see cref="CopyCursor.Covers"/>.</param>
internal sealed record EdgeVector(ImmutableDictionary<NodeName, double> Versions, ImmutableDictionary<NodeName, TableFilter> Covers)
{
    /// <summary>The edge's own floor. Log entries below it are older than a repair, which has forgotten whether they were settled.</summary>
    public double OwnFloor { get; init; }

    public double VersionOf(NodeName origin, TableName table) =>
        Covers.GetValueOrDefault(origin, TableFilter.All).Allows(table) ? Versions.GetValueOrDefault(origin) : 0;
}
