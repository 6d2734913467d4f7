using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// How the writer keeps the rows of a table: whole on every node, as partial rows beside the replicas, or on the replicas alone. The rules are chosen when the
/// definition changes, and have no state.
/// </summary>
internal abstract class RowRules
{
    public static RowRules Of(TableDefinition table) =>
        table.IsRouted ? RoutedRowRules.Instance : table.Residency is null ? WholeRowRules.Instance : PartialRowRules.Instance;

    /// <summary>
    /// Other nodes may route the table. A replica without the row cannot tell whether a change of an attached node is new, and passes it on again as an
    /// echo (rule 33).
    /// </summary>
    public virtual bool GetsEchoes => false;

    /// <summary>Whether every node that receives a change stores its whole row, and folds its counters by itself.</summary>
    public virtual bool StoresWholeRows => false;

    /// <summary>Whether this node leaves watermarks when it folds the table's counters (rule 4).</summary>
    public virtual bool KeepsWatermarks(CommitGroup group, TableState table) => false;

    /// <summary>Whether a write can send its record to other nodes, so that this one misses later changes of the key.</summary>
    public virtual bool MovesRecords(TableDefinition table) => false;

    /// <summary>The lowest stored format whose programs read the table rightly.</summary>
    public abstract byte FormatOf(TableDefinition table);

    /// <summary>Refuses a client's write that cannot be judged by the rows here.</summary>
    public virtual CommitResult.Rejected? Admit(CommitGroup group, CommitRequest.Local request, TableState table, in LocalWrite write) => null;

    /// <summary>Refuses a condition that needs all values of a record.</summary>
    public virtual CommitResult.Rejected? AdmitComparison(in EncodedRecord record) => null;

    /// <summary>The row under another form of a client's key; null: there can be none.</summary>
    public virtual PendingRow? FindOther(CommitGroup group, TableState table, RecordKey key) =>
        table.MayHoldKindOf(key, group.State.Store) || group.HasUsed(table, key) ? group.Find(table, key) : null;

    /// <summary>Whether a number may name a record under its text. The group may have written such a key just before it changed the key's type.</summary>
    public virtual bool MayHaveTextKeys(CommitGroup group, TableState table) => group.SchemaChanged || table.MayHoldTexts(group.State.Store);

    /// <summary>An upsert whose key no new record may have, and whose record is not here. Null: there is no such record, so it is refused at once.</summary>
    public virtual LocalWrite? WithOddKey(in LocalWrite write) => null;

    /// <summary>The record with the holders that its write asks for.</summary>
    /// <param name="stored">The wish as attributes.</param>
    public virtual EncodedRecord WithWish(CommitGroup group, in EncodedRecord record, Placement wish, in EncodedRecord stored) =>
        RecordBuilder.Overlay(record, stored, group.Shapes);

    /// <summary>Whether a peer's change is only logged, because this node just passes it on.</summary>
    public virtual bool OnlyRelays(CommitGroup group, TableState table, RecordKey key, CommitRequest.Remote request) => false;

    /// <summary>Logs a change that a copy has merged. False: the usual rules decide that.</summary>
    public virtual bool LogCopied(CommitGroup group, TableState table, in CopiedChange copied) => false;

    /// <summary>Merges a change into its row. False: it has changed nothing.</summary>
    public abstract bool Merge(CommitGroup group, PendingRow row, in Change change, Stamp stamp);

    /// <inheritdoc cref="EarlySums.Merge"/>
    public virtual bool MergeInOrder(CommitGroup group, PendingRow row, in Change change, Stamp stamp) => EarlySums.Merge(group, row, change, stamp);

    /// <summary>The stamp under which a row has a version that an original's copy may have brought without its origin; default: none.</summary>
    public virtual Stamp MergedAt(CommitGroup group, Row row, double version) => default;

    /// <summary>Completes the last of the logged changes, which has just been merged into the row.</summary>
    public virtual void Log(CommitGroup group, PendingRow row, Row? before, Stamp stamp, bool changed, ImmutableArray<LoggedChange>.Builder logged)
    {
    }

