using Harper.Bench.Agreed;
using Harper.Bench.Load;
using Harper.Bench.Systems;

namespace Harper.Bench.Warming;

/// <summary>One kind of work for three nodes that have just started.</summary>
/// <param name="Prepare">Makes what the work needs, and gives the work: it sends some requests, and returns their number.</param>
internal sealed record WarmingLoad(string Name, Func<HarperTrio, Func<int>> Prepare)
{
    private const int Rows = 2000;

    private static readonly BenchTable Table = new("data", "warming", Typed: true, Indexed: 2, Wide: false);

    public static readonly WarmingLoad[] All =
    [
        new("agreed", trio => () => AgreedRun.RunAsync(trio, 1, TimeSpan.FromSeconds(0.5)).GetAwaiter().GetResult().Answers.Count),
        new("inserts", trio => Inserts(trio, Table.Create, batch: 1, requests: 600)),
        new("spread", trio => Inserts(trio, $$$"""{{{Table.Create[..^1]}}},"residency":{"copies":2}}""", batch: 50, requests: 30)),
        new("queries", Queries),
    ];

    private static Func<int> Inserts(HarperTrio trio, string create, int batch, int requests)
    {
        Make(trio, create);
        var sent = 0L;
        return () => Send(trio, requests, _ => Table.Insert(sent++ * batch, batch, BenchRecords.SequentialKey));
    }

    private static Func<int> Queries(HarperTrio trio)
    {
        Make(trio, Table.Create);
        Send(trio, 1, _ => Table.Insert(0, Rows, BenchRecords.SequentialKey));
        return () => Send(trio, 300, number => $$"""{"operation":"sql","sql":"{{Query(number)}}"}""");

        static string Query(int number) => $"SELECT a.city, COUNT(*), MAX(b.score) FROM data.warming a JOIN data.warming b ON b.n = a.n "
            + $"WHERE a.name = 'user-{number}' GROUP BY a.city ORDER BY a.city";
    }

    private static void Make(HarperTrio trio, string create)
    {
        foreach (var node in trio.Operations)
        {
            using var client = new BenchClient(node);
            if (node.Equals(trio.Operations.First())) client.Run(create);
            Wait.Until("every node knows the table", TimeSpan.FromMinutes(1), () => client.Count(Table) == 0, pauseMs: 100);
        }
    }

    /// <summary>Sends a third of the requests to each node in turn, over four connections.</summary>
    private static int Send(HarperTrio trio, int requests, Func<int, string> body)
    {
        foreach (var (node, share) in trio.Operations.Zip(Enumerable.Range(0, requests).Chunk((requests + 2) / 3)))
            LoadRun.Run(node, Array.ConvertAll(share, number => RawConnection.Request(body(number))), 4);
        return requests;
    }
}
