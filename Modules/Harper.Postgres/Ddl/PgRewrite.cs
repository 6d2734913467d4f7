using Harper.Actors.Data;
using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>Brings the rows of a transaction under a new schema: it rewrites the tables that need that, and hands the schema to the transaction.</summary>
internal sealed class PgRewrite(PgSession session, PgStatement statement, SchemaDraft draft, CancellationToken cancellation)
{
    private const int BatchRows = 1000, BatchBytes = 1 << 20;

    private readonly PgTransaction _transaction = session.Transaction;
    private readonly DatabaseName _database = draft.Stored.Database;

    public async Task ApplyAsync(RowConsequences rows)
    {
        await _transaction.Large.CheckDeferredAsync(session.Caller, rows.Affects, cancellation).ConfigureAwait(false);
        try
        {
            await RewriteAsync(rows).ConfigureAwait(false);
            foreach (var table in rows.Reindexed) await _transaction.Large.ReindexAsync(_database, table, session.Caller, cancellation).ConfigureAwait(false);

            // The check of a foreign key can meet the write intents of another transaction, and then waits for it.
            var validated = await Restarts.RunAsync<PendingRows>(session.Parts, _transaction, _ => new(Validate(rows)), cancellation).ConfigureAwait(false);
            _transaction.Define(validated);
        }
        catch (OperationError broken) when (broken.Violation is not null)
        {
            foreach (var change in rows.Changed) RefuseConcurrentDdl(change.Before);
            using var host = session.HostOf(statement, cancellation);
            throw Violations.OfStoredRows(broken, _transaction.ContextOf(host), draft.Schema.Table(broken.Violation.Table));
        }
    }

    /// <summary>A local lock does not stop DDL on other nodes. The commit would fail, and until then the rows have other columns than expected.</summary>
    private void RefuseConcurrentDdl(TableDeclaration? table)
    {
        if (table is not { Placement.HasLocalConstraints: true, RowKey: var key }) return;
        var expected = _transaction.Pending.Schema?.Changes.BaseVersionOf(key) ?? draft.Before.Versions.GetValueOrDefault(key);
        var stored = session.Parts.Data.Databases.Require(_database, 404).Engine.Catalog.Schema;
        if (stored.Versions.GetValueOrDefault(key) != expected) throw PgTransaction.Overtaken();
    }

    /// <summary>A stage has judged all but the foreign keys. The leader validates again only if rows have changed since this snapshot.</summary>
    private Attempt<PendingRows> Validate(RowConsequences rows)
    {
        // The version is read first, so that the snapshot has at least that.
        var engine = session.Parts.Data.Databases.Require(_database, 404).Engine;
        var version = AgreedOrigin.LatestIn(engine.Positions.Through);
        var pending = _transaction.Pending;
        using var host = WholeTable.OpenHost(session, statement, cancellation);
        var constraints = new PgConstraints(_database, _transaction.ContextOf(host));
        var validation = new RowValidation(draft, rows, constraints.Rows, engine.Catalog.Schema, version);
        var changes = validation.Run(pending.Schema?.Changes ?? PendingSchema.None);
        var now = (session.Parts.Sql.Time.GetUtcNow() - DateTimeOffset.UnixEpoch).TotalMilliseconds;
        return new(pending.Under(_database, changes.WithValidationTime(now), []));
    }

    /// <summary>A deferred check knows its row by the present columns, so it cannot wait until they have changed.</summary>
    private async Task<PendingRows> WithoutChecksOfAsync(HashSet<TableName> tables)
    {
        var due = _transaction.Pending.Deferred.Waiting.Where(check => tables.Contains(check.Change.Table.Name)).Select(check => check.Constraint);
        if (due.Distinct().ToList() is not [_, ..] names) return _transaction.Pending;
        // The leader will not check local constraints again, so these checks need their locks.
        if (_transaction.Pending.Deferred.Waiting.Exists(check => check.Change.Table.HasLocalConstraints))
        {
            return await PgConstraintModes.CheckAsync(session.Parts, _transaction, session.Caller, _transaction.Pending, names, cancellation)
                .ConfigureAwait(false);
        }

        using var host = WholeTable.OpenHost(session, statement, cancellation);
        var constraints = new PgConstraints(_database, _transaction.ContextOf(host));
        constraints.JudgeDeferred(names);
        return _transaction.Pending with { Deferred = constraints.Rows.Pending.Deferred };
    }

