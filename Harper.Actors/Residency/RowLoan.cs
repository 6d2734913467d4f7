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

    public bool IsOpen => Seen is { Exists: true } row && !PartialRow.IsWhole(row.Value);

    public void Take(LentRow lent) => (Seen, Lent) = (RowFilling.ForReader(Seen!, lent), Lent.Add(lent));
}
