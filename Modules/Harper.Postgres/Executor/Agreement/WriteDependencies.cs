using Harper.Actors.Data;
using Harper.Actors.Operations.Sql;
using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>
/// What one run of a write depends on. A statement runs before it locks, so this tells afterwards whether a concurrent transaction has
/// changed any of it.
/// </summary>
internal sealed class WriteDependencies : IDisposable
{
    private readonly PgContext _context;
    private readonly SqlHost _host;
    private readonly DatabaseSchema? _schema;

    /// <param name="isDeclared">SQL has declared the table, so its constraint checks can read past the transaction's snapshot.</param>
    /// <param name="schema">The schema that the statement was planned with, if it has a plan.</param>
    /// <param name="locks">What the run has required so far.</param>
    public WriteDependencies(DatabaseName database, PgContext context, bool isDeclared, DatabaseSchema? schema = null, RequiredLocks? locks = null)
    {
        (_context, _host, _schema) = (context, (SqlHost)context.Host, schema);
        Locks = locks ?? new RequiredLocks(database);

        // Write intents are a part of the pending schema too, but change no declaration.
        var hasRunDdl = context.Pending.Schema is { Changes.IsEmpty: false };
        Latest = HasTransactionSnapshot && isDeclared && !hasRunDdl ? OpenLatest() : null;
    }

    public RequiredLocks Locks { get; }

    /// <summary>Whether this node grants the locks. A write and its foreign key actions use only one lock table.</summary>
    public bool IsLocal => Locks.Held.Concat(Locks.Conflicts).Select(one => one.Table).Concat(Locks.Lookups.Select(one => one.Table))
        .FirstOrDefault() is { HasLocalConstraints: true };

    /// <summary>The unique values in which ON CONFLICT has found no row. Their writers decide whether the statement inserts.</summary>
    public List<WantedLock>? Arbiters { get; private set; }

    /// <summary>The rows as the statement's queries read them.</summary>
    public SessionRows Snapshot => field ??= RowsOf(_host.Session);

    /// <summary>Above READ COMMITTED, constraints are checked against the latest rows, as in PostgreSQL. This session reads those.</summary>
    public DataSession? Latest { get; }

    /// <summary>Whether another run would see newer rows.</summary>
    public bool CanRestart => !HasTransactionSnapshot || Latest is not null;

    /// <summary>The rows as the constraint checks have read them.</summary>
    private SessionRows Checked => field ??= Latest is null ? Snapshot : RowsOf(Latest);

    private bool HasTransactionSnapshot => _host.Session.Snapshot is not null;

    /// <summary>Whether an error depends on other rows, so that it counts only after their writers have been waited for.</summary>
    public static bool IsConflict(OperationError error) => error.Sql is { State: Breaches.NotUnique or Breaches.NoReference or "40001" };

    public void AddArbiter(TableDefinition table, UniqueKey key, ReadOnlyMemory<byte>[] values)
    {
        (Arbiters ??= []).Add(WantedLock.OfValue(Locks.Database, table.Name, key.Index.Name, key.Lookup.IdentityOf(values).Span));
        Locks.Lookups.Add(RowSearch.Of(table, key.Lookup, values));
    }

    /// <summary>Whether DDL lies between the statement's plan and its snapshot, whose rows may then violate the plan's constraints.</summary>
    public bool HasOtherConstraints(TableDefinition table)
    {
        var catalog = _host.Scope.ViewWithHiddenRows(Locks.Database).Catalog;
        if (table.Declaration is not { } planned || catalog.Find(table.Name)?.Declaration is not { } read) return false;
        return !ReferenceEquals(planned, read) && _context.Pending.Schema is null && !Of(planned).SequenceEqual(Of(read));

        static IEnumerable<string> Of(TableDeclaration declared) => declared.Columns.Where(column => column.IsRequired)
            .Select(column => column.Name).Concat(declared.Checks.Select(check => check.Condition.Text));
    }

    /// <summary>Whether the run could have another outcome now.</summary>
    public bool IsOutdated()
    {
        _host.RenewDeadline();
        if (CanRestart && HasNewSchema()) return true;
        Dictionary<TableName, TableDefinition>? changed = null;
        TableName last = default;
        foreach (var one in Locks.Held) Check(one.Table);
        foreach (var one in Locks.Lookups) Check(one.Table);
        return changed is not null && HasChangedRows(changed);

        void Check(TableDefinition table)
        {
            if (table.Name != last && (Latest ?? _host.Session).HasChanged(Locks.Database, last = table.Name)) (changed ??= []).TryAdd(last, table);
        }
    }

