namespace Harper.Bench.Scale;

/// <summary>Finds the oldest of a hundred jobs after many others were deleted.</summary>
internal sealed class QueueHead : IScaleScenario
{
    private const int Waiting = 100, BatchJobs = 2000, MaxRuns = 4000;

    public string Name => "queue";

    public void Run(ScaleMeter meter, ScaleConnection sql, long size)
    {
        sql.Execute("CREATE TABLE job (id bigint PRIMARY KEY, due bigint)");
        sql.Execute("CREATE INDEX ON job (due)");
        sql.Insert("job", 0, Waiting, id => $"{id}");
        for (var done = 0L; done < size; done += BatchJobs)
        {
            var head = Math.Min(done + BatchJobs, size);
            sql.Insert("job", done + Waiting, head + Waiting, id => $"{id}");
            sql.Execute($"DELETE FROM job WHERE id >= {done} AND id < {head}");
        }

        meter.Target.Maintain();
        var runs = (int)Math.Min(size, MaxRuns);
        meter.Repeat($"queue head by key, {size:n0} jobs", runs, _ => sql.Expect(size, "SELECT id FROM job ORDER BY id LIMIT 1"));
        meter.Repeat($"queue head by index, {size:n0} jobs", runs, _ => sql.Expect(size, "SELECT id FROM job ORDER BY due LIMIT 1"));
    }
}
