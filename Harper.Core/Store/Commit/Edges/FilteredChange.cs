using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;

namespace Harper.Core.Edges;

/// <param name="Leaves">It is no change, but the word that the row is no longer the edge's, with the stamp that decided that.</param>
internal readonly record struct FilteredChange(CopiedChange Copied, bool Leaves);

/// <summary>What an edge needs to know to remove the rows that a copy has not brought.</summary>
/// <param name="Vector">The hub's, from before it read the rows.</param>
/// <param name="TakenUpTo">Up to this version the hub has taken all changes that the edge gave of the table.</param>
/// <param name="IsGiven">Before the copy was asked for, the hub had confirmed the rows that the edge gives under this filter.</param>
/// <param name="Receipts">For rows that are not the edge's: the version of the edge's last write that the hub's row holds.</param>
internal sealed record RowSweep(
    RowRange Range, ImmutableDictionary<NodeName, double> Vector, double TakenUpTo, bool IsGiven, ImmutableDictionary<RecordKey, double> Receipts)
{
    /// <summary>The hub's vector including the changes that wait in its quarantine for their time.</summary>
    public ImmutableDictionary<NodeName, double> Received { get; init; } = [];

    /// <summary>The hub may have lost its own writes above this stamp, although its vector covers them. Null: it is not recovering any.</summary>
    public Stamp? HubIntactUpTo { get; init; }

    /// <summary>The edge may have the last copy of such a change, so its absence on the hub says nothing.</summary>
    public bool MayBeLostByHub(Stamp stamp) => stamp.Origin == HubIntactUpTo?.Origin && stamp > HubIntactUpTo;

    /// <summary>The hub cannot say yet what has become of a row with this change.</summary>
    public bool IsDeferred(Stamp stamp) => stamp.Version > Vector.GetValueOrDefault(stamp.Origin) && stamp.Version <= Received.GetValueOrDefault(stamp.Origin);
}
