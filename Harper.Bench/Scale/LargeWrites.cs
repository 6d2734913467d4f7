namespace Harper.Bench.Scale;

/// <summary>Loads, updates and deletes the rows of a table, each in one statement.</summary>
internal sealed class LargeWrites : IScaleScenario
{
    private const int MaxAddedRows = 80_000;

    public string Name => "large";

    public void Run(ScaleMeter meter, ScaleConnection sql, long size)
    {
        sql.CreateOrders(0);
        var added = Math.Min(size, MaxAddedRows);
        var all = size + added;
        meter.Measure($"COPY of {size:n0} rows", 1, () => Copy(0, size));
        meter.Measure($"COPY of {added:n0} rows into {size:n0}", 1, () => Copy(size, all));
        meter.Measure($"UPDATE of {all:n0} rows", 1, () => sql.Execute("UPDATE orders SET cents = cents + 1"));
        sql.Expect(all, "SELECT count(*) FROM orders WHERE cents = id % 9973 + 1");
        meter.Measure($"DELETE of {size:n0} rows", 1, () => sql.Execute($"DELETE FROM orders WHERE id < {size}"));
        sql.Expect(added, "SELECT count(*) FROM orders");

        sql.Execute("CREATE TABLE item (id bigint PRIMARY KEY, parent bigint REFERENCES orders ON DELETE CASCADE)");
        meter.Measure($"INSERT SELECT of {size:n0} rows with a foreign key", 1, () =>
            sql.Execute($"INSERT INTO item SELECT id, {size} FROM generate_series(1, {size}) id"));
        meter.Measure($"cascade to {size:n0} rows", 1, () => sql.Execute($"DELETE FROM orders WHERE id = {size}"));
        sql.Expect(0, "SELECT count(*) FROM item");

        void Copy(long from, long to) =>
            sql.Copy("orders", Enumerable.Sequence(from, to - 1, 1L).Select(id => $"{id}\t{id % 1000}\t{id % 9973}\tnote {id}\n"));
    }
}
