// Quartz.NET's steps for PackagedApplicationSpecs: one scheduler of a cluster stores jobs, and another one runs them.
using System.Collections.Concurrent;
using Quartz;

var scheduler = await QuartzSchedulerBuilder.Create(quartz =>
{
    quartz.ConfigureScheduler(options => options.InstanceId = args[0]);
    quartz.UsePersistentStore(store =>
    {
        store.UsePostgres(Environment.GetEnvironmentVariable("NPGSQL") + ";Gss Encryption Mode=Disable");
        store.UseClustering();
        store.ProvisionSchema();
    });
}).BuildScheduler();
if (args[0] == "write")
{
    for (var number = 0; number < 10; number++)
        await scheduler.ScheduleJob(JobBuilder.Create<Greeting>().WithIdentity($"job{number}").Build(), TriggerBuilder.Create().StartNow().Build());
}
else if (args[0] == "read")
{
    await scheduler.Start();
    Console.WriteLine(string.Join(' ', Greeting.Finished.GetConsumingEnumerable().Take(10).Order()));
}

await scheduler.Shutdown(waitForJobsToComplete: true);
Console.WriteLine("done");

public sealed class Greeting : IJob
{
    public static readonly BlockingCollection<string> Finished = [];

    public ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken = default)
    {
        Finished.Add(context.JobDetail.Key.Name, cancellationToken);
        return default;
    }
}
