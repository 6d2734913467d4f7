namespace Harper.Bench.Scale;

/// <summary>Reads and updates random rows by their primary key.</summary>
internal sealed class KeyAccess : IScaleScenario
{
    private const int MaxRuns = 2000;

    public string Name => "keys";

    public void Run(ScaleMeter meter, ScaleConnection sql, long size)
    {
        sql.CreateOrders(size);
        meter.Target.Maintain(freesSpace: false);
        var random = new Random(1);
        var runs = (int)Math.Min(size, MaxRuns);
        meter.Repeat($"read by key, {size:n0} rows", runs, _ =>
        {
            var id = random.NextInt64(size);
            sql.Expect(id % 1000, $"SELECT customer FROM orders WHERE id = {id}");
        });
        meter.Repeat($"update by key, {size:n0} rows", runs,
            run => sql.Expect(run, $"UPDATE orders SET cents = {run} WHERE id = {random.NextInt64(size)} RETURNING cents"));
    }
}
