using System.Collections.Immutable;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Residency;

namespace Harper.Actors.Residency;

/// <summary>A row of this node, and what other nodes have lent to make it whole.</summary>
internal sealed class RowLoan(RecordKey key, Row own)
{
    public RecordKey Key => key;

    public Row Own { get; } = own;

    /// <summary>The row as a reader gets it; null: the record has gone meanwhile.</summary>
    public Row? Seen { get; set; } = own;

    public ImmutableArray<LentRow> Lent { get; private set; } = [];

    /// <summary>The row is for a copy, which passes a referral on as it is.</summary>
    public bool IsForCopy { get; init; }

    /// <summary>A holder has said that the search does not find the record, so its values are not needed.</summary>
    public bool IsRuledOut { get; set; }

    public bool IsReferral => Seen is { } row && Referral.Is(row.Value);

    public bool IsOpen => Seen is { Exists: true } row && !IsRuledOut && !(IsForCopy && IsReferral) && !PartialRow.IsWhole(row.Value);

    public void Take(LentRow lent) => (Seen, Lent) = (RowFilling.ForReader(Seen!, lent), Lent.Add(lent));
}
