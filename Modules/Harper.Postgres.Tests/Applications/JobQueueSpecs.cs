using System.Diagnostics;
using System.Globalization;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Job queues with a worker process on each of three nodes. The jobs are numbered from 1, and job 5 fails at its first attempt.</summary>
[StartsProcesses]
public sealed class JobQueueSpecs(ApplicationCluster cluster) : IClassFixture<ApplicationCluster>
{
    private const string HangfireReport = "0 left, 0 failed, 1 recurring\nSucceeded, 24 hours\ndone\n", GraphileReport = "0 left\nnotified\ndone\n";
    private const int FewJobs = 30, ManyJobs = 10_000, MaxRestarts = 3, Parts = 10, PartsBeforeKill = 3;

    [Fact]
    public Task Hangfire_should_run_jobs_on_all_nodes() => RunAsync("hangfire", FewJobs, HangfireReport);

    [Fact]
    public Task Graphile_worker_should_run_jobs_on_all_nodes() => RunAsync("graphile-worker", FewJobs, GraphileReport);

    [LongRunFact]
    public Task Hangfire_should_lose_no_job_when_the_leader_is_killed() => RunAsync("hangfire", ManyJobs, HangfireReport, killsLeader: true);

    [LongRunFact]
    public Task Graphile_worker_should_lose_no_job_when_the_leader_is_killed() => RunAsync("graphile-worker", ManyJobs, GraphileReport, killsLeader: true);

    private static void Print(string line) => TestContext.Current.TestOutputHelper!.WriteLine(line);

    private static TimeSpan CpuTimeOf(HostProcess node)
    {
        using var process = Process.GetProcessById(node.Id);
        return process.TotalProcessorTime;
    }

    /// <summary>A worker process may exit when it loses its connections. It is then restarted, as a service manager would do.</summary>
    private static async Task SuperviseAsync(InstalledApplication queue, HostProcess node, string count, Task outage)
    {
        var host = node.Address;
        for (var restarts = 0; restarts < MaxRestarts; restarts++)
        {
            var output = await queue.TryRunAsync(host, "work", count);
            Print($"Workers on {host}: {output[..Math.Min(output.Length, 1000)]}");
            if (InstalledApplication.HasSucceeded(output)) return;
            if (!node.IsRunning) await outage;
        }

        await queue.RunAsync(host, "work", count);
    }

    private async Task RunAsync(string name, int jobs, string report, bool killsLeader = false)
    {
        var hosts = cluster.Nodes.ConvertAll(node => node.Address);
        var count = jobs.ToString(CultureInfo.InvariantCulture);
        using var queue = new InstalledApplication(name) { Database = name.Replace('-', '_') + count, Deadline = (killsLeader ? 30 : 5) * Wait.Deadline };
        await queue.CreateDatabaseAsync(hosts[0]);
        using (var setup = await PgProbe.LogInToAsync(hosts[0], queue.Database))
        {
            await setup.AskAsync(await File.ReadAllTextAsync(Path.Combine(InstalledApplication.Scripts, "jobs.sql"), TestContext.Current.CancellationToken));
            Assert.Equal("", setup.Complaint);
        }

        await queue.RunAsync(hosts[0], "enqueue", count);
        if (killsLeader)
        {
            var outage = KillLeaderAsync(queue, jobs);
            await Task.WhenAll([WatchRestAsync(outage), .. cluster.Nodes.Select(node => SuperviseAsync(queue, node, count, outage))]);
        }
        else
        {
            await Task.WhenAll(hosts.Select(host => queue.RunAsync(host, "work", count)));
        }

        foreach (var host in hosts)
        {
            using var probe = await PgProbe.LogInToAsync(host, queue.Database);
            Assert.Equal($"{jobs}|1|{jobs}|3", await probe.RowsAsync("SELECT count(*), min(number), max(number), count(DISTINCT node) FROM finished"));
            Assert.Equal("t", await probe.RowsAsync("SELECT runs > 1 FROM finished WHERE number = 5"));
            if (killsLeader && host == hosts[0])
                Print($"Jobs that ran more than once: {await probe.RowsAsync("SELECT count(*) FROM finished WHERE runs > 1")}");
        }

        Assert.Equal(report, await queue.RunAsync(hosts[2], "report", count));

        async Task WatchRestAsync(Task outage)
        {
            await outage;
            for (var part = PartsBeforeKill + 2; part <= Parts; part++) await WatchAsync(queue, jobs * part / Parts);
        }
    }

    /// <summary>The node stays down until the other two have run another tenth of the jobs.</summary>
    private async Task KillLeaderAsync(InstalledApplication queue, int jobs)
    {
        for (var part = 1; part <= PartsBeforeKill; part++) await WatchAsync(queue, jobs * part / Parts);
        var leader = await Voters.LeaderAsync(cluster.Nodes);
        await leader.KillAsync();
        Print($"Killed {leader.Address}");
        await WatchAsync(queue, jobs * (PartsBeforeKill + 1) / Parts);
        await leader.StartAndWaitAsync();
    }

    /// <summary>Waits until so many jobs have run. It also prints the nodes' CPU time, which depends less on the machine's load.</summary>
    private async Task WatchAsync(InstalledApplication queue, int jobs)
    {
        var running = cluster.Nodes.FindAll(node => node.IsRunning);
        var (before, watch) = (running.ConvertAll(CpuTimeOf), Stopwatch.StartNew());
        using var probe = await PgProbe.LogInToAsync(running[0].Address, queue.Database);
        var sql = $"SELECT count(*) >= {jobs} FROM finished";
        await Wait.UntilAsync(
            async () => (await probe.AskAsync(sql)).Contains("; t; ", StringComparison.Ordinal), $"{jobs} jobs have run", 10 * Wait.Seconds);
        var cpu = running.Zip(before, (node, start) => (CpuTimeOf(node) - start).TotalSeconds).Sum();
        Print($"Up to job {jobs}: {watch.Elapsed.TotalSeconds:F1} s, and {cpu:F1} s of CPU on {running.Count} nodes");
    }
}
