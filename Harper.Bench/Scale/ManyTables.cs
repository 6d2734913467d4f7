namespace Harper.Bench.Scale;

/// <summary>Inserts, reads the catalog and runs DDL in a database with many schemas of ten tables. A million rows stand for 2,000 tables.</summary>
internal sealed class ManyTables : IScaleScenario
{
    private const int RowsPerTable = 500, TablesPerSchema = 10, FewTables = 20, MaxTables = 2000, Runs = 100;

    public string Name => "tables";

    public void Run(ScaleMeter meter, ScaleConnection sql, long size)
    {
        var created = 0;
        foreach (var tables in new[] { FewTables, (int)Math.Clamp(size / RowsPerTable, FewTables, MaxTables) }.Distinct())
        {
            for (; created < tables; created++)
            {
                var (schema, table) = Math.DivRem(created, TablesPerSchema);
                if (table == 0) sql.Execute($"CREATE SCHEMA s{schema}");
                Create(sql, $"s{schema}", $"t{table}");
            }

            Measure(meter, sql, tables);
        }
    }

    private static void Measure(ScaleMeter meter, ScaleConnection sql, int tables)
    {
        meter.Repeat($"insert, {tables:n0} tables", 10 * Runs, run => sql.Execute($"INSERT INTO s0.t0 (name) VALUES ('{tables} {run}')"));
        meter.Repeat($"columns of a table, {tables:n0} tables", 5 * Runs, _ => ReadColumns());
        meter.Repeat($"create, alter and drop a table, {tables:n0} tables", Runs, _ =>
        {
            Create(sql, "s1", "other");
            sql.Execute("ALTER TABLE s1.other ADD note text");
            sql.Execute("DROP TABLE s1.other");
        });
        meter.Repeat($"DDL, then columns of a table, {tables:n0} tables", Runs, run =>
        {
            sql.Execute($"COMMENT ON TABLE s1.t0 IS '{run}'");
            ReadColumns();
        });
        meter.Repeat($"pg_dump of one schema, {tables:n0} tables", 2, _ => TableDump.Expect(
            TablesPerSchema, meter.Target, line => line.StartsWith("CREATE TABLE", StringComparison.Ordinal), "--schema-only", "--schema=s0"));
        meter.Measure($"pg_dump of all {tables:n0} tables", 1, () =>
            TableDump.Expect(tables, meter.Target, line => line.StartsWith("COPY s", StringComparison.Ordinal)));

        void ReadColumns() => sql.Expect(3, "SELECT count(*) FROM pg_attribute WHERE attrelid = 's0.t0'::regclass AND attnum > 0");
    }

    private static void Create(ScaleConnection sql, string schema, string table) =>
        sql.Execute($"CREATE TABLE {schema}.{table} (id serial PRIMARY KEY, name text UNIQUE, parent int REFERENCES {schema}.t0)");
}
