namespace Harper.Bench.Scale;

/// <summary>Validates constraints of a table that has rows, drops a column of it, and renames it.</summary>
internal sealed class SchemaChanges : IScaleScenario
{
    private static readonly (string Name, string Statement)[] Steps =
    [
        ("set NOT NULL", "ALTER TABLE orders ALTER cents SET NOT NULL"),
        ("add a CHECK", "ALTER TABLE orders ADD CHECK (cents >= 0)"),
        ("add a foreign key", "ALTER TABLE orders ADD FOREIGN KEY (customer) REFERENCES customer"),
        ("rewrite the parent table", "ALTER TABLE customer ALTER visits TYPE text"),
        ("build a unique index", "CREATE UNIQUE INDEX CONCURRENTLY ON orders (note)"),
        ("add a unique index and write", "CREATE UNIQUE INDEX ON orders ((id + cents * 1e9)); UPDATE orders SET cents = 5 WHERE id = 0"),
        ("refer to a new table", "CREATE TABLE shop (id int PRIMARY KEY); ALTER TABLE orders ADD shop int REFERENCES shop"),
        ("write and rewrite the parent table", "INSERT INTO customer VALUES (-1); ALTER TABLE customer ALTER visits TYPE int USING 0"),
        ("drop a column", "ALTER TABLE orders DROP note"),
        ("rename a table", "ALTER TABLE orders RENAME TO purchases"),
    ];

    public string Name => "alter";

    public void Run(ScaleMeter meter, ScaleConnection sql, long size)
    {
        sql.CreateOrders(size);
        sql.Execute("CREATE TABLE customer (id int PRIMARY KEY, visits int)");
        sql.Insert("customer", 0, 1000, _ => "0");
        foreach (var (name, statement) in Steps) meter.Measure($"{name}, {size:n0} rows", 1, () => sql.Execute(statement));
        sql.Expect(size, "SELECT count(*) FROM purchases");
    }
}
