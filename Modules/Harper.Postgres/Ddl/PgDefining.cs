using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Sql;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Permissions;
using Harper.Core.Positions;
using Harper.Core.Postgres;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using static Harper.Core.Sql.Postgres.PgDefinition;

namespace Harper.Actors.Postgres;

/// <summary>
/// Runs a statement that changes a schema. It drafts the change, locks what that touches, and drafts again until it holds all of it. The change then waits in
/// the transaction, beside its writes (ADR 35).
/// </summary>
/// <param name="isLast">No statement follows before the transaction ends by itself.</param>
internal sealed partial class PgDefining(PgSession session, PgReplies replies, PgPortal portal, bool isLast)
{
    /// <summary>Rewriting so few rows is quick, erases dropped values, and keeps scans on their fast path.</summary>
    private const int MostRewrittenRows = 1000;

    private readonly PgDefinition _statement = (PgDefinition)portal.Prepared.Statement;
    private readonly PgTransaction _transaction = session.Transaction;
    private readonly IDatabaseDirectory _databases = session.Parts.Data.Databases;
    private readonly CancellationToken _cancellation = portal.Cancelling.Token;

    /// <summary>A table that is converted during the wait for its lock must be locked again, in the other lock table.</summary>
    private readonly HashSet<(WantedLock Lock, bool IsLocal)> _held = [];

    private bool IsOfWholeDatabase => _statement is CreateDatabase or Drop { Kind: PgKind.Database or PgKind.Schema };

    /// <returns>The tag.</returns>
    public async ValueTask<string> RunAsync()
    {
        var isConcurrent = _statement is CreateIndex { IsConcurrent: true } or Drop { IsConcurrent: true };
        var standsAlone = isConcurrent
            || _statement is CreateDatabase { Kind: PgKind.Database } or Drop { Kind: PgKind.Database } or Maintain { Tag: "VACUUM" };
        if (standsAlone && (_transaction.IsInBlock || _transaction.Pending.HasChanges))
            throw PgError.Of("25001", $"{_statement.Tag}{(isConcurrent ? " CONCURRENTLY" : "")} cannot run inside a transaction block");
        await _transaction.Locks.TryFindNamesAsync(_cancellation).ConfigureAwait(false);
        if (_statement is Maintain maintain) return await MaintainAsync(maintain).ConfigureAwait(false);
        if (_transaction.Settings["transaction_read_only"] == "on") throw PgError.Of("25006", $"cannot execute {_statement.Tag} in a read-only transaction");
        if (IsOfTemporaryObjects()) return await ChangeTemporaryAsync().ConfigureAwait(false);
        if (await OpenDatabaseAsync().ConfigureAwait(false) is not { } database) return _statement.Tag;
        _transaction.Replication.Note(database.Name);
        PolicyEdits.CheckRoles(_statement, id => session.Parts.Roles().Any(role => role.Allows.Id == id));
        if (_statement is MaterializedViewDefinition view) return await MaterializeAsync(database, view).ConfigureAwait(false);
        if (_statement is CreateIndex index && isLast && !_transaction.IsInBlock && !_transaction.Pending.HasChanges)
        {
            await new PgIndexCreation(session, this, database, index).RunAsync(_cancellation).ConfigureAwait(false);
            return _statement.Tag;
        }

        if (_statement is Alter alter && alter.Steps.Exists(TableOptions.TurnsOnReadLeases))
            await session.Parts.Data.Writes.Agreed!.LeaseOptIn.ReconfirmAsync(database, _cancellation).ConfigureAwait(false);
        return await ChangeAsync(database, draft => Definitions.Apply(draft, _statement), _cancellation).ConfigureAwait(false);
    }

