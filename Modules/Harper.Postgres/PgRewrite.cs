using Harper.Actors.Agreement;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Sql;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql;
using Harper.Core.Sql.Postgres;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>Brings the rows of a transaction under a new schema: it rewrites the tables that need that, and hands the schema to the transaction.</summary>
internal sealed class PgRewrite(PgSession session, PgStatement statement, SchemaDraft draft, CancellationToken cancellation)
{
    private const int BatchRows = 1000, BatchBytes = 1 << 20;

    private readonly PgTransaction _transaction = session.Transaction;
    private readonly DatabaseName _database = draft.Stored.Database;
    private readonly ShapeCache _shapes = new();

    public async Task ApplyAsync(RowConsequences rows)
    {
        var changes = _transaction.Pending.Schema?.Changes ?? PendingSchema.None;
        foreach (var change in rows.Rewritten)
        {
            var life = change.Before!.Life;
            if (life is { Began: 0, Stage: null } && !rows.Folded.Contains(new TableName(change.Before.Name)))
            {
                draft.Put(change.After.Emptied());
                continue;
            }

            var stage = _transaction.BeginStage(_database, change.After, session.Caller);
            await CopyAsync(change, stage).ConfigureAwait(false);
            draft.Put(await stage.FinishAsync().ConfigureAwait(false));
            if (life.Began != 0) changes = changes.HavingRead(life.Table, stage.ReadAt);
        }

        _transaction.Define(_transaction.Pending.Under(_database, changes.With(draft.Before, draft.Schema), rows.Folded));
    }

    /// <summary>It reads the present rows, and all of them: neither the moment of the transaction nor a rule by row may leave one out.</summary>
    private SqlHost OpenHost()
    {
        var host = SqlHost.Of(statement.Text, null, session.Parts.Data, new Caller(session.Caller.User, SuperUser: true), session.Parts.Sql);
        host.Session.PendingSchema = _transaction.Pending.Schema;
        host.Begin(cancellation);
        return host;
    }

    private async Task CopyAsync(TableChange change, TableStage stage)
    {
        using var host = OpenHost();
        var context = _transaction.ContextOf(host);
        var table = (PgTable)context.Catalog.Find([new PgName(_database.Value), new PgName(change.Before!.Name)])!;
        var (rewritten, batch, bytes) = (new RewrittenRows(draft, change, table), new List<RowAtHand>(), 0L);
        await foreach (var row in RowsAsync(host, table).ConfigureAwait(false))
        {
            batch.Add(new RowAtHand(row, []));
            if ((bytes += row.Values.Length) >= BatchBytes || batch.Count == BatchRows) await FlushAsync().ConfigureAwait(false);
        }

        await FlushAsync().ConfigureAwait(false);
        rewritten.Finish();

        async Task FlushAsync()
        {
            var lowering = await PgLowering.OfAsync(statement, context, [], []).ConfigureAwait(false);
            await foreach (var row in rewritten.OfAsync(batch, lowering).ConfigureAwait(false)) await stage.AddAsync(row).ConfigureAwait(false);
            (batch, bytes) = ([], 0);

            // A rewrite takes as long as its table is large, so only each batch has a deadline.
            host.Begin(cancellation);
            host.Session.RenewDeadline();
        }
    }

    /// <summary>The stored rows that the transaction has not written, and then its own.</summary>
    private async IAsyncEnumerable<EncodedRecord> RowsAsync(SqlHost host, PgTable table)
    {
        var (own, key) = (_transaction.Pending.Of(table).Rows, table.Definition.PrimaryKey);
        var hasLongTexts = host.Scope.View(_database).HasBlobs;
        await foreach (var found in host.SearchAsync(_database, table.Definition.Name, new SearchQuery(null)).ConfigureAwait(false))
        {
            if (own.IsEmpty || !own.ContainsKey(table.ValueOf(found.Record, key)!))
                yield return hasLongTexts ? Whole(found.Record) : found.Record with { Values = found.Record.Values.ToArray() };
        }

        foreach (var row in own.Values.OfType<EncodedRecord>()) yield return hasLongTexts ? Whole(row) : row;

        // A long text lies beside its row, and goes with the life that ends.
        EncodedRecord Whole(EncodedRecord row)
        {
            var whole = new RecordBuilder(_shapes);
            foreach (var name in row.Shape.Names) whole.Set(name, SqlCodec.Encode(table.ValueOf(row, name)));
            return whole.Build();
        }
    }
}
