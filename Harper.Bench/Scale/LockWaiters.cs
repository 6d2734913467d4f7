using Harper.Bench.Systems;

namespace Harper.Bench.Scale;

/// <summary>Measures what a second costs in which sessions wait for one row.</summary>
internal sealed class LockWaiters : IScaleScenario
{
    /// <summary>PostgreSQL takes 100 connections by default.</summary>
    private const int MaxWaiters = 80, RowsPerWaiter = 12_500, Seconds = 3;

    private const string Update = "UPDATE counter SET n = n + 1 WHERE id = 1";

    public string Name => "waiters";

    public void Run(ScaleMeter meter, ScaleConnection sql, long size)
    {
        var count = (int)Math.Clamp(size / RowsPerWaiter, 1, MaxWaiters);
        sql.Execute("CREATE TABLE counter (id int PRIMARY KEY, n int)");
        sql.Execute("INSERT INTO counter VALUES (1, 0)");
        sql.Execute($"BEGIN; {Update}");
        meter.Measure("one second, no waiters", Seconds, Pause);
        var waiters = Enumerable.Range(0, count).Select(_ => StartWaiter(new ScaleConnection(meter.Target))).ToArray();
        Wait.Until("all sessions wait", TimeSpan.FromMinutes(1), () => sql.Scalar("SELECT count(*) FROM pg_locks WHERE NOT granted") >= count, pauseMs: 100);
        meter.Measure($"one second, {count} waiters", Seconds, Pause);
        sql.Execute("COMMIT");
        Task.WaitAll(waiters);
        sql.Expect(count + 1, "SELECT n FROM counter");
    }

    private static void Pause() => Thread.Sleep(TimeSpan.FromSeconds(Seconds));

    private static Task StartWaiter(ScaleConnection sql) => Task.Factory.StartNew(
        () =>
        {
            using (sql) sql.Execute(Update);
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
