using System.Collections.Immutable;
using Harper.Core.Conflicts;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Collects one batch. Each request sees the store and the changes of earlier requests in the group (rule 6). Rows and index entries are written once, at the
/// end, even if a row changed several times. A request that fails leaves nothing behind.
/// </summary>
internal sealed class CommitGroup(DatabaseState state, CommitScratch scratch, double now) : IDisposable
{
    private readonly Dictionary<RowAddress, PendingRow> _rows = scratch.Rows;
    private readonly List<PendingRow> _touched = scratch.Touched;
    private readonly List<(PendingRow Row, Row? Current, bool Changed)> _undoRows = scratch.UndoRows;
    private readonly List<Action> _undo = scratch.Undo;
    private readonly List<LoggedTransaction> _logged = scratch.Logged;
    private readonly List<(Family Family, byte[] Prefix)> _ranges = scratch.Ranges;
    private readonly ByteBuilder _key = scratch.Key;
    private readonly ByteBuilder _value = scratch.Value;
    private long _transaction;
    private long? _boundedTo;
    private IStoreBatch? _batch;
    private Receipts? _receipts;
    private MergedGeneratedColumns? _generated;
    private GroupConflicts? _conflicts;
    private QuarantineEntries? _quarantine;
    private Dictionary<double, LoggedTransaction>? _withdrawn;

    public DatabaseState State { get; } = state;

    public double Now { get; set; } = now;

    public IStoreBatch Batch => _batch ??= State.Store.CreateBatch();

    public bool HasBatch => _batch is not null;

    public IReadOnlyList<PendingRow> Touched => _touched;

    public IReadOnlyList<LoggedTransaction> Logged => _logged;

    public ReplicationPositions Positions { get; set; } = state.Positions;

    public double Head { get; set; } = state.Positions.Head;

    /// <summary>The figures of the quarantine before this group.</summary>
    public QuarantineFigures QuarantineBefore { get; } = state.Quarantine;

    public bool SchemaChanged { get; set; }

    /// <summary>Other nodes will give up values because this one has them, so the group is synced even where the operator asked for less.</summary>
    public bool MustSync { get; set; }

    /// <summary>True when the group removes data of a table or an attribute. No reader may then combine the old catalogue with the new store.</summary>
    public bool Removes { get; set; }

    /// <summary>How many transactions left the quarantine at the beginning of this group.</summary>
    public long Released { get; set; }

    /// <summary>Tables whose definition differs from the stored one.</summary>
    public HashSet<TableState> ChangedTables { get; } = scratch.ChangedTables;

    /// <summary>The dropped tables whose changes it has logged, which may have given them new shapes; null: none.</summary>
    public HashSet<TableState>? LoggedDropped { get; private set; }

    /// <summary>Attributes that have lost their index. Its entries go at the end, because a later request may build it again. Null: none.</summary>
    public List<(TableState Table, int Attribute)>? Unindexed { get; set; }

    /// <summary>The changes of edges that this group has refused; null: none.</summary>
    public List<Edges.EdgeRefusals.Refusal>? Refused { get; set; }

    /// <summary>Rows of a new table that are too many to hold, and are read only while the batch is written. No request of the group sees them.</summary>
    public IEnumerable<PendingRow>? StreamedRows { get; set; }

    public Reading.VisibleRecords Visible => field is { } known && known.Now == Now ? known : field = new(Now);

    public ShapeCache Shapes { get; } = scratch.Shapes;

    /// <summary>The version of the next local write: not before the wall clock, and above everything that this database has taken in (rules 8, 11).</summary>
    public double NextVersion => Math.Max(Math.Max(Now, State.LowestVersion), Math.BitIncrement(Head));

    /// <summary>How many bytes the rows of this group take in memory, not counting the bytes that the requests brought.</summary>
    public long Held { get; private set; }