    public virtual EntryForm EntryOf(TableDefinition table, DeclaredIndex index, Row row) => EntryForm.Values;

    /// <summary>Called for each changed row as it is put into the batch.</summary>
    public virtual void OnSealed(CommitGroup group, PendingRow row)
    {
    }

    /// <summary>Called when a row goes without a tombstone.</summary>
    public virtual void OnRemoved(CommitGroup group, PendingRow row)
    {
    }

    /// <summary>Whether each node stores a row for every key, so that an absent row can mean a deleted one.</summary>
    public virtual bool HasEveryKey => true;

    /// <summary>Whether a change that this node has settled has reached every node that stores its row.</summary>
    public virtual bool SettlesAllRows(TableDefinition table) => !table.IsThinned;

    /// <summary>Whether a change was delivered, and is so old that other nodes may have purged its row's tombstone, whatever this node has purged.</summary>
    public virtual bool IsSettledElsewhere(CommitGroup group, TableState table, Stamp stamp) => false;

    /// <summary>Changes or removes the rows that a file repair has rebuilt from the log, each of which has the position of its last change.</summary>
    public virtual void OnRebuilt(DatabaseState state, TableState table, Dictionary<RowAddress, Row> rows, Dictionary<RowAddress, double> positions)
    {
    }

    /// <summary>Removes tombstones and evicted rows, and folds counters. Returns the number of rows.</summary>
    public abstract long Settle(CommitGroup group, TableState table, double upTo, double quietTo, int most);

    /// <summary>What stands for the values of a row when nodes compare it; null: the values themselves. Only replicas have those (rule 29).</summary>
    public virtual ulong? FingerprintOf(Row row) => row.Alive ? PartialRow.Fingerprint(row) : null;

    protected static IEnumerable<(PendingRow Row, Row Current)> DueToSettle(CommitGroup group, TableState table, double upTo, double quietTo, int most)
    {
        var isOfEdge = group.Positions.HasOnlySomeRows(table.Name);
        Predicate<Keys.RecordKey>? waits = isOfEdge ? key => WaitsOnEdge(group, group.Find(table, key)) : null;
        foreach (var key in MaintenanceResolution.Due(group, table, StoreKeys.SettleAttribute, quietTo, most, waits))
        {
            var row = group.Find(table, key);
            if (row.Current is { } current && IndexWriting.SettleTime(current) <= (current.IsEvicted ? quietTo : upTo)) yield return (row, current);
        }
    }

    private static bool WaitsOnEdge(CommitGroup group, PendingRow row)
    {
        // The hub may yet send the base of a row, and a sum without that base would pass for a later patch.
        var lacksBase = row.Current is { Alive: false } current && (current.Exists || (current.Base == default && DeviceEdit.IsVoid(current)));
        return lacksBase || Edges.GivenMarks.HasUnsentIncrement(group, row);
    }

    /// <summary>What settling leaves of a row without a record.</summary>
    protected static Row? Remains(CommitGroup group, Row gone) => gone.IsEvicted ? Eviction.NextStep(gone, group.Now) : null;

    /// <summary>Stores what settling has made of a row.</summary>
    protected static void Settled(CommitGroup group, PendingRow row, Row? settled)
    {
        SumDates.OnSettled(group, row, row.Current!, settled);
        group.Replace(row, settled);
    }

    /// <summary>Stores a merged row whose counters this node folds by itself.</summary>
    protected static bool Keep(CommitGroup group, PendingRow row, MergeResult merged, in Change change, Stamp stamp)
    {
        if (merged.Changed && Counter.IsFull(merged.Row)) EarlySums.OnMerged(group, row, merged.Row, change, stamp);
        if (merged.Changed) group.Replace(row, merged.Row);
        group.State.RunWriter.OnMerged(group, row, change, stamp, merged.Changed);
        return merged.Changed;
    }
}
