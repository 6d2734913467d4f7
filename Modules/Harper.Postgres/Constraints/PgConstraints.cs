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
/// Holds one run of a statement to what the tables of a database declare, so that it fails when PostgreSQL's would. The leader judges the
/// transaction again at its commit.
/// </summary>
/// <param name="sequences">Null: no default is computed.</param>
/// <param name="dependencies">Collects what the checks depend on, if the caller takes locks.</param>
internal sealed class PgConstraints(DatabaseName database, PgContext context, SequenceCalls? sequences = null, WriteDependencies? dependencies = null)
{
    private readonly SessionRows? _snapshot = dependencies?.Latest is null ? null : dependencies.Snapshot;
    private ConstraintJudge? _judge;

    public SessionRows Rows { get; } = new(database, context, dependencies?.Latest ?? ((SqlHost)context.Host).Session, sequences) { AwaitsIntents = true };

    public PgContext Context { get; } = context;

    public SqlHost Host => (SqlHost)Context.Host;

    public WriteDependencies? Dependencies { get; } = dependencies;

    public ConstraintJudge Judge => _judge ??= new(Rows) { Locks = Dependencies?.Locks, Snapshot = _snapshot };

    /// <summary>Those of <see cref="Judge"/>, which most writes do not need otherwise.</summary>
    public RequiredLocks? Locks => _judge is null ? Dependencies?.Locks : _judge.Locks;

    /// <summary>The row with the defaults of the columns that it lacks, and with its generated values. It has passed NOT NULL and CHECK.</summary>
    public EncodedRecord Completed(TableDeclaration table, EncodedRecord row)
    {
        row = Judge.WithGenerated(table, EncodedRecord.Empty, DefaultValues.Fill(row, table, Judge));
        Judge.CheckRow(table, row);
        return row;
    }

    /// <summary>The row that keeps a new one out of an index that ON CONFLICT names.</summary>
    public EncodedRecord? ConflictOf(TableDefinition table, EncodedRecord row, WriteLowering plan)
    {
        List<(UniqueKey Key, ReadOnlyMemory<byte>[] Values)> free = [];
        foreach (var key in Judge.Of(table).Keys.Where(key => plan.ArbiterIndexes.Exists(index => index.Name == key.Index.Name)))
        {
            if (key.ValuesOf(row, Rows.Expressions) is not { } values) continue;
            if (Judge.Owner(table, key, values, own: null) is not { } owner)
            {
                if (!key.IsOfRows) free.Add((key, values));
                continue;
            }

            // DO UPDATE would read and change the row, which it may not do with one that is hidden.
            var isUpdated = plan.Change is not null && Rows.Shows(table, owner.Key, owner.Record);
            if (isUpdated) Judge.Locks?.AddRow(table, owner.Key, AssignsKey() ? LockMode.ForUpdate : LockMode.ForNoKeyUpdate, LockPurpose.Conflict);
            else Judge.Locks?.AddConflict(table, owner.Key);

            // Nor may it act on a row version that the transaction cannot see.
            if (_snapshot?.Differs(Rows, table, owner.Key) == true && Rows.Committed(table, owner.Key) is not null) throw PgIsolation.ConcurrentUpdate();
            return isUpdated || plan.Change is null ? owner.Record : throw Judge.Breaches.Taken(table.Declaration!, key.Index, values);
        }

        foreach (var (key, values) in free) Dependencies?.AddArbiter(table, key, values);
        return null;

        bool AssignsKey() => Judge.Of(table).Referenceable.SelectMany(key => key.Index.Parts)
            .Any(part => plan.Change!.Columns.Exists(column => column.Name == part.Column));
    }

    /// <summary>Checks what is due at the end of a statement. The unique values of new rows have been checked already.</summary>
    /// <param name="isAlone">The statement is its whole transaction, so nothing can be deferred.</param>
    public void Check(List<RowChange> changes, bool isAlone)
    {
        var hasForeignKeys = !Context.Settings.IsReplica;
        if (Rows.IsFiltered) RefuseHeirs(changes);
        if (changes is not [{ Table.HasLocalConstraints: true }, ..] && MayTakeOverKeys(changes) && Rows.MayLackTables) RefuseHeirsOfKeys(changes);
        foreach (var change in changes)
        {
            Host.CheckDeadline();
            Judge.CheckKeys(change, (_, name, deferral) => (change.Before is not null || deferral != Deferral.NotDeferrable) && IsDue(change, name, deferral));
        }

        _snapshot?.Pending = Rows.Pending;
        foreach (var change in hasForeignKeys ? changes : [])
        {
            Host.CheckDeadline();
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
            Host.CheckDeadline();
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
    private void RefuseHeirs(List<RowChange> changes)
    {
        var deferred = Rows.Pending.Deferred;
        var left = deferred.Left.Union(
            from change in changes
            from reference in Judge.Of(change.Table).Children
            where !Rows.HasAll(reference.Child) && reference.ActionOn(change) != ReferentialAction.NoAction
            let values = Judge.LeftBy(change, reference)
            where values is not null
            select Named(reference, values));
        Rows.Pending = Rows.Pending with { Deferred = deferred with { Left = left } };
        foreach (var change in left.IsEmpty ? [] : changes)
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

    private bool MayTakeOverKeys(List<RowChange> changes) => !Rows.Pending.Deferred.Left.IsEmpty || changes.Exists(TableConstraints.MayRemoveKey);

    /// <summary>The same for the foreign keys that this node does not know, which may point at any unique key.</summary>
    private void RefuseHeirsOfKeys(List<RowChange> changes)
    {
        var moves = (
            from change in changes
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
