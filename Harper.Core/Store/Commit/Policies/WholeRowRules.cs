using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Every node has every row whole. Only such rows follow <see cref="MergedRows"/>, because no replica looks their values up by stamps.</summary>
internal sealed class WholeRowRules : RowRules
{
    public static readonly WholeRowRules Instance = new();

    public override bool StoresWholeRows => true;

    public override byte FormatOf(TableDefinition table) => MetaKeys.Format;

    public override EncodedRecord WithWish(CommitGroup group, in EncodedRecord record, Placement wish, in EncodedRecord stored) =>
        wish.IsEverywhere ? record : base.WithWish(group, record, wish, stored);

    public override bool Merge(CommitGroup group, PendingRow row, in Change change, Stamp stamp)
    {
        if (row.Current is { } current && IsBesideOriginals(group))
        {
            if (change.Kind == ChangeKind.Patch && MergedRows.Holds(current, stamp))
            {
                group.Replace(row, MergedRows.Under(current, stamp));
                return true;
            }

            if (change.Kind == ChangeKind.Put) stamp = MergedRows.StampOfPut(current, stamp);
        }

        if (change.Kind == ChangeKind.Put && row.Current?.Base == stamp && Edges.LateWrites.CompletePut(group, row, change)) return true;
        return Keep(group, row, RowMerge.Apply(row.Current, change, stamp, row.Table.Expiry, keepsAdds: false), change, stamp);
    }

    public override Stamp MergedAt(CommitGroup group, Row row, double version) => IsBesideOriginals(group) ? MergedRows.StampAt(row, version) : default;

    public override long Settle(CommitGroup group, TableState table, double upTo, double quietTo, int most)
    {
        var (settled, isTraced, keepsWatermarks) = (0L, !group.Positions.CopiedTo.IsEmpty, KeepsWatermarks(group, table));
        foreach (var (row, current) in DueToSettle(group, table, upTo, quietTo, most))
        {
            Settled(group, row, current.Exists ? Folded(current) : Remains(group, current));
            settled++;
        }

        return settled;

        Row Folded(Row row) => keepsWatermarks ? CounterWatermarks.Settle(row, upTo)
            : isTraced ? Counter.SettleWithTraces(row, upTo)
            : Counter.Settle(row, upTo);
    }

    /// <summary>The increments of a Harper node arrive in any order, so no watermark could describe them.</summary>
    public override bool KeepsWatermarks(CommitGroup group, TableState table) => table.Definition.HasLocalConstraints || !IsInMixedCluster(group);

    public override ulong? FingerprintOf(Row row) => null;

    public static bool IsInMixedCluster(CommitGroup group) => !group.Positions.CopiedTo.IsEmpty || IsBesideOriginals(group);

    private static bool IsBesideOriginals(CommitGroup group) => !group.Positions.Cursors.IsEmpty || OriginalCopies.Runs(group.Positions);
}
