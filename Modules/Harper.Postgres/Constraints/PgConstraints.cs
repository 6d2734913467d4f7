using Harper.Actors.Operations.Sql;
using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>
/// Holds one run of a statement to what the tables of a database declare, so that it fails or cascades when PostgreSQL's would. The leader judges the
/// transaction again at its commit.
/// </summary>
internal sealed class PgConstraints
{
    private readonly PgContext _context;
    private readonly List<RowChange> _changes = [];
    private readonly SessionRows? _snapshot;
    private readonly WriteDependencies? _dependencies;
    private long _bytes;

    /// <param name="sequences">Null: no default is computed.</param>
    /// <param name="dependencies">Collects what the checks depend on, if the caller takes locks.</param>
    public PgConstraints(
        PgParts parts, DatabaseName database, PgContext context, SequenceCalls? sequences = null, WriteDependencies? dependencies = null)
    {
        _context = context;
        _dependencies = dependencies;
        var data = dependencies?.Latest ?? ((SqlHost)context.Host).Session;
        Rows = new SessionRows(database, context, data, sequences, parts.Sql.Operations.MaxTransactionRecords) { AwaitsIntents = true };
        _snapshot = dependencies?.Latest is null ? null : dependencies.Snapshot;
        Judge = new ConstraintJudge(Rows) { Locks = dependencies?.Locks, Snapshot = _snapshot };
    }

    public SessionRows Rows { get; }

    public IReadOnlyList<RowChange> Changes => _changes;

    public ConstraintJudge Judge { get; }

    /// <summary>The row with the defaults of the columns that it lacks, and with its generated values. It has passed NOT NULL and CHECK.</summary>
    public EncodedRecord Completed(TableDeclaration table, EncodedRecord row)
    {
        row = Judge.WithGenerated(table, EncodedRecord.Empty, DefaultValues.Fill(row, table, Judge));
        Judge.CheckRow(table, row);
        return row;
    }

    /// <summary>The row that keeps a new one out of one of these unique indexes, with that index.</summary>
    public (KeyedRow Row, OperationError Error)? ObstacleTo(TableDefinition table, EncodedRecord row, List<IndexDeclaration> arbiters)
    {
        List<(UniqueKey Key, ReadOnlyMemory<byte>[] Values)> free = [];
        foreach (var key in Judge.Of(table).Keys.Where(key => arbiters.Exists(index => index.Name == key.Index.Name)))
        {
            if (key.ValuesOf(row, Rows.Expressions) is not { } values) continue;
            if (Judge.Owner(table, key, values, own: null) is { } owner) return (owner, Judge.Breaches.Taken(table.Declaration!, key.Index, values));
            if (!key.IsOfRows) free.Add((key, values));
        }

        foreach (var (key, values) in free) _dependencies?.AddArbiter(table, key, values);
        return null;
    }

    /// <summary>ON CONFLICT must not act on a row version that the transaction cannot see.</summary>
    public void RefuseInvisible(TableDefinition table, RecordKey key)
    {
        if (_snapshot?.Differs(Rows, table, key) == true && Rows.Committed(table, key) is not null) throw PgIsolation.ConcurrentUpdate();
    }

    /// <summary>Comes when the row is pending. The unique values of a new one are judged at once, and those of a changed one when all are written.</summary>
    public void Note(RowChange change)
    {
        _changes.Add(change);
        Rows.CheckBuffer(0, _bytes += change.Before?.Values.Length ?? 0);
        Judge.LockChanged(change, LockPurpose.Change);
        if (change.Before is null) Judge.CheckKeys(change, static (_, _, deferral) => deferral == Deferral.NotDeferrable);
    }

    /// <summary>Takes the actions of foreign keys, and judges what is due at the end of the statement.</summary>
    /// <param name="isAlone">The statement is its whole transaction, so nothing can be deferred.</param>
    public void EndStatement(bool isAlone)
    {
        if (!_context.Settings.IsReplica) new ReferentialActions(Judge).Take(_changes);
        CheckChanges(isAlone);
    }

    /// <summary>The same for rows that earlier steps have written, and whose actions have been taken.</summary>
    public void CheckWritten(List<RowChange> changes)
    {
        _changes.AddRange(changes);
        CheckChanges(isAlone: false);
    }