    private async Task RewriteAsync(RowConsequences rows)
    {
        var pending = await WithoutChecksOfAsync([.. rows.Folded, .. rows.Kept]).ConfigureAwait(false);
        var changes = pending.Schema?.Changes ?? PendingSchema.None;
        foreach (var (to, from) in draft.OldNames) changes = changes.HavingRenamed(from, to);
        foreach (var (_, table) in rows.Changed.Where(change => change.Before?.Name != change.After.Name))
            await _transaction.Fences.ReuseNameAsync(_database, table, session.Caller, cancellation).ConfigureAwait(false);
        foreach (var change in rows.Defaulted) await StoreDefaultsAsync(change).ConfigureAwait(false);
        foreach (var (_, table) in rows.Changed.Except(rows.Rewritten)
            .Where(change => change is { DropsColumns: true, After.Placement.HasLocalConstraints: true }))
            draft.Put(draft.Table(table.Name) with { ColumnDrop = _transaction.Replication.ColumnDropIn(_database) });
        var temporary = new TemporaryRewrite(session);
        foreach (var change in rows.Rewritten)
        {
            var life = change.Before!.Life;
            var fencedAt = await _transaction.Fences.CreateAsync(_database, life.Table, session.Caller, cancellation).ConfigureAwait(false);
            RefuseConcurrentDdl(change.Before);
            _transaction.Replication.RefuseMergedRows(_database, change.Before, pending);
            if (life is { Began: 0, Stage: null } && !rows.Folded.Contains(new TableName(change.Before.Name)))
            {
                draft.Put(change.After.Emptied());
                continue;
            }

            if (change.After.IsTemporary)
            {
                await CopyAsync(change, (row, _) => temporary.AddAsync(change.After.Name, row)).ConfigureAwait(false);
                draft.Put(change.After.Emptied());
                continue;
            }

            if (life.Began != 0) _transaction.Isolation?.RefuseOutdatedWrites(_database, new TableName(change.Before.Name), pending);
            var stage = _transaction.BeginStage(_database, change.After, session.Caller);
            await CopyAsync(change, stage.AddAsync).ConfigureAwait(false);
            draft.Put(await stage.FinishAsync().ConfigureAwait(false));
            if (life.Began != 0) changes = changes.HavingRead(life.Table, fencedAt ?? stage.ReadAt);
        }

        PublicationDependencies.MarkRewrites(draft, rows);
        foreach (var (before, after) in rows.Changed)
            if (before is not null && rows.Written.Contains(before.Name)) pending = pending.UnderFormOf(before, after);
        _transaction.Define(pending.Under(_database, changes.With(draft.Before, draft.Schema), rows.Folded));
        temporary.Finish(_database, statement, cancellation);
    }

    private async Task StoreDefaultsAsync(TableChange change)
    {
        using var whole = WholeTable.OpenHost(session, statement, cancellation);
        var table = (PgTable)_transaction.ContextOf(whole).Catalog.Find([new PgName(_database.Value), new PgName(change.Before!.Name)])!;
        using var own = session.HostOf(statement, cancellation);
        var lowering = await PgLowering.OfAsync(statement, _transaction.ContextOf(own), [], []).ConfigureAwait(false);

        var rows = await WholeTable.RowsAsync(whole, table, _transaction.Pending.Of(table)).Take(1).Select(found => new RowAtHand(found.Item1, []))
            .ToListAsync(cancellation).ConfigureAwait(false);
        var after = change.After;
        if (after.Placement.HasLocalConstraints)
        {
            // Other nodes may have rows even if this one has none. NOT NULL is validated afterwards.
            rows = [new RowAtHand(EncodedRecord.Empty, [])];
            after = after with { Columns = [.. after.Columns.Select(column => column with { IsRequired = false })] };
        }

        // The defaults are constant, so the rewrite of one row gives those of all.
        await foreach (var sample in new RewrittenRows(draft, change with { After = after }, table).OfAsync(rows, 0, lowering).ConfigureAwait(false))
        {
            foreach (var column in change.After.Columns.Where(column => column.Number > change.Before.LastColumn))
            {
                var value = StoredValues.In(sample, column.Name);
                if (!StoredValues.IsNull(value)) draft.Put(change.After.Name, column with { MissingValue = Convert.ToBase64String(value.Span) });
            }
        }
    }

    private async Task CopyAsync(TableChange change, Func<EncodedRecord, double?, ValueTask> add)
    {
        using var host = WholeTable.OpenHost(session, statement, cancellation);
        var table = (PgTable)_transaction.ContextOf(host).Catalog.Find([new PgName(_database.Value), new PgName(change.Before!.Name)])!;
        var (rewritten, done, batch, bytes) = (new RewrittenRows(draft, change, table), 0L, new List<RowAtHand>(), 0L);
        List<double?> expiries = [];
        await foreach (var (row, expiresAt) in WholeTable.RowsAsync(host, table, _transaction.Pending.Of(table)).ConfigureAwait(false))
        {
            batch.Add(new RowAtHand(row, []));
            expiries.Add(expiresAt);
            if ((bytes += row.Values.Length) >= BatchBytes || batch.Count == BatchRows) await FlushAsync().ConfigureAwait(false);
        }

        await FlushAsync().ConfigureAwait(false);
        rewritten.Finish(done);

        async Task FlushAsync()
        {
            var calls = new SequenceCalls(session, mayWrite: true);
            var computed = await calls.RunAsync(() => ComputeAsync(calls), cancellation).ConfigureAwait(false);
            foreach (var (row, expiresAt) in computed.Zip(expiries)) await add(row, expiresAt).ConfigureAwait(false);
            (done, batch, expiries, bytes) = (done + batch.Count, [], [], 0);

            // A rewrite takes as long as its table is large, so only each batch has a deadline.
            host.RenewDeadline();
        }

        // The caller has written these expressions, so they are computed with the caller's rights.
        async Task<List<EncodedRecord>> ComputeAsync(SequenceCalls calls)
        {
            using var own = session.HostOf(statement, cancellation);
            var context = _transaction.ContextOf(own);
            context.Sequences = calls;
            var lowering = await PgLowering.OfAsync(statement, context, [], []).ConfigureAwait(false);
            return await rewritten.OfAsync(batch, done, lowering).ToListAsync(cancellation).ConfigureAwait(false);
        }
    }
}
