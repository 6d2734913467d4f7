namespace Harper.Bench.Scale;

/// <summary>Builds an index on a table that has rows.</summary>
internal sealed class IndexBuild : IScaleScenario
{
    public string Name => "index";

    public void Run(ScaleMeter meter, ScaleConnection sql, long size)
    {
        sql.CreateOrders(size);
        meter.Measure($"build an index, {size:n0} rows", 1, () => sql.Execute("CREATE INDEX CONCURRENTLY ON orders (note)"));
        sql.Expect(size - 1, $"SELECT id FROM orders WHERE note = 'note {size - 1}'");
    }
}
