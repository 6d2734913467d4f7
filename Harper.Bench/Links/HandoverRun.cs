using System.Diagnostics;
using System.Globalization;
using Harper.Bench.Load;
using Harper.Bench.Systems;
using Harper.Bench.Transfers;

namespace Harper.Bench.Links;

/// <summary>Moves the leader of three nodes under pgbench, and checks that every transaction has committed exactly once.</summary>
internal sealed class HandoverRun(RegionRun cluster, Pgbench pgbench, string folder)
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1), Margin = TimeSpan.FromSeconds(1);

    private long _transactions;

    public void Prepare()
    {
        pgbench.Fill(new Targets([cluster.Leader]), scale: 1);

        // Until the JIT has optimized the hot code, transactions stall without any event.
        Measure(cluster.Nodes, seconds: 30, () => { });
    }

    public static void TransferTo(BenchNode node)
    {
        using var client = new BenchClient(node.Operations);
        var request = $$"""{"operation":"transfer_leadership","node":"{{node.Address}}"}""";
        Wait.Until($"{node.Name} leads", Deadline, () => client.Try(request).Status == 200, pauseMs: 200);
    }

    /// <summary>Runs an event while each of some nodes has a pgbench client, and the first also an HTTP writer and an open transaction.</summary>
    /// <returns>The longest transaction of pgbench, and the longest write over HTTP.</returns>
    public (double SqlMs, double HttpMs) Measure(IReadOnlyList<BenchNode> nodes, int seconds, Action cause)
    {
        using RegionRun.Client holder = new(nodes[0]), rival = new(nodes[^1]);
        holder.Sql("BEGIN; UPDATE customer SET balance = balance + 1 WHERE id = 1");
        var logs = Directory.CreateDirectory(Path.Combine(folder, $"logs-{_transactions}")).FullName;
        var targets = new Targets(nodes);
        string[] options = ["--log", $"--log-prefix={logs}/client"];
        var causing = StartThread(() =>
        {
            Thread.Sleep(Margin);
            cause();
            Thread.Sleep(Margin);
            return true;
        });
        var running = StartThread(() =>
        {
            // The event may outlast one run. The HTTP writer covers the moment between two runs.
            do pgbench.Measure(targets, options, nodes.Count, seconds);
            while (!causing.IsCompleted);
            return causing.GetAwaiter().GetResult();
        });
        var writing = StartThread(() => LongestWriteMs(holder, until: running));
        running.GetAwaiter().GetResult();
        var httpMs = writing.GetAwaiter().GetResult();
        if (rival.Sql("SELECT id FROM customer WHERE id = 1 FOR UPDATE SKIP LOCKED") is not null)
            throw new BenchFailure("an open transaction has lost its lock");
        holder.Sql("COMMIT");

        var microseconds = Directory.GetFiles(logs).SelectMany(File.ReadLines)
            .Select(line => long.Parse(line.Split(' ')[2], CultureInfo.InvariantCulture)).ToList();
        _transactions += microseconds.Count;
        foreach (var node in nodes) Check(new Targets([node]));
        return (microseconds.Max() / 1000.0, httpMs);
    }

    /// <summary>The relays need the thread pool, so nothing may block it.</summary>
    private static Task<T> StartThread<T>(Func<T> work) =>
        Task.Factory.StartNew(work, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static double LongestWriteMs(RegionRun.Client client, Task until)
    {
        var longest = 0.0;
        for (var price = 0; !until.IsCompleted; price++)
        {
            var began = Stopwatch.GetTimestamp();
            client.Update("product", 1, $"\"price\":{price}");
            longest = Math.Max(longest, Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            Thread.Sleep(20);
        }

        return longest;
    }

    private void Check(Targets node)
    {
        var stored = pgbench.Ask(node, "SELECT count(*) FROM pgbench_history");
        if (stored != $"{_transactions}") throw new BenchFailure($"{_transactions} transactions have committed, but a node has {stored}");
        pgbench.CheckBalances(node);
    }

    private sealed class Targets(IReadOnlyList<BenchNode> nodes) : IBank
    {
        public IReadOnlyList<string> Connections { get; } = [.. nodes.Select(node => HarperBank.ConnectionTo(node.Address, node.PostgresPort!.Value))];

        public IEnumerable<int> ProcessIds => nodes.Select(node => node.ProcessId);

        public void Dispose()
        {
        }
    }
}