    /// <summary>
    /// Limits how many more bytes of rows the group may take into memory. Beyond the limit it throws <see cref="TooMuchAtOnceException"/>. Null: no limit.
    /// </summary>
    public void Bound(long? bytes) => _boundedTo = Held + bytes;

    public Receipts Receipts => _receipts ??= new Receipts(this);

    public void SealReceipts() => _receipts?.Seal();

    public GroupConflicts Conflicts => _conflicts ??= new GroupConflicts(this);

    public void SealConflicts() => _conflicts?.Seal();

    public QuarantineEntries Quarantine => _quarantine ??= new QuarantineEntries(this);

    public void SealQuarantine() => _quarantine?.Seal();

    /// <summary>The last position that this group has taken out of the log, although the store still shows it; 0: none.</summary>
    public double Trimmed { get; set; }

    public KeptProperties Properties => field ??= new KeptProperties(this);

    /// <summary>The group stores a message, or the properties of one.</summary>
    public bool HasMessages { get; set; }

    public bool HasRoutedChanges { get; set; }

    /// <summary>Some request may have changed rows without a check of their local constraints.</summary>
    public bool HasUncheckedChanges { get; set; }

    /// <summary>Null: no transaction of the group has needed one, or rows have changed past it.</summary>
    public Core.Constraints.ConstraintJudge? Constraints { get; set; }

    /// <summary>Set while the leader validates a transaction that changes the schema.</summary>
    public SchemaScans? Scans { get; set; }

    /// <summary>The group changes rows or the layout of a routed table (<see cref="ReplicationPositions.Run"/>).</summary>
    public bool AdvancesRun { get; set; }

    public long BeginTransaction() => ++_transaction;

    public bool IsInLastTransaction(PendingRow row) => row.Transaction == _transaction;

    /// <summary>The rows that the running request has replaced, each with the form that it had before.</summary>
    public IEnumerable<(PendingRow Row, Row? Before)> Replacements => _undoRows.Select(undo => (undo.Row, undo.Current));

    /// <summary>The memory for the changes of the transaction that is being resolved. Only one transaction may use it at a time.</summary>
    public CommitScratch Scratch => scratch;

    /// <summary>Returns the row as the next request must see it, with the changes of this group.</summary>
    public PendingRow Find(TableState table, RecordKey key, SequentialRows? sequence = null)
    {
        var address = new RowAddress(table.Id, key);
        if (_rows.TryGetValue(address, out var row)) return row;
        if (SchemaChanged || !State.InFlightRows.TryGet(address, out var stored)) stored = ReadStored(table, key, sequence);
        if (stored is not null) Hold(stored.Value.Values.Length);
        row = scratch.Row(table, key, stored);
        _rows.Add(address, row);
        _touched.Add(row);
        return row;
    }

    /// <summary>Whether a request of this group has used the row, so that the store may not tell whether it exists.</summary>
    public bool HasUsed(TableState table, RecordKey key) => _rows.ContainsKey(new RowAddress(table.Id, key));

    public bool Apply(PendingRow row, in Change change, Stamp stamp) =>
        row.Table.Renaming is null ? row.Table.Rules.Merge(this, row, change, stamp) : row.Table.Rules.Merge(this, row, row.Table.Present(change), stamp);

    /// <summary>Takes the result of a merge from the leader's evaluation, if that is still valid.</summary>
    public bool TryReuse(PendingRow row, EvaluatedRow[]? evaluated, int index)
    {
        if (evaluated?[index].Over(row.Table.Definition, row.Current) is not { } merged) return false;
        Replace(row, merged);
        return true;
    }

    /// <summary>The attributes by which this node sends rows of the table to some peer; default: none (rule 49).</summary>
    public ImmutableArray<string> Watched(TableName table)
    {
        var filters = Positions.RowFilters;
        if (filters.IsEmpty) return default;
        if (!ReferenceEquals(filters, State.Watched.Filters)) State.Watched = (filters, Edges.RowNote.Watched(filters, State.Self));
        return State.Watched.Attributes.GetValueOrDefault(Schema.HiddenTables.TargetOf(table));
    }