    private void CheckChanges(bool isAlone)
    {
        var hasForeignKeys = !_context.Settings.IsReplica;
        if (Rows.IsFiltered) RefuseHeirs();
        if (MayTakeOverKeys() && Rows.MayLackTables) RefuseHeirsOfKeys();
        foreach (var change in _changes)
        {
            _context.Host.CheckDeadline();
            Judge.CheckKeys(change, (_, name, deferral) => (change.Before is not null || deferral != Deferral.NotDeferrable) && IsDue(change, name, deferral));
        }

        _snapshot?.Pending = Rows.Pending;
        foreach (var change in hasForeignKeys ? _changes : [])
        {
            _context.Host.CheckDeadline();
            Judge.CheckReferences(change, reference => IsDue(change, reference.Key.Name, reference.Key.Deferral));
        }

        bool IsDue(RowChange change, string constraint, Deferral declared)
        {
            var deferred = Rows.Pending.Deferred;
            if (isAlone || !deferred.Defers(constraint, declared)) return true;
            Rows.Pending = Rows.Pending with { Deferred = deferred with { Waiting = deferred.Waiting.Add(new DeferredCheck(constraint, change)) } };
            return false;
        }
    }

    /// <summary>Judges the waiting checks that are no longer deferred.</summary>
    /// <param name="names">Empty: all.</param>
    public void JudgeDeferred(List<string> names)
    {
        var deferred = Rows.Pending.Deferred;
        foreach (var (constraint, change) in deferred.Waiting.Where(IsMeant))
        {
            _context.Host.CheckDeadline();
            if (Rows.Table(change.Table.Name.Value) is not { Declaration: not null } table) continue;
            Judge.CheckKeys(change with { Table = table }, (_, name, _) => name == constraint);
            Judge.CheckReferences(change with { Table = table }, reference => reference.Key.Name == constraint);
        }

        Rows.Pending = Rows.Pending with { Deferred = deferred with { Waiting = deferred.Waiting.RemoveAll(IsMeant) } };

        bool IsMeant(DeferredCheck check) => names is [] || names.Contains(check.Constraint);
    }

    public OperationError KeyTaken(TableDefinition table, RecordKey key) =>
        Judge.Taken(table, table.Declaration!.PrimaryKey!, [RowSpace.ValueOf(table, key)], key);

    /// <summary>The leader finds the children that an edge has missed only if they have no parent, so no row may take over a value that was left.</summary>
    private void RefuseHeirs()
    {
        var deferred = Rows.Pending.Deferred;
        var left = deferred.Left.Union(
            from change in _changes
            from reference in Judge.Of(change.Table).Children
            where !Rows.HasAll(reference.Child) && (change.After is null ? reference.Key.OnDelete : reference.Key.OnUpdate) != ReferentialAction.NoAction
            let values = Judge.LeftBy(change, reference)
            where values is not null
            select Named(reference, values));
        Rows.Pending = Rows.Pending with { Deferred = deferred with { Left = left } };
        foreach (var change in left.IsEmpty ? [] : _changes)
        {
            if (change.After is not { } after) continue;
            foreach (var reference in Judge.Of(change.Table).Children)
            {
                if (left.Contains(Named(reference, reference.InParent.ValuesOf(after, Rows.Expressions))))
                    throw Violations.Unfollowed(reference.Child.Name.Value, reference.Key.Name);
            }
        }

        static (TableName, string, RecordKey) Named(Reference reference, ReadOnlyMemory<byte>[] values) =>
            (reference.Child.Name, reference.Key.Name, reference.InParent.IdentityOf(values));
    }

    private bool MayTakeOverKeys() => !Rows.Pending.Deferred.Left.IsEmpty
        || _changes.Exists(change => change.Before is not null && !Judge.Of(change.Table).KeepsKeys(change.Before, change.After));

    /// <summary>The same for the foreign keys that this node does not know, which may point at any unique key.</summary>
    private void RefuseHeirsOfKeys()
    {
        var moves = (
            from change in _changes
            from key in Judge.Of(change.Table).Keys
            let move = (Before: Named(change.Table, key, change.Before), After: Named(change.Table, key, change.After))
            where move.Before != move.After
            select move).ToList();
        var deferred = Rows.Pending.Deferred;
        var left = deferred.Left.Union(moves.Select(move => move.Before).OfType<(TableName, string, RecordKey)>());
        Rows.Pending = Rows.Pending with { Deferred = deferred with { Left = left } };
        foreach (var (_, after) in moves)
            if (after is { } taken && left.Contains(taken)) throw Violations.TakenOver(taken.Index);

        (TableName Table, string Index, RecordKey Values)? Named(TableDefinition table, UniqueKey key, EncodedRecord? row) =>
            key.ValuesOf(row, Rows.Expressions) is { } values ? (table.Name, key.Index.Name, key.Lookup.IdentityOf(values)) : null;
    }
}
