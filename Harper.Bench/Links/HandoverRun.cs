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
        using var client = new BenchClient(cluster.Leader.Operations);
        client.Run("""{"operation":"set_preferred_leaders","nodes":[]}""");
        pgbench.Fill(new Targets([cluster.Leader]), scale: 1);
        LongestMs(cluster.Nodes, seconds: 10, () => { });
    }

    public static void TransferTo(BenchNode node)
    {
        using var client = new BenchClient(node.Operations);
        var request = $$"""{"operation":"transfer_leadership","node":"{{node.Address}}"}""";
        Wait.Until($"{node.Name} leads", Deadline, () => client.Try(request).Status == 200, pauseMs: 200);
    }

    /// <summary>How long a node has to do all the work until it leads.</summary>
    public static TimeSpan Attract(BenchNode node)
    {
        using var client = new RegionRun.Client(node);
        var began = Stopwatch.GetTimestamp();
        Wait.Until($"{node.Name} leads", Deadline, WorkAndCheck, pauseMs: 10);
        return Stopwatch.GetElapsedTime(began);

        bool WorkAndCheck()
        {
            client.Sql("UPDATE product SET price = 5 WHERE id = 1");
            var status = client.Http.Run("""{"operation":"cluster_status"}""");
            return status.GetProperty("consensus").GetProperty("leader").GetString() == node.Address;
        }
    }

    /// <summary>The longest transaction of one client on each of some nodes, around an event.</summary>
    public double LongestMs(IReadOnlyList<BenchNode> nodes, int seconds, Action cause)
    {
        var logs = Directory.CreateDirectory(Path.Combine(folder, $"logs-{_transactions}")).FullName;
        var targets = new Targets(nodes);
        string[] options = ["--log", $"--log-prefix={logs}/client"];
        var running = Task.Run(() => pgbench.Measure(targets, options, nodes.Count, seconds));
        Thread.Sleep(Margin);
        cause();
        if (running.IsCompletedSuccessfully) throw new BenchFailure("pgbench has ended before the event that it should measure");
        running.GetAwaiter().GetResult();

        var microseconds = Directory.GetFiles(logs).SelectMany(File.ReadLines)
            .Select(line => long.Parse(line.Split(' ')[2], CultureInfo.InvariantCulture)).ToList();
        _transactions += microseconds.Count;
        foreach (var node in nodes) Check(new Targets([node]));
        return microseconds.Max() / 1000.0;
    }

    private void Check(Targets node)
    {
        var stored = pgbench.Ask(node, "SELECT count(*) FROM pgbench_history");
        if (stored != $"{_transactions}") throw new BenchFailure($"{_transactions} transactions have committed, but a node has {stored}");
        if (pgbench.Ask(node, Pgbench.SumsAgree) != "1") throw new BenchFailure("the balances differ from the history");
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