    public void Replace(PendingRow row, Row? next)
    {
        _undoRows.Add((row, row.Current, row.Changed));
        if (next is not null && row.Table.Renaming is { } renaming) next = renaming.Apply(next);
        if (next is not null && MergedGeneratedColumns.Concerns(row.Table.Definition, next))
            next = (_generated ??= new(State, Shapes, Now)).Recompute(row.Table.Definition.Declaration!, next);
        // A new row uses the bytes of its request; a merged row has bytes of its own, which count.
        if (next is not null && row.Stored is not null) Hold(next.Value.Values.Length);
        if (next is null) row.Table.Rules.OnRemoved(this, row);
        if (next?.ExpiresAt is not null) row.Table.GotTimes = true;
        if (row.Current is { Alive: false, Patched.IsEmpty: false } deleted && next is { Alive: true }) ConflictWatch.OnLatePut(this, row, deleted, next.Base);
        row.Current = next is { IsPassing: true } ? next with { IsPassing = false } : next;
        row.Changed = true;
        if (row.Table.IsSchema) SchemaFollowing.Follow(this, row);
    }

    /// <summary>Puts a transaction into the log at the next position, never below its version (rule 11).</summary>
    public void Log(Stamp stamp, double previous, string? user, ImmutableArray<LoggedChange> changes)
    {
        Head = Math.Max(NextVersion, stamp.Version);
        if (double.IsNaN(previous)) Positions = Positions with { UnorderedTo = Head };
        var transaction = new LoggedTransaction(Head, stamp, previous, user, changes);
        LogEntryCodec.Write(scratch.Entry.Begin(Batch, Head), transaction, TablesInLog(stamp.Version), State.Origins);
        var bytes = scratch.Entry.End();
        _logged.Add(transaction with { Bytes = bytes });
        State.LogBytes += bytes;
        State.Records += changes.Length;
    }

    /// <summary>Stores an entry of the log anew, with fewer changes.</summary>
    public void Relog(LoggedTransaction entry)
    {
        LogEntries.Delete(Batch, entry.Position, entry.Bytes, _key);
        LogEntryCodec.Write(scratch.Entry.Begin(Batch, entry.Position), entry, TablesInLog(entry.Stamp.Version), State.Origins);
        State.LogBytes += scratch.Entry.End() - entry.Bytes;
    }

    /// <summary>Like <see cref="Relog"/>, for an entry that may still be in memory, or that this group reads again.</summary>
    public void Withdraw(LoggedTransaction entry)
    {
        var bytesBefore = State.LogBytes;
        Relog(entry);
        (_withdrawn ??= [])[entry.Position] = entry with { Bytes = entry.Bytes + (int)(State.LogBytes - bytesBefore) };
        State.WithdrawnTo = Math.Max(State.WithdrawnTo, entry.Position);
    }

    /// <summary>The store shows an entry as it was until this group is written.</summary>
    public LoggedTransaction WithoutWithdrawn(LoggedTransaction entry) => _withdrawn?.GetValueOrDefault(entry.Position) ?? entry;

    /// <summary>Gives some of the rows that the running request has changed the form that they had before it.</summary>
    /// <param name="which">Gets a row and that form.</param>
    public void UndoRows(Func<PendingRow, Row?, bool> which)
    {
        foreach (var (row, before, wasChanged) in _undoRows.DistinctBy(undo => undo.Row))
            if (which(row, before)) (row.Current, row.Changed) = (before, wasChanged);
    }

    /// <summary>Removes everything under a prefix. The removal enters the batch only when the request is kept, because a batch cannot take it back.</summary>
    public void RemoveRange(Family family, byte[] prefix) => _ranges.Add((family, prefix));

    /// <summary>The rows that the running request has changed, or else those whose change it has taken back.</summary>
    public IEnumerable<PendingRow> ChangedRows(bool takenBack = false) =>
        _undoRows.DistinctBy(undo => undo.Row).Where(undo => ReferenceEquals(undo.Current, undo.Row.Current) == takenBack).Select(undo => undo.Row);

