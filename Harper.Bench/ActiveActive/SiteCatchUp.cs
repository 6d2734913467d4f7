using System.Diagnostics;
using Harper.Bench.Load;

namespace Harper.Bench.ActiveActive;

/// <summary>One node is stopped while the other sells. Each sale is a transaction that increments one of a few rows.</summary>
internal static class SiteCatchUp
{
    private const int Products = 1000, Clients = 64;

    public static void Print(HarperSites sites, params int[] backlogs)
    {
        sites.Ask(0, "CREATE TABLE product (id int PRIMARY KEY, sold int NOT NULL)");
        sites.Ask(0, $"INSERT INTO product SELECT g, 0 FROM generate_series(1, {Products}) g");
        ReplicationBarrier.Await(sites);

        // HTTP is the cheapest way to commit them, and replicates the same changes as SET sold = sold + 1.
        var sales = Enumerable.Range(1, Products).Select(id => RawConnection.Request(
            $$"""{"operation":"update","table":"product","records":[{"id":{{id}},"sold":{"__op__":"add","value":1} }]}""")).ToList();
        Console.WriteLine("\n| Missed transactions | Time to start and catch up | Peak memory of that node | Peak memory of its peer |\n|---|---|---|---|");
        var sold = 0L;
        foreach (var missed in backlogs)
        {
            sites.StopSecond();
            LoadRun.Run(sites.Nodes[0].Operations, [.. Enumerable.Range(0, missed).Select(sale => sales[sale % Products])], Clients);
            sold += missed;

            var watch = Stopwatch.StartNew();
            sites.StartSecond();
            var (receiver, sender) = PeakMemoryUntilReplicated(sites);
            Console.WriteLine($"| {missed:n0} | {watch.Elapsed.TotalSeconds:0.0} s | {receiver >> 20} MiB | {sender >> 20} MiB |");
            if (!sold.Equals(sites.Ask(1, "SELECT sum(sold) FROM product"))) throw new BenchFailure("the returning node has another number of sales");
        }
    }

    private static (long Receiver, long Sender) PeakMemoryUntilReplicated(HarperSites sites)
    {
        var (receiver, sender) = (0L, 0L);
        var replicated = Task.Run(() => ReplicationBarrier.Await(sites));
        do
        {
            (receiver, sender) = (Math.Max(receiver, sites.Nodes[1].Usage.ResidentBytes), Math.Max(sender, sites.Nodes[0].Usage.ResidentBytes));
        }
        while (Task.WaitAny([replicated], millisecondsTimeout: 50) < 0);

        replicated.GetAwaiter().GetResult();
        return (receiver, sender);
    }
}
