using Harper.Actors.Operations;
using Harper.Actors.Operations.Sql;
using Harper.Core.Reading;
using Harper.Core.Search;
using Harper.Core.Sql;
using Harper.Core.Sql.Postgres;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>Reads a table for its next life. Neither the moment of the transaction nor a rule by row may leave a row out.</summary>
internal static class WholeTable
{
    public static SqlHost OpenHost(PgSession session, PgStatement statement, CancellationToken cancellation)
    {
        var superUser = new Caller(session.Caller.User, SuperUser: true);
        return TransactionHosts.Open(session.Parts, superUser, statement.Text, session.Transaction.Pending, cancellation);
    }

    /// <summary>The stored rows that the transaction has not written, and then its own.</summary>
    public static async IAsyncEnumerable<(EncodedRecord Row, double? ExpiresAt)> RowsAsync(SqlHost host, PgTable table, PendingTable pending)
    {
        var (own, key, shapes) = (pending.Rows, table.Definition.PrimaryKey, new ShapeCache());
        var hasLongTexts = host.Scope.View(table.Database).HasBlobs;
        var stored = host.SearchAsync(table.Database, table.Definition.Name, new SearchQuery(null)).Select(found => (found.Record, found.ExpiresAt));
        var rows = WriteOverlay.ScanAsync(stored, found => table.ValueOf(found.Record, key)!, own, record => (record, null));
        await foreach (var (row, expiresAt) in rows.ConfigureAwait(false))
            yield return (hasLongTexts ? Whole(row) : row with { Values = row.Values.ToArray() }, expiresAt);
        foreach (var row in pending.Unseen.Values) yield return (hasLongTexts ? Whole(row) : row, null);

        // A long text lies beside its row, and goes with the life that ends.
        EncodedRecord Whole(EncodedRecord row)
        {
            var whole = new RecordBuilder(shapes);
            foreach (var name in row.Shape.Names) whole.Set(name, SqlCodec.Encode(table.ValueOf(row, name)));
            return whole.Build();
        }
    }
}