    /// <summary>The rows whose changes the running request logs without applying them; null: none, or no journal is kept.</summary>
    public List<PendingRow>? Unapplied { get; set; }

    public void OnUndo(Action undo) => _undo.Add(undo);

    public Savepoint Save() => new(Positions, Head, _logged.Count, SchemaChanged, Removes);

    /// <summary>Makes everything that the last request did final.</summary>
    public void Keep()
    {
        foreach (var (family, prefix) in _ranges) Batch.DeleteRange(family, prefix, StoreKeys.After(prefix));
        _ranges.Clear();
        _undo.Clear();
        _undoRows.Clear();
    }

    /// <summary>A place within a request, to which its changes of rows and tables can be taken back.</summary>
    public (int Steps, int Rows) Mark() => (_undo.Count, _undoRows.Count);

    public void UndoTo((int Steps, int Rows) mark)
    {
        for (var i = _undo.Count - 1; i >= mark.Steps; i--) _undo[i]();
        for (var i = _undoRows.Count - 1; i >= mark.Rows; i--)
            (_undoRows[i].Row.Current, _undoRows[i].Row.Changed) = (_undoRows[i].Current, _undoRows[i].Changed);
        _undo.RemoveRange(mark.Steps, _undo.Count - mark.Steps);
        _undoRows.RemoveRange(mark.Rows, _undoRows.Count - mark.Rows);
    }

    public void Restore(in Savepoint savepoint)
    {
        _ranges.Clear();
        UndoTo(default);
        Unlog(savepoint.Logged);
        (Positions, Head) = (savepoint.Positions, savepoint.Head);
        (SchemaChanged, Removes) = (savepoint.SchemaChanged, savepoint.Removes);
        Keep();
    }

    public void Dispose()
    {
        _batch?.Dispose();
        scratch.Clear();
    }

    /// <summary>A batch cannot forget an entry, so a later step of the same batch deletes it.</summary>
    private void Unlog(int from)
    {
        for (var i = from; i < _logged.Count; i++)
        {
            LogEntries.Delete(Batch, _logged[i].Position, _logged[i].Bytes, _key);
            State.LogBytes -= _logged[i].Bytes;
            State.Records -= _logged[i].Changes.Length;
        }

        _logged.RemoveRange(from, _logged.Count - from);
    }

    private void Hold(long bytes)
    {
        Held += bytes;
        if (_boundedTo is { } most && Held > most) throw new TooMuchAtOnceException();
    }

    private Func<TableName, LogTable> TablesInLog(double version) => version < State.LastRenameAt ? TablesBeforeRename(version) : FindInLog;

    private Func<TableName, LogTable> TablesBeforeRename(double version) => name =>
    {
        var table = TableRenames.InLog(State, name, version);
        (LoggedDropped ??= []).Add(table);
        return table.InLog;
    };

    private LogTable FindInLog(TableName name)
    {
        if (!State.Tables.TryGetValue(name, out var table)) (LoggedDropped ??= []).Add(table = State.Dropped[name]);
        return table.InLog;
    }

    /// <summary>The row without the changes of this group, which does not keep it.</summary>
    public Row? ReadStored(TableState table, RecordKey key, SequentialRows? sequence = null)
    {
        if (table.HasNoneAt(key, State.Store)) return null;
        StoreKeys.Row(_key.Clear(), table.Id, key.Span);
        if (sequence is not null && sequence.TryRead(table, key, _key.Written, out var row)) return row;
        return State.Store.TryGet(Family.Rows, _key.Written, _value.Clear()) ? RowCodec.Read(_value.Written.ToArray(), table.Shapes) : null;
    }

    internal readonly record struct Savepoint(
        ReplicationPositions Positions, double Head, int Logged, bool SchemaChanged, bool Removes);
}
