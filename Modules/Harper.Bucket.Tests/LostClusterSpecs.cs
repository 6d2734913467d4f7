using Harper.Core.Buckets;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Buckets.TestBucket;

namespace Harper.Tests.Buckets;

/// <summary>
/// Three processes move money under kills, cuts and a failing bucket, and are then destroyed. <c>HARPER_BUCKET_SEED</c> repeats the dice of a run.
/// </summary>
[StartsProcesses]
public sealed class LostClusterSpecs
{
    private const int Faults = 6, Moments = 20;

    /// <summary>Decisions have the time of most nodes, which is known only as well as a busy machine allows.</summary>
    private const double ClocksApartMs = 250;

    private readonly string _prefix = Loopback.TakePrefix();
    private readonly int _seed = int.TryParse(Environment.GetEnvironmentVariable("HARPER_BUCKET_SEED"), out var seed) ? seed : Random.Shared.Next(1 << 20);
    private readonly Bank _bank = new();

    private string Server => $"{_prefix}.99";

    [LongRunFact]
    public Task SeaweedFS_should_give_back_any_moment_of_a_destroyed_cluster() => RunAsync(server => server.StartSeaweedAsync());

    [LongRunFact]
    public Task Garage_should_give_back_any_moment_of_a_destroyed_cluster() => RunAsync(server => server.StartGarageAsync());

    private async Task RunAsync(Func<RealObjectServer, Task> start)
    {
        await using var server = new RealObjectServer(Server);
        await using var links = new CuttableLinks();
        await start(server);
        links.Open(Server);
        var dice = new Random(_seed);
        var (began, ended) = await LiveAndDieAsync(server.Bucket, links, dice);

        var faults = await AuditAsync(number => new HostProcess($"{_prefix}.{number}"), ended - 10_000, ended, async node =>
        {
            var (code, said) = await server.Bucket.CommandAsync(node, "restore", "--from", server.Bucket.Url);
            Assert.True(code == 0, said);
            Console.WriteLine($"Seed {_seed}: {_bank.Acknowledged} transfers in {(ended - began) / 1000:0} s, until {MomentPlan.Text(ended)}\n{said}");
        });

        // New clusters mostly wait for their timers, so several are built at once.
        var moments = Enumerable.Range(0, Moments).Select(_ => began + (dice.NextDouble() * (ended - 10_000 - began))).ToList();
        await Parallel.ForEachAsync(moments, new ParallelOptions { MaxDegreeOfParallelism = 2 }, async (moment, _) =>
        {
            var prefix = Loopback.TakePrefix();
            var found = await AuditAsync(
                number => new LocalNode($"{prefix}.{number}"), moment - ClocksApartMs, moment + ClocksApartMs, node =>
                    server.Bucket.RestoreAsync(node, moment));
            Console.WriteLine($"{MomentPlan.Text(moment)}: {(found.Count == 0 ? "right" : found[0])}");
            lock (faults) faults.AddRange(found);
        });
        Assert.True(faults.Count == 0 && _bank.Acknowledged > 300, $"Seed {_seed}, {_bank.Acknowledged} transfers:\n{string.Join('\n', faults)}");
    }

    private async Task<(double Began, double Ended)> LiveAndDieAsync(TestBucket bucket, CuttableLinks links, Random dice)
    {
        await using HostProcess a = Member(2), b = Member(3), c = Member(4);
        HostProcess[] nodes = [a, b, c];
        await Task.WhenAll(nodes.Select(node => node.StartAgainAsync()));
        foreach (var node in nodes[1..]) await JoinAsync(node, a, CuttableLinks.UrlOf(a.Address));
        await Bank.OpenAsync(nodes);
        await b.CallAsync(bucket.Naming);
        await UntilFollowingAsync(nodes);

        var (began, isOver) = (Now, false);
        var clients = Task.WhenAll(Enumerable.Range(0, 6).Select(async client =>
        {
            for (var own = new Random(_seed + client); !Volatile.Read(ref isOver); await Wait.PassAsync(TimeSpan.FromMilliseconds(client < 3 ? 60 : 200)))
                await _bank.MoveAsync(nodes[client % 3], own, isAgreed: client >= 3);
        }));
        try
        {
            for (var fault = 0; fault < Faults; fault++) await HarmAsync(fault % 3, nodes[dice.Next(3)], nodes, links, dice);

            // The ten seconds hold for nodes that reach the bucket.
            await Wait.PassAsync(TimeSpan.FromSeconds(11 + (4 * dice.NextDouble())));
            return (began, Now);
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.KillAsync()));
            Volatile.Write(ref isOver, true);
            await clients;
        }

        HostProcess Member(int number)
        {
            links.Open($"{_prefix}.{number}");
            return new HostProcess($"{_prefix}.{number}", [("REPLICATION_URL", CuttableLinks.UrlOf($"{_prefix}.{number}")), .. bucket.Secrets]);
        }
    }

    private async Task HarmAsync(int kind, HostProcess victim, HostProcess[] nodes, CuttableLinks links, Random dice)
    {
        List<(string One, string Other)> cuts = kind == 1 ? [.. nodes.Select(node => (victim.Address, node.Address))] : [];
        if (kind == 2 || dice.Next(3) == 0) cuts.Add(("127.0.0.1", Server));
        cuts.ForEach(cut => links.Cut(cut.One, cut.Other));
        await Wait.PassAsync(TimeSpan.FromSeconds(1 + (3 * dice.NextDouble())));
        if (kind == 2) await Wait.UntilAsync(async () => (await StatusAsync(victim)).GetProperty("state").ValueEquals("behind"), "the bucket is missed");
        if (kind == 0) await victim.KillAsync();
        if (kind == 0) await victim.StartAgainAsync();
        cuts.ForEach(cut => links.Mend(cut.One, cut.Other));
        await Wait.PassAsync(TimeSpan.FromSeconds(2));
    }

    /// <summary>Audits the restored node alone, and then each of five.</summary>
    private async Task<List<string>> AuditAsync(Func<int, TestNode> make, double hasUpTo, double lacksFrom, Func<TestNode, Task> restore)
    {
        var nodes = Enumerable.Range(2, 5).Select(make).ToList();
        try
        {
            await restore(nodes[0]);
            await Task.WhenAll(nodes.Select(node => node.StartAgainAsync()));
            var faults = await _bank.AuditAsync(nodes[0], hasUpTo, lacksFrom);
            foreach (var node in nodes.Skip(1)) await JoinAsync(node, nodes[0]);
            await UntilPlacedAsync(nodes);
            foreach (var node in nodes) faults.AddRange(await _bank.AuditAsync(node, hasUpTo, lacksFrom));
            await Wait.UntilAsync(
                async () => (await nodes[0].RunAsync(new { operation = "upsert", table = "decided", records = new[] { new { id = 0 } } })).Status == 200,
                "the new cluster decides");
            return faults;
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
        }
    }
}
