using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Core.Wire.Control;

/// <summary>The sixth element of NODE_NAME, by which our nodes know each other (rule 17). Originals ignore it.</summary>
/// <param name="Capabilities">See <see cref="WireCapabilities"/>.</param>
/// <param name="NodeId">The id of the node's root folder.</param>
/// <param name="Incarnation">The incarnation of the announcer's database, which changes when the database is made anew or set back. A vector of another
/// incarnation is void.</param>
/// <param name="Head">The newest position of the announcer's log.</param>
/// <param name="Through">The version up to which the announcer has the receiver's own changes; null when it has none (rule 16).</param>
public sealed record PeerAnnouncement(
    ImmutableArray<string> Capabilities, Guid NodeId, Guid Incarnation, double Head, double? Through = null)
{
    /// <summary>The announcer's replica lacks rows, so a copy from it completes no other replica.</summary>
    internal bool IsIncomplete { get; init; }

    /// <summary>An earlier write of the receiver, which its newer ones may not follow. See <see cref="Positions.ReplicationPositions.ForkedAt"/>.</summary>
    internal double? ForkedAt { get; init; }

    /// <summary>The writes of the receiver that it must look for in its log, oldest first (rule 16).</summary>
    internal ImmutableArray<double> Claims => Through is not { } newest ? [] : ForkedAt is { } forkedAt ? [forkedAt, newest] : [newest];

    /// <summary>For each table of a dialler that has replaced another, the version at which it did (rule 54); null: there is none.</summary>
    internal ImmutableDictionary<TableName, double>? Replaced { get; init; }

    /// <summary>From a hub: <see cref="DatabaseLink.DeclinedFrom"/>. Earlier releases do not say.</summary>
    internal TableFilter Declined { get; init; } = TableFilter.None;
}

/// <summary>The fifth element of NODE_NAME, as v5 sends it.</summary>
public sealed record V5Capabilities(bool SubscriptionSetupAck, double? SubscriptionSetupBudgetMs)
{
    /// <summary>
    /// The speaker promises neither to log nor to pass on a copied row that changes nothing there. 5.3 copies its database only to nodes that promise this.
    /// </summary>
    public bool SafeCopyAudit { get; init; }

    /// <summary>The speaker asks for closed floors with their generations, which 5.5 then sends every 30 seconds.</summary>
    internal bool TakesFloors { get; init; }
}

/// <summary>What the source of a copy fixes before it reads its tables (rule 21).</summary>
/// <param name="Vector">For each origin, the version up to which the copy has all of its changes.</param>
/// <param name="Floor">For each origin, the version up to which the source's log is incomplete.</param>
/// <param name="Records">About how many rows the source has in the tables concerned, to show progress. Null when it did not say.</param>
public sealed record CopySource(
    ImmutableDictionary<NodeName, double> Vector, ImmutableDictionary<NodeName, double> Floor, Guid Incarnation, long? Records = null)
{
    /// <summary>
    /// True when the copy brings only tables that are new to the receiver. The receiver's positions then stay those of its other tables (rule 20).
    /// </summary>
    public bool IsPartial => Only is not null;

    /// <summary>Why the source lacks rows itself. Earlier releases do not say.</summary>
    internal Positions.MissingCause Lacks { get; init; }

    /// <summary>The tables that a partial copy brings; null: all tables that the source may send.</summary>
    public TableFilter? Only { get; init; }

    /// <summary>
    /// The number of the request that this copy answers (<see cref="CopyResume.Number"/>). Null when the source copies unasked, because its log does not reach
    /// back far enough or because it may now send more tables than before.
    /// </summary>
    public int? Answers { get; init; }

    /// <summary>Null from releases before 0.5.0.</summary>
    internal Positions.PurgeState? Purges { get; init; }
}

/// <summary>The record in an answer to a request for one record (134).</summary>
public sealed record FetchedRecord(
    ReadOnlyMemory<byte> Value, double Version, double? ExpiresAt = null, long? ResidencyId = null, int? NodeId = null, string? User = null);