    /// <summary>Adds a change of the schema to the transaction.</summary>
    /// <param name="edit">Runs again after each wait for locks.</param>
    /// <returns>The tag.</returns>
    public async Task<string> ChangeAsync(IDatabaseHandle database, Action<SchemaDraft> edit, CancellationToken cancellation)
    {
        _held.Clear();
        var triggers = _statement is Truncate ? new TruncateTriggers(session, cancellation) : null;
        while (true)
        {
            using var host = session.HostOf(_statement, cancellation);
            var lowering = await PgLowering.OfAsync(_statement, _transaction.ContextOf(host), [.. portal.Prepared.Types], null).ConfigureAwait(false);
            var draft = new SchemaDraft(host.Session.CatalogOf(database), lowering)
            {
                User = RoutineRunner.UserOf(session.Caller),
                IsUser = name => session.Parts.FindUser(name) is not null,
            };
            edit(draft);
            TypePropagation.Apply(draft);
            PublicationDependencies.Apply(draft, _statement, session.Parts.Data.ClusterRuns);
            TemporaryDefinitions.Check(draft, _statement);
            ExportConflicts.Warn(draft);
            WarnOfWiderGrants(database, draft);
            var filters = await CheckFiltersAsync(database, draft, cancellation).ConfigureAwait(false);
            if (!filters.Exists(filter => draft.OldNames.ContainsKey(filter.Table))) RenameInPlace(database, draft);
            if (_statement is Drop { IsForced: true }) await session.Control.TerminateAllAsync(database.Name.Value).ConfigureAwait(false);
            var rows = new RowConsequences(draft, _transaction.Pending, table =>
                AvoidsRewrite(database, table) && !FilterDependencies.LacksColumn(filters, draft.Before.Table(table)));
            if (rows.FeatureNeedingUpgrade is { } feature && !session.Parts.Data.ClusterRuns(ClusterVersion.V040))
                throw PgError.NotServed($"{feature} while a member may run a release before 0.4.0", "upgrade and connect all nodes");
            if (rows.FirstExtendedFeature is { } extended && !session.Parts.Data.ClusterRuns(ClusterVersion.V040))
                throw PgError.NotServed($"{extended} while a member may run a release before 0.4.0", "upgrade and connect all nodes");
            if (rows.AddsCounters && !session.Parts.Data.ClusterRuns(ClusterVersion.V050))
                throw PgError.NotServed("a counter column while a member may run a release before 0.5.0", "upgrade and connect all nodes");
            foreach (var change in rows.Changed) TableOptions.RefuseShardedConversion(change, database.Engine.Catalog);
            if (rows.AddsLocalConstraints || rows.ConvertsTables) TableOptions.RefuseOtherReleases(session.Parts.Data.ClusterVersion, rows);
            var isPermanent = !rows.Names.All(draft.IsTemporary);
            if (isPermanent) _transaction.Pending.AdmitDefinition(database.Name);
            if (_statement is not Comment) session.Triggers.RefuseInUse(_statement.Tag, database.Name, rows.Names);
            if (isPermanent) await RequireRangeOwnersAsync(database, draft, rows, cancellation).ConfigureAwait(false);
            if (isPermanent && _held.Count == 0 && _transaction.Pending.Schema is null)
                await _transaction.Fences.RequireLostSchemaAsync(database, cancellation).ConfigureAwait(false);
            if (isPermanent && await LockAsync(database.Name, rows, cancellation).ConfigureAwait(false)) continue;
            if (triggers is not null && await triggers.FireBeforeAsync(draft).ConfigureAwait(false)) continue;
            if (rows.Names.Any()) await new PgRewrite(session, _statement, draft, cancellation).ApplyAsync(rows).ConfigureAwait(false);
            if (_statement is Drop { Kind: PgKind.Database }) await new SlotStore(session.Parts.Data, database).DropAllAsync().ConfigureAwait(false);
            foreach (var (state, words) in draft.Notices) Tell(state, words);
            if (triggers is not null) await triggers.FireAfterAsync().ConfigureAwait(false);
            return _statement is CreateTableAs { HasData: true } create && rows.Changed is not []
                ? await FillAsync(create, draft.Database, draft.NameFor(create.Name), portal.Values(lowering.Context)).ConfigureAwait(false) : _statement.Tag;
        }
    }

    /// <summary>Refuses to invalidate the sequence ranges of an absent node (ADR 71). A conversion needs all nodes anyway.</summary>
    private async Task RequireRangeOwnersAsync(IDatabaseHandle database, SchemaDraft draft, RowConsequences rows, CancellationToken cancellation)
    {
        if (rows.ConvertsTables) return;
        var (stored, sequences) = (database.Engine.Catalog, session.Parts.Data.Writes.Agreed!.Sequences);
        if (stored.HasLocalLocks && Core.Constraints.LocalSequence.FindInvalidated(stored.Schema, draft.Before, draft.Schema) is { } altered)
            await sequences.RequireAllNodesAsync(database, "alter", altered, cancellation).ConfigureAwait(false);
        foreach (var change in rows.Changed.Where(change => change.Before is null))
        {
            if (Core.Constraints.LocalSequence.FindRecreated(stored, draft.Schema, change.After) is { } recreated)
                await sequences.RequireAllNodesAsync(database, "re-create", recreated, cancellation).ConfigureAwait(false);
        }

        if (stored.HasLocalLocks && Core.Constraints.LocalSequence.FindNewlyAttached(stored.Schema, draft.Before, draft.Schema) is { } attached)
            await sequences.RequireAllNodesToAttachAsync(database, attached, cancellation).ConfigureAwait(false);
    }

