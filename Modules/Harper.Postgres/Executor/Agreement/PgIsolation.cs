using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>The moment that a transaction above READ COMMITTED reads, and for a serializable one what it has read (ADR 36).</summary>
internal sealed class PgIsolation(PgParts parts, PgTransaction transaction, SnapshotBounds bounds) : IDisposable
{
    private readonly ReadSet _reads = new();

    /// <summary>The <see cref="LockedReads"/> of the open subtransactions, by their numbers of savepoints.</summary>
    private readonly Stack<(int Depth, ReadSet Reads)> _lockedReads = [];

    public SharedSnapshot Snapshot { get; } = new(parts.Data.Databases.All.Where(database => !database.Name.IsSystem));

    public bool IsSerializable { get; private init; }

    /// <summary>
    /// Collects what a write reads. Its locks protect that, until a rollback to a savepoint releases them and the commit has to validate it.
    /// Null if that cannot happen.
    /// </summary>
    public ReadSet? LockedReads => IsSerializable ? LockedReadsAt(transaction.SavepointDepth) : null;

    public static PgIsolation Begin(PgParts parts, PgTransaction transaction, SnapshotBounds bounds)
    {
        bounds.Open();
        var isolation = new PgIsolation(parts, transaction, bounds) { IsSerializable = IsSerializableIn(transaction.Settings) };
        bounds.Close();
        if (!transaction.Settings.ReadsLocally) bounds.Confirm(name => transaction.Locks.TryBecomeCurrentAsync(name, default));
        return isolation;
    }

    public static bool IsSerializableIn(PgSettings settings) => settings[PgSettings.Isolation] == "serializable";

    public static OperationError StaleSnapshot(PgTable table) => new OperationError(503,
        $"cannot read \"{table.Name}\" in a snapshot that was taken while this node could not catch up with the leader: "
        + "retry the transaction, use another node, or SET harper.read = local").Unwritten();

    public static OperationError ConcurrentUpdate() => PgError.Of("40001", "could not serialize access due to concurrent update");

    /// <summary>Refuses a table for which the level cannot hold.</summary>
    public void Admit(PgTable table)
    {
        if (table.IsTemporary) return;
        if (IsSerializable && !table.Definition.HasLocks) throw LockLowering.NotAgreed(table, "A serializable transaction");
        if (!table.Definition.Allows(TableFeature.Snapshot))
            throw PgError.NotServed($"REPEATABLE READ of the sharded table \"{table.Name}\"", "its rows are on several nodes, so use READ COMMITTED");
        if (parts.Data.Databases.Find(table.Database) is { } database && !IsInSnapshot(table.Definition, database))
            throw PgError.Of("40001", $"could not serialize access due to a concurrent change of the table \"{table.Name}\"");
        RefuseStale(table);
    }

    public void RefuseStale(PgTable table)
    {
        var hasOnlyOwnRows = table.Definition is { IsPending: true, Declaration.Life.Began: 0 };
        if (!bounds.Current.Contains(table.Database) && !hasOnlyOwnRows && transaction.Locks.IsLinearizable(table)) throw StaleSnapshot(table);
    }

    /// <summary>A rewrite copies the latest rows. If those differ from the snapshot's, only the commit can follow.</summary>
    public void Admit(PendingRows pending)
    {
        if (pending.Schema is not var (database, changes) || !changes.RewriteSources.Any()) return;
        using var session = OpenAtSnapshot(new Caller(null, SuperUser: false));
        if (changes.RewriteSources.FirstOrDefault(table => session.HasChanged(database, new TableName(table))) is { } changed)
            throw PgError.Of("40001", $"could not serialize access due to a concurrent update of the rewritten table \"{changed}\"");
    }

    /// <summary>A rewrite takes in the buffered writes without the conditions that the commit would check, so they are checked before it.</summary>
    public void RefuseOutdatedWrites(DatabaseName database, TableName table, PendingRows pending)
    {
        var keys = pending.Of(database, table).LastForms().Select(form => form.Key).ToList();
        if (keys is []) return;
        using var session = OpenAtSnapshot(new Caller(null, SuperUser: false));
        if (session.HasChanged(database, table, keys)) throw ConcurrentUpdate();
    }

    public bool HasChanged(DatabaseName database, TableName table)
    {
        using var session = OpenAtSnapshot(new Caller(null, SuperUser: false));
        return session.HasChanged(database, table);
    }

    /// <summary>The transaction depends on all rows in these spans, also on those that are not there.</summary>
    /// <param name="spans">Null for the whole table.</param>
    public void NoteSearch(PgTable table, List<ReadSpan>? spans)
    {
        if (IsSerializable) _reads.Add(table.Database, table.Definition, spans);
    }

    /// <summary>A write has read the rows that it conflicts with, and keeps no lock on them.</summary>
    public void NoteConflicts(PgTable table, RequiredLocks write) =>
        NoteSearch(table, write.ConflictKeys?.ConvertAll(key => ReadSpan.OfKey(table.Definition, key)));

    /// <summary>Ends the subtransactions of all but the first <paramref name="depth"/> savepoints.</summary>
    public void EndSubtransactions(int depth, bool releasesLocks)
    {
        List<ReadSet> ended = [];
        while (_lockedReads.TryPeek(out var last) && last.Depth > depth) ended.Add(_lockedReads.Pop().Reads);
        foreach (var reads in ended) (releasesLocks ? _reads : LockedReadsAt(depth))?.Add(reads);
    }