    /// <summary>
    /// Throws if a large transaction has written one of the run's unique values since the run looked it up. Such a transaction releases the lock on
    /// a value as soon as its intent is stored, so the lock was free.
    /// </summary>
    public void RefuseNewIntents()
    {
        if (!CanRestart || !Locks.Lookups.Exists(lookup => lookup.IsOfLockedValue)) return;
        if (_host.Session.Access.Databases.Find(Locks.Database) is not { Engine.Catalog.Schema.IntentTables.IsEmpty: false }) return;
        using var session = OpenLatest();
        var now = new SessionRows(Locks.Database, _context, session, sequences: null) { AwaitsIntents = true };
        foreach (var lookup in Locks.Lookups.Where(lookup => lookup is { IsOfLockedValue: true, Sought: not null })) _ = lookup.Find(now).Count();
    }

    private bool HasChangedRows(Dictionary<TableName, TableDefinition> changed)
    {
        using var session = OpenLatest();
        var now = RowsOf(session);
        now.Pending = PendingRows.None;
        if (changed.Values.Any(table => IsRewritten(now, table))) return true;
        foreach (var (wanted, table, purpose, _) in Locks.Held.Concat(Locks.Conflicts))
        {
            if (purpose == LockPurpose.TableOrValue || !changed.ContainsKey(table.Name)) continue;
            if (purpose == LockPurpose.Parent ? HasLostKey(Checked, now, table, wanted.Key) : Checked.Differs(now, table, wanted.Key)) return true;
        }

        return Locks.Lookups.Exists(lookup =>
            changed.ContainsKey(lookup.Table.Name) && lookup.Find(now).Any(key => Checked.Differs(now, lookup.Table, key)));
    }

    /// <summary>Above READ COMMITTED, fails with 40001 if one of these rows has changed since the transaction's snapshot.</summary>
    /// <param name="hasWaited">Their locks were contended. A child that its last holder has deleted then counts too.</param>
    public void RefuseConcurrentUpdates(IEnumerable<RequiredLock> locks, bool hasWaited = false)
    {
        if (!HasTransactionSnapshot) return;
        using var session = OpenLatest();
        var now = RowsOf(session);
        foreach (var (wanted, table, purpose, _) in locks.Where(one => one.Purpose != LockPurpose.TableOrValue && Snapshot.HasChanged(one.Table)))
        {
            var key = wanted.Key;
            var isConcurrent = IsRewritten(Snapshot, table) || IsRewritten(now, table) || purpose switch
            {
                LockPurpose.Change => IsUpdated(Snapshot, now, table, key),
                LockPurpose.Parent => HasLostKey(Snapshot, now, table, key),
                LockPurpose.Action => IsUpdated(now, Snapshot, table, key) || (hasWaited && IsUpdated(Checked, now, table, key)),
                LockPurpose.Child => hasWaited && HasLostKey(Checked, now, table, key),
                _ => false,
            };
            if (isConcurrent) throw PgIsolation.ConcurrentUpdate();
        }
    }

    public bool AreDeleted(IEnumerable<RequiredLock> locks)
    {
        using var session = OpenLatest();
        var now = RowsOf(session);
        return locks.All(one => now.Committed(one.Table, one.Wanted.Key) is null);
    }

    public void Dispose() => Latest?.Dispose();

    private static bool IsRewritten(SessionRows rows, TableDefinition table) => rows.Table(table.Name.Value)?.Id != table.Id;

    /// <summary>Whether a row that exists in one snapshot has another version, or none, in the other.</summary>
    private static bool IsUpdated(SessionRows one, SessionRows other, TableDefinition table, RecordKey key) =>
        one.Differs(other, table, key) && one.Committed(table, key) is not null;

    /// <summary>Whether a row has had a change that FOR KEY SHARE would have prevented.</summary>
    private static bool HasLostKey(SessionRows then, SessionRows now, TableDefinition table, RecordKey key)
    {
        if (!then.Differs(now, table, key) || then.Committed(table, key) is not { } before) return false;
        if (now.Committed(table, key) is not { } after || then.IsReplaced(now, table, key)) return true;
        return table.Declaration is not null && new TableConstraints(table, then).ChangesKey(before, after);
    }

    private bool HasNewSchema()
    {
        if (_context.Pending.Schema is not null) return false;
        var used = HasTransactionSnapshot ? Checked.Schema : _schema ?? Checked.Schema;
        return !used.IsBasedOn(_host.Session.Access.Databases.Find(Locks.Database)?.Engine.Catalog.Schema);
    }

    private SessionRows RowsOf(DataSession session) => new(Locks.Database, _context, session, sequences: null);

    private DataSession OpenLatest()
    {
        var session = _host.Session.Beside();
        session.PendingSchema = _context.Pending.Schema;
        return session;
    }
}