    private async Task<string> MaintainAsync(Maintain maintain)
    {
        foreach (var table in TablesToVacuum(maintain).Where(table => !table.IsTemporary))
        {
            if (!(session.Caller.SuperUser || session.Caller.Role.MayStructure(table.Database)))
            {
                replies.Warning("01000", $"skipping \"{table.Name}\": VACUUM FULL needs a role with structure_user");
                continue;
            }

            var files = ((DatabaseHandle)_databases.Require(table.Database, 404)).DeletedData!;
            if (!await files.VacuumAsync(table.Definition.Id, _cancellation).ConfigureAwait(false))
                throw PgError.Of("53100", $"not enough free disk space to rewrite \"{table.Name}\"");
        }

        return maintain.Tag;
    }

    private List<PgTable> TablesToVacuum(Maintain maintain)
    {
        using var host = session.HostOf(_statement, _cancellation);
        var catalog = _transaction.ContextOf(host).Catalog;
        var named = maintain.Objects.ConvertAll(path => catalog.FindRelation(path) ?? throw catalog.Missing(path));
        foreach (var (relation, columns) in named.Zip(maintain.Columns))
        {
            if (columns.Find(name => name.Among([.. relation.Shape], column => column.Name) is []).Value is { } missing)
                throw PgError.Of("42703", $"column \"{missing}\" of relation \"{relation.Name}\" does not exist");
        }

        if (!maintain.IsFull) return [];
        return [.. named is [] ? catalog.Tables : named.OfType<PgTable>()];
    }

    private void Tell(string state, string words)
    {
        if (state is ['0', '1', ..]) replies.Warning(state, words);
        else replies.Remark(state, words);
    }

    /// <summary>Returns when this node has all that was decided for it. Null: it does not exist, and the statement has IF EXISTS.</summary>
    private async Task<IDatabaseHandle?> OpenDatabaseAsync()
    {
        DatabaseName name;
        using (var host = session.HostOf(_statement, _cancellation))
            name = new DatabaseName(Definitions.DatabaseOf(_statement, _transaction.ContextOf(host).Catalog));
        Admit(name);
        var isOwn = name.Value == _transaction.Settings.Database;
        if (_databases.Find(name) is null && _databases.WhyClosed(name) is null && !isOwn && _statement is not CreateDatabase)
        {
            var missing = DatabaseEdits.Missing(_statement switch { Drop drop => drop.Kind, Alter alter => alter.Kind, _ => PgKind.Schema }, name.Value);
            Tell("00000", _statement.IsConditional ? $"{missing.Message}, skipping" : throw missing);
            return null;
        }

        // The declaration of a database has no name, so this is its lock.
        if (_statement is CreateDatabase && !isOwn)
            await _transaction.Locks.LockTableAsync(name, new TableName(""), LockMode.AccessExclusive, _cancellation).ConfigureAwait(false);
        var (database, isNew) = _databases.Find(name) is { } found ? (found, false) : await _databases.CreateAsync(name).ConfigureAwait(false);
        if (isNew && !isOwn) await HideAsync(database).ConfigureAwait(false);
        // Applications repeat CREATE … IF NOT EXISTS at each start, also at a site without its link. An incomplete replica may lack declarations.
        if (!isOwn || !_statement.IsConditional || !database.Engine.Catalog.HasLocalLocks || !database.Replica().Allows(ReplicaUse.Copy))
            await _transaction.Locks.CatchUpAsync(name, _cancellation).ConfigureAwait(false);
        else if (_statement is Drop or Alter)
            await _transaction.Locks.TryAskLeaderAsync(_cancellation).ConfigureAwait(false);
        return database;
    }

    /// <summary>The rights are those that the operations on tables and databases need.</summary>
    private void Admit(DatabaseName database)
    {
        DatabaseLookup.RefuseOwnSchema(database);
        var (caller, isOwn) = (session.Caller, database.Value == _transaction.Settings.Database);

        // A schema hides a database of its name from the connections of its own database, so their writes to that one would come here.
        var hides = _statement is CreateDatabase { Name: var name } && name != database.Value && _databases.All.Any(other => other.Name.Value == name);
        var mayChange = (IsOfWholeDatabase && !isOwn) || hides ? caller.Role.StructureUser : caller.Role.MayStructure(database);
        if (database == DatabaseName.Mqtt || !(caller.SuperUser || mayChange))
            throw PgError.Of("42501", $"permission denied for schema {database}: {_statement.Tag} needs a role with structure_user");
        foreach (var operation in Definitions.OperationsFor(_statement)) SqlOperation.CheckListed(caller, operation);
    }

    /// <summary>A new database counts as dropped until its transaction commits, so a rollback leaves none behind.</summary>
    private async Task HideAsync(IDatabaseHandle database)
    {
        if (database.Engine.Catalog is not { Tables.Count: 0, Schema: { Declared.IsEmpty: true } empty }) return;
        var writes = session.Parts.Data.Writes.NewList();
        foreach (var write in PendingSchema.None.With(empty, empty.With(new DatabaseDeclaration { IsDropped = true })).Writes) writes.Add(write);
        await _transaction.Locks.CommitAsync(session.Caller, database, writes, isLast: false, _cancellation).ConfigureAwait(false);
    }

