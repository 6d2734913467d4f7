using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Every node has every row, but only its replicas have the values (rule 29).</summary>
internal sealed class PartialRowRules : RowRules
{
    public static readonly PartialRowRules Instance = new();

    public override bool GetsEchoes => true;

    public override byte FormatOf(TableDefinition table) => table.Routing is null ? MetaKeys.SpreadFormat : MetaKeys.RoutedFormat;

    public override CommitResult.Rejected? AdmitComparison(in EncodedRecord record) => PartialRow.IsWhole(record) ? null : new(
        CommitRejection.Overloaded, "The record is changing on the nodes that hold it, so the conditions of the request cannot be judged here: try again")
    { Case = Operations.WriteCase.Replan };

    public override bool Merge(CommitGroup group, PendingRow row, in Change change, Stamp stamp) =>
        Keep(group, row, Referral.Merge(row.Current, change, stamp, row.Table.Expiry, group.State.Self), change, stamp);

    /// <summary>The replicas have the entry of a partial row, unless it has a change that may not have reached them, or an original holds it.</summary>
    public override EntryForm EntryOf(TableDefinition table, DeclaredIndex index, Row row)
    {
        if (PartialRow.IsWhole(row.Value)) return EntryForm.Values;
        var isLoose = Referral.Is(row.Value) || row.Adds.Any(add => MayCount(add.Name)) || row.Patched.Any(patch =>
            MayCount(patch.Name) && RecordReader.TryFind(row.Value, patch.Name, out var value) && !PartialRow.IsElsewhere(value));
        return isLoose ? EntryForm.Loose : EntryForm.None;

        bool MayCount(string name) => index.Attributes.Any(part => part == name || table.Derived.Find(part) is not null);
    }

    public override void OnSealed(CommitGroup group, PendingRow row)
    {
        var notes = row.Table.Keeping;
        notes.Replaced.Note(group, row);
        if (row.Current is { } current) notes.Disguised.Note(current.Value);
        notes.Disguised.Store(group.Batch, row.Table.Id);
    }

    public override long Settle(CommitGroup group, TableState table, double upTo, double quietTo, int most)
    {
        // A member may still be routed. It confirms the log without having its deletes (rule 45).
        if (table.Definition.Routing is { Layout.IsEverywhere: true, Loss: null }) return 0;
        var settled = 0L;
        foreach (var (row, current) in DueToSettle(group, table, upTo, quietTo, most))
        {
            if (!PartialRow.IsWhole(current.Value)) group.State.PartialSums++;
            Settled(group, row, current.Exists ? Counter.Settle(current, upTo) : Remains(group, current));
            settled++;
        }

        return settled;
    }
}
