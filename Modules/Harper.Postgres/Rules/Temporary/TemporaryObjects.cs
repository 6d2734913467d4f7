using System.Collections.Immutable;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Postgres;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// The temporary tables, views and sequences of a session, with their rows (ADR 57). They are a schema change and buffered writes that are
/// never stored. It is immutable, so a rollback returns to an earlier one.
/// </summary>
internal sealed record TemporaryObjects(DatabaseName Database)
{
    /// <summary>A session sees only its own temporary schema, so all have the same number.</summary>
    public const string Alias = "pg_temp", SchemaName = "pg_temp_1", Prefix = SchemaName + ".";

    /// <summary>About what the trees take for one version of a row.</summary>
    private const int RowBytes = 300;

    /// <summary>A table keeps so many bytes of dead row versions besides as many as its live rows take.</summary>
    private const int DeadBytes = 256 << 10;

    public DatabaseSchema Schema { get; private init; } = DatabaseSchema.None;

    /// <summary>Adds <see cref="Schema"/> to the catalog of the database.</summary>
    public PendingSchema Overlay { get; private init; } = PendingSchema.None;

    /// <summary>The memory that the rows take.</summary>
    public long Bytes { get; private init; }

    public IEnumerable<TableName> WrittenTables => Tables.Keys;

    private ImmutableDictionary<TableName, Table> Tables { get; init; } = [];

    /// <summary>Is shared by all versions that descend from one <see cref="In"/>.</summary>
    private object Lineage { get; } = new();

    /// <summary>The size of all rows that were ever written in its lineage.</summary>
    private long WrittenBytes { get; init; }

    /// <summary>An upper bound on the memory of several versions. Each shares with the one before it all rows that were not written since.</summary>
    public static long BytesOf(IEnumerable<TemporaryObjects?> versions)
    {
        var bytes = 0L;
        foreach (var lineage in versions.OfType<TemporaryObjects>().GroupBy(version => version.Lineage))
        {
            var counted = 0L;
            foreach (var version in lineage.OrderBy(one => one.WrittenBytes).ThenByDescending(one => one.Bytes))
            {
                bytes += Math.Min(version.Bytes, version.WrittenBytes - counted);
                counted = version.WrittenBytes;
            }
        }

        return bytes;
    }

    public static TemporaryObjects In(DatabaseName database) =>
        new TemporaryObjects(database).With(DatabaseSchema.None.With(new DatabaseDeclaration { Name = Prefix }));

    public static bool HasPrefix(string storedName) => storedName.StartsWith(Prefix, StringComparison.Ordinal);

    public PendingTable? RowsOf(DatabaseName database, TableName table) => database == Database ? Tables.GetValueOrDefault(table)?.Content : null;

    /// <param name="key">The value of the row's key.</param>
    public TemporaryObjects With(TableName name, object key, RowForm version)
    {
        var before = Tables.GetValueOrDefault(name) ?? new Table(PendingTable.None with { Recent = new RecentRows() }, 0, 0);
        var after = before.With(key, version);
        var bytes = Bytes + after.LiveBytes - before.LiveBytes;
        if (bytes > PgLimits.TemporaryBytes)
            throw PgError.Of("54000", $"the temporary tables of a session take at most {PgLimits.TemporaryBytes >> 20} MiB: use a permanent table");
        return this with { Tables = Tables.SetItem(name, after), Bytes = bytes, WrittenBytes = WrittenBytes + Table.SizeOf(version.Record) };
    }

    public TemporaryObjects With(List<SchemaRow> changes) =>
        changes is [] ? this : With(changes.Aggregate(Schema, (schema, row) => schema.Replace(row.Key, row.Declaration)));

    public TemporaryObjects WithoutRowsOf(IEnumerable<TableName> names)
    {
        var tables = Tables.RemoveRange(names);
        return tables.Count == Tables.Count ? this : this with { Tables = tables, Bytes = tables.Values.Sum(table => table.LiveBytes) };
    }

    /// <summary>Takes the ON COMMIT actions. Returns null if no object is left.</summary>
    public TemporaryObjects? AfterCommit()
    {
        var emptied = Schema.Tables.Where(table => table.OnCommit != OnCommitAction.PreserveRows).ToList();
        var schema = emptied.Where(table => table.OnCommit == OnCommitAction.Drop)
            .Aggregate(Schema, (all, table) => WithoutReaders(all.DropTable(table.Name), table.Name));
        if (schema.Declared.Count == 1) return null;
        return (ReferenceEquals(schema, Schema) ? this : With(schema)).WithoutRowsOf(emptied.Select(table => new TableName(table.Name)));
    }

    private static DatabaseSchema WithoutReaders(DatabaseSchema schema, string relation) =>
        ViewEdits.Readers(schema, relation).Aggregate(schema, (all, view) => WithoutReaders(all.Without(view), view.Name));

    private TemporaryObjects With(DatabaseSchema schema) => schema.Declared.Count - 1 > PgLimits.TemporaryRelations
        ? throw PgError.Of("54000", $"a session has at most {PgLimits.TemporaryRelations} temporary tables, views and sequences: drop some")
        : this with { Schema = schema, Overlay = PendingSchema.None.With(DatabaseSchema.None, schema) };

    /// <param name="AllBytes">Includes the dead versions, by which constraints still look rows up.</param>
    private sealed record Table(PendingTable Content, long LiveBytes, long AllBytes)
    {
        public Table With(object key, RowForm version)
        {
            var live = LiveBytes + SizeOf(version.Record) - SizeOf(Content.Rows.GetValueOrDefault(key));
            var all = AllBytes + Math.Max(RowBytes, SizeOf(version.Record));
            var others = Content.Rows.Remove(key);
            var next = Content with { Rows = version.Record is null ? others : others.Add(key, version.Record), Forms = Content.Forms.Add(version) };
            if (all <= (2 * live) + DeadBytes) return new Table(next, live, all);
            return new Table(next with { Forms = [.. next.LastForms().Where(form => form.Record is not null)], Recent = new RecentRows() }, live, live);
        }

        public static long SizeOf(EncodedRecord? row) => row is { } present ? RowBytes + present.Values.Length : 0;
    }
}
