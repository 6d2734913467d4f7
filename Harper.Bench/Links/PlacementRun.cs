using System.Diagnostics;
using System.Text.Json;
using Harper.Bench.Systems;

namespace Harper.Bench.Links;

/// <summary>Shows where the leader goes when the nodes share the work in different ways.</summary>
internal sealed class PlacementRun(RegionRun cluster) : IDisposable
{
    private readonly List<RegionRun.Client> _clients = [.. cluster.Nodes.Select(node => new RegionRun.Client(node))];

    /// <summary>How long one node sends 19 of 20 writes until it leads.</summary>
    public TimeSpan Attract(int node, bool overHttp)
    {
        var began = Stopwatch.GetTimestamp();
        var writes = 0;
        Wait.Until($"{cluster.Nodes[node].Name} leads", TimeSpan.FromMinutes(1), WriteAndCheck, pauseMs: 1);
        return Stopwatch.GetElapsedTime(began);

        bool WriteAndCheck()
        {
            Write(++writes % 20 == 0 ? (node + 1) % _clients.Count : node, overHttp);
            return Consensus().GetProperty("leader").GetString() == cluster.Nodes[node].Address;
        }
    }

    /// <summary>Counts the elections while SQL and HTTP writes go to the nodes that a function of the elapsed time chooses.</summary>
    public long CountElections(TimeSpan duration, Func<TimeSpan, int> chooseNode)
    {
        var firstTerm = Consensus().GetProperty("term").GetInt64();
        var watch = Stopwatch.StartNew();
        for (var overHttp = false; watch.Elapsed < duration; overHttp = !overHttp) Write(chooseNode(watch.Elapsed), overHttp);
        return Consensus().GetProperty("term").GetInt64() - firstTerm;
    }

    public void Dispose() => _clients.ForEach(client => client.Dispose());

    private void Write(int node, bool overHttp)
    {
        if (overHttp) _clients[node].Update("product", 1, "\"price\":5");
        else _clients[node].Sql("UPDATE product SET price = price + 1 WHERE id = 1");
    }

    private JsonElement Consensus() => _clients[0].Http.Run("""{"operation":"cluster_status"}""").GetProperty("consensus");
}