    /// <returns>False: the statement held all locks before it read the catalog.</returns>
    private async Task<bool> LockAsync(DatabaseName database, RowConsequences rows, CancellationToken cancellation)
    {
        var mode = ModeFor(rows);
        var ofParents = mode == LockMode.ShareUpdateExclusive ? LockMode.RowShare : LockMode.ShareRowExclusive;
        var wanted = rows.Names.Select(name => WantedLock.OfTable(database, new TableName(name), mode))
            .Concat(rows.Related.Select(name => WantedLock.OfTable(database, new TableName(name), ofParents)))
            .Concat(rows.Sources.Select(name => WantedLock.OfTable(database, new TableName(name), LockMode.AccessShare)))
            .Where(one => _transaction.Pending.Temporary is null || !TemporaryObjects.HasPrefix(one.Name.Table))
            .Where(one => _held.Add((one, _transaction.Locks.IsLocal(one)))).ToList();
        return wanted is not [] && await _transaction.Locks.TryTakeAsync(database, wanted, LockWait.Wait, cancellation).ConfigureAwait(false);
    }

    /// <summary>In PostgreSQL privileges move with a table, but here they stay with its name, and existing migrations rely on that.</summary>
    private void WarnOfWiderGrants(IDatabaseHandle database, SchemaDraft draft)
    {
        var changes = _transaction.Pending.Schema?.Changes ?? PendingSchema.None;
        foreach (var (to, current) in draft.OldNames)
        {
            if (changes.CommittedNameOf(current) is not { } from || database.Engine.Catalog.Schema.Table(from) is null) continue;
            foreach (var (name, role) in session.Parts.Roles())
            {
                if (!RenamedGrants.WouldGrow(role, database.Name, new TableName(from), new TableName(to))) continue;
                draft.Notices.Add(("01000", $"renaming \"{from}\" to \"{to}\" gives role \"{name}\" more access to its rows: "
                    + "permissions stay with a table's name, and alter_role changes them"));
            }
        }
    }

    private void RenameInPlace(IDatabaseHandle database, SchemaDraft draft)
    {
        // Conflicts with the snapshot of a transaction are found by the names that tables have in it.
        if (_transaction.Settings.ReadsOneMoment) return;
        foreach (var table in draft.OldNames.Keys.Select(draft.Table))
        {
            var isLarge = table is { Placement.IsByCluster: true, Life.Began: > 0 } && AvoidsRewrite(database, table.Life.Table);
            if (isLarge && session.Parts.Data.CanRenameInPlace(database.Name)) draft.Put(table.RenamedInPlace());
        }
    }

    private bool AvoidsRewrite(IDatabaseHandle database, string table) =>
        database.Engine.Catalog.Find(new TableName(table)) is { HasLocalConstraints: true }
        || (database.Engine.Counts.Rows.GetValueOrDefault(new TableName(table)) > MostRewrittenRows && session.Parts.Data.ClusterRuns(ClusterVersion.V040));

    /// <summary>Writers go on while a constraint is validated that already holds for their writes.</summary>
    private LockMode ModeFor(RowConsequences rows) => _statement switch
    {
        _ when rows.Rewritten is not [] => LockMode.AccessExclusive,
        CreateIndex { IsConcurrent: true } when !rows.AddsValidUniqueIndex => LockMode.ShareUpdateExclusive,
        Drop { IsConcurrent: true } => LockMode.ShareUpdateExclusive,
        Alter { Steps: [_, ..] steps } when steps.TrueForAll(step => step is PgAlteration.ValidateConstraint) =>
            rows.ValidatesUncommittedRows ? LockMode.ShareRowExclusive : LockMode.ShareUpdateExclusive,
        CreateIndex or Comment or TriggerDefinition.CreateTrigger or Alter { Steps: [SetTriggerMode] } => LockMode.ShareRowExclusive,
        _ => LockMode.AccessExclusive,
    };

    private async Task<string> FillAsync(CreateTableAs create, string database, string table, object?[] values)
    {
        PgName[] path = [new(database), new(table)];
        var insert = new PgStatement.Insert(new PgFrom.Table(0, path), [], create.Query, null)
        {
            Text = create.Text,
            Bytes = create.Bytes,
            Tables = [path, .. create.Tables],
            Sources = create.Sources,
            Names = create.Names,
            CommonNames = create.CommonNames,
            Parameters = create.Parameters,
            LocksRows = create.LocksRows,
            UsesSequences = create.UsesSequences,
        };
        var write = new PgWrite(session, new PgPrepared(insert, portal.Prepared.Types, null), values);
        var written = await _transaction.WriteAsync(write, isLast: false, _cancellation).ConfigureAwait(false);
        return $"SELECT {written.Tag.Split(' ')[^1]}";
    }
}