    /// <summary>A serializable transaction that has seen a key to be free must not be told that it is taken.</summary>
    public void RefuseChangedConflict(WriteDependencies run, DataSession reads, Caller caller)
    {
        if (run.Locks.Conflicts is [.., var (wanted, table, _, _)] && reads.HasChanged(run.Locks.Database, table.Name, [wanted.Key]))
            RefuseChangedReads(run.Locks.Database, table.Name, caller);
    }

    /// <summary>Fails if what the transaction has read of a table has changed since its snapshot.</summary>
    public void RefuseChangedReads(DatabaseName database, TableName table, Caller caller)
    {
        if (!_reads.Tables.TryGetValue((database, table), out var spans)) return;
        using var session = OpenAtSnapshot(caller);
        if (!session.HasChanged(database, table)) return;
        var handle = parts.Data.Databases.Require(database, 404);
        var then = Snapshot.ViewOf(handle);
        using var now = handle.OpenView();
        if (spans is null || spans.Any(span => span.HasChanged(then.Catalog.Find(table)!, then, now)))
            throw PgError.Of("40001", "could not serialize access due to read/write dependencies among transactions");
    }

    /// <summary>
    /// Holds back other commits to the searched tables, and fails unless these are as they were read. The transaction then counts as if it had run at its
    /// commit.
    /// </summary>
    public async Task ValidateAsync(PgLocks locks, PendingRows pending, Caller caller)
    {
        if (_reads.Tables.Count == 0) return;
        var written = pending.WrittenTables.Select(table => (pending.First!.Value.Database, Table: table)).ToHashSet();

        // In one order for all, so that two commits never wait for each other.
        var tables = _reads.Tables.Keys.Union(written)
            .OrderBy(each => each.Database.Value, StringComparer.Ordinal).ThenBy(each => each.Table.Value, StringComparer.Ordinal);
        foreach (var ofDatabase in tables.GroupBy(each => each.Database))
        {
            var wanted = ofDatabase.Select(each => WantedLock.OfCommits(each.Database, each.Table,
                !written.Contains(each) ? LockMode.Share : _reads.Tables.ContainsKey(each) ? LockMode.ShareRowExclusive : LockMode.RowExclusive));
            await locks.TryTakeAsync(ofDatabase.Key, wanted, LockWait.Wait, default).ConfigureAwait(false);
        }

        foreach (var (database, table) in _reads.Tables.Keys) RefuseChangedReads(database, table, caller);
    }

    /// <summary>
    /// A transaction without writes counts as if it had run at its snapshot, if that is one moment in all databases that it has read.
    /// Otherwise it is validated like a writer.
    /// </summary>
    public async Task ValidateReadOnlyAsync(Caller caller)
    {
        if (!IsSerializable || bounds.Current.Count < 2 || transaction.Settings.ReadsLocally) return;
        if (await bounds.IsConsistentAsync(_reads.Tables.Keys).ConfigureAwait(false)) return;
        try
        {
            await ValidateAsync(transaction.Locks, PendingRows.None, caller).ConfigureAwait(false);
        }
        catch (OperationError error) when (error is { Status: 400, Sql: null })
        {
            // A node that may only read a table cannot hold back its commits.
            throw PgError.Of("40001", "could not serialize access due to concurrent commits in several databases: retry the transaction");
        }
    }

    public void Dispose() => Snapshot.Dispose();

    private DataSession OpenAtSnapshot(Caller caller)
    {
        var session = parts.Data.Open(caller);
        session.Snapshot = Snapshot.Share();
        return session;
    }

    private ReadSet? LockedReadsAt(int depth)
    {
        if (depth == 0) return null;
        if (!_lockedReads.TryPeek(out var last) || last.Depth < depth) _lockedReads.Push((depth, new ReadSet()));
        return _lockedReads.Peek().Reads;
    }

    private bool IsInSnapshot(TableDefinition table, IDatabaseHandle database)
    {
        if (!table.IsPending) return Snapshot.ViewOf(database).Catalog.Find(table.Name) is { } then && IsStillAs(table, then);

        // A table that this transaction has altered reads the stored rows, which a concurrent rewrite has moved out of the snapshot.
        if (table is not { Id: not 0, Declaration.Life: { Began: not 0 } life }) return true;
        var stored = Snapshot.ViewOf(database).Catalog.Find(new TableName(life.Table));
        return stored?.Id == table.Id && stored.Declaration?.Life.Began == life.Began;
    }

    /// <summary>The snapshot reads null for a later column, which is wrong only if that column has given existing rows a default.</summary>
    private static bool IsStillAs(TableDefinition now, TableDefinition then) =>
        now.Id == then.Id && then.Attributes.All(attribute => IsSameColumn(now, then, attribute))
        && now.Declaration?.Columns.Any(column => column.MissingValue is not null && then.Find(column.Name) is null) != true;

    /// <summary>An attribute gets a new id when it is indexed, but a column keeps its number.</summary>
    private static bool IsSameColumn(TableDefinition now, TableDefinition then, AttributeDefinition attribute) =>
        then.Declaration?.Find(attribute.Name) is { } column
            ? now.Declaration?.Find(attribute.Name)?.Number == column.Number
            : now.Find(attribute.Name)?.Id == attribute.Id;
}
