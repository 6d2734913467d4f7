using System.Diagnostics;
using System.Net;
using Harper.Bench.Measure;

namespace Harper.Bench.Load;

/// <summary>The result of a load.</summary>
/// <param name="ClientCpuSeconds">CPU time of the load generator itself, which must be small beside that of the nodes.</param>
internal sealed record LoadResult(TimeSpan Elapsed, double ClientCpuSeconds, Percentiles Answers);

/// <summary>Sends prepared requests over several connections, one thread each, as fast as they are answered.</summary>
internal sealed class LoadRun(Func<LoadClient> connect, int connections) : IDisposable
{
    private readonly List<LoadClient> _clients = [.. Enumerable.Range(0, connections).Select(_ => connect())];

    public static LoadResult Run(IPEndPoint server, IReadOnlyList<byte[]> requests, int connections)
    {
        using var run = new LoadRun(LoadClient.OverHttp(server, requests), connections);
        return run.Send(requests.Count);
    }

    public void Dispose() => _clients.ForEach(client => client.Connection.Dispose());

    public LoadResult Send(int requests)
    {
        var next = -1;
        var latencies = new List<double>[_clients.Count];
        Exception? failed = null;
        var cpu = ProcessUsage.Of(Environment.ProcessId).CpuSeconds;
        var watch = Stopwatch.StartNew();
        var threads = _clients.Select((client, mine) => new Thread(() =>
        {
            try
            {
                latencies[mine] = new List<double>(requests / _clients.Count + 1);
                for (int i; (i = Interlocked.Increment(ref next)) < requests && failed is null;)
                {
                    var started = Stopwatch.GetTimestamp();
                    client.Send(i);
                    latencies[mine].Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
                }
            }
            catch (Exception failure)
            {
                failed = failure;
            }
        })).ToList();
        threads.ForEach(thread => thread.Start());
        threads.ForEach(thread => thread.Join());
        if (failed is not null) throw new BenchFailure(failed.Message);
        return new LoadResult(watch.Elapsed, ProcessUsage.Of(Environment.ProcessId).CpuSeconds - cpu, Percentiles.Of(latencies.SelectMany(list => list)));
    }
}
