namespace Harper.Bench.Scale;

/// <summary>Inserts, reads the catalog and creates tables in a database that has many.</summary>
internal sealed class ManyTables : IScaleScenario
{
    private const int RowsPerTable = 5000, MaxRuns = 2000, NewTables = 10;

    public string Name => "tables";

    public void Run(ScaleMeter meter, ScaleConnection sql, long size)
    {
        var tables = (int)Math.Max(1, size / RowsPerTable);
        for (var table = 0; table < tables; table++) Create(table);
        var runs = (int)Math.Min(size, MaxRuns);
        meter.Repeat($"insert, {tables:n0} tables", runs, run => sql.Execute($"INSERT INTO t0 (name) VALUES ('name {run}')"));
        meter.Repeat($"columns of a table, {tables:n0} tables", Math.Max(1, runs / 10),
            _ => sql.Expect(3, "SELECT count(*) FROM pg_attribute WHERE attrelid = 't0'::regclass AND attnum > 0"));
        meter.Repeat($"create a table, {tables:n0} tables", NewTables, run => Create(tables + run));

        void Create(int table) =>
            sql.Execute($"CREATE TABLE t{table} (id serial PRIMARY KEY, name text UNIQUE, parent int REFERENCES t{table / 10 * 10})");
    }
}
