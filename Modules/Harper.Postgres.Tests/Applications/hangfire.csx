// Hangfire's steps for JobQueueSpecs.
using Hangfire;
using Hangfire.Logging;
using Hangfire.PostgreSql;
using Hangfire.PostgreSql.Factories;
using Npgsql;

var options = new PostgreSqlStorageOptions
{
    PrepareSchemaIfNecessary = args[0] == "enqueue",
    EnableLongPolling = true,
    QueuePollInterval = TimeSpan.FromSeconds(1),

    // The defaults would keep the jobs and locks of a killed node for half an hour.
    InvisibilityTimeout = TimeSpan.FromSeconds(30),
    DistributedLockTimeout = TimeSpan.FromSeconds(30),
};
GlobalConfiguration.Configuration.UseColouredConsoleLogProvider(LogLevel.Error);
JobStorage.Current = new PostgreSqlStorage(new NpgsqlConnectionFactory(Jobs.Connection, options), options);
var count = int.Parse(args[1]);
switch (args[0])
{
    case "enqueue":
        BackgroundJob.ContinueJobWith(BackgroundJob.Enqueue(() => Jobs.Run(1)), () => Jobs.Run(2));
        BackgroundJob.Schedule(() => Jobs.Run(3), TimeSpan.FromSeconds(1));
        BackgroundJob.Delete(BackgroundJob.Enqueue(() => Jobs.Run(-1)));
        RecurringJob.AddOrUpdate("report", () => Jobs.Run(4), Cron.Never());
        RecurringJob.TriggerJob("report");
        Parallel.For(5, count + 1, new ParallelOptions { MaxDegreeOfParallelism = 8 }, number => BackgroundJob.Enqueue(() => Jobs.Run(number)));
        break;
    case "work":
        using (new BackgroundJobServer(new BackgroundJobServerOptions { WorkerCount = 4, SchedulePollingInterval = TimeSpan.FromSeconds(1) }))
        {
            const string open = "SELECT 1 FROM hangfire.job WHERE statename IN ('Awaiting', 'Scheduled', 'Enqueued', 'Processing') LIMIT 1";
            while (Jobs.Query(open) is not null) Thread.Sleep(1000);
        }

        break;
    case "report":
        var dashboard = JobStorage.Current.GetMonitoringApi();
        var latest = dashboard.SucceededJobs(0, 5)[0].Key;
        var statistics = dashboard.GetStatistics();
        Console.WriteLine($"{count - dashboard.SucceededListCount()} left, {statistics.Failed} failed, {statistics.Recurring} recurring");
        Console.WriteLine($"{dashboard.JobDetails(latest).History[0].StateName}, {dashboard.HourlySucceededJobs().Count} hours");
        break;
}

Console.WriteLine("done");

public static class Jobs
{
    public static readonly string Connection = Environment.GetEnvironmentVariable("NPGSQL") + ";Gss Encryption Mode=Disable";

    private static readonly NpgsqlDataSource Source = NpgsqlDataSource.Create(Connection);
    private static volatile bool _allNodesWork;

    [AutomaticRetry(DelaysInSeconds = [1])]
    public static void Run(int number)
    {
        var runs = Query("SELECT record_run($1, $2)", number, Environment.GetEnvironmentVariable("PGHOST"));
        while (!_allNodesWork && !(_allNodesWork = Query("SELECT all_nodes_work()") is true)) Thread.Sleep(500);
        if (number == 5 && runs is 1) throw new InvalidOperationException("This job needs a retry.");
    }

    public static object Query(string sql, params object[] values)
    {
        using var command = Source.CreateCommand(sql);
        foreach (var value in values) command.Parameters.AddWithValue(value);
        return command.ExecuteScalar();
    }
}
