namespace Harper.Bench.Scale;

/// <summary>Adds a column with a constant default to a table that has rows.</summary>
internal sealed class AddedColumn : IScaleScenario
{
    public string Name => "column";

    public void Run(ScaleMeter meter, ScaleConnection sql, long size)
    {
        sql.CreateOrders(size);
        meter.Measure($"add a column, {size:n0} rows", 1, () => sql.Execute("ALTER TABLE orders ADD priority int NOT NULL DEFAULT 7"));
        sql.Expect(7, $"SELECT priority FROM orders WHERE id = {size - 1}");
    }
}
