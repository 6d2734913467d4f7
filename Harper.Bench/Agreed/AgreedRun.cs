using System.Diagnostics;
using System.Text;
using Harper.Bench.Measure;

namespace Harper.Bench.Agreed;

/// <param name="CpuMicroseconds">Of the three nodes together, for one write.</param>
internal sealed record AgreedFigures(double PerSecond, double CpuMicroseconds, Percentiles Answers);

/// <summary>Clients that each create one new key after the other. The first asks the leader, and the others ask all nodes in turn.</summary>
internal static class AgreedRun
{
    private static readonly byte[] Record = Encoding.UTF8.GetBytes($$"""{"holder":"{{new string('x', 100)}}"}""");

    public static async Task<AgreedFigures> RunAsync(IDecidingTrio trio, int clients, TimeSpan time)
    {
        var (leader, run) = (trio.FindLeader(), Guid.NewGuid().ToString("N")[..8]);
        if (leader < 0) throw new BenchFailure("no node leads");
        var (cpu, watch) = (CpuSeconds(), Stopwatch.StartNew());
        var answers = Percentiles.Of((await Task.WhenAll(Enumerable.Range(0, clients).Select(WriteAsync)).ConfigureAwait(false)).SelectMany(times => times));
        var figures = new AgreedFigures(answers.Count / watch.Elapsed.TotalSeconds, (CpuSeconds() - cpu) * 1e6 / answers.Count, answers);
        for (var client = 0; client < clients; client++)
            if (await trio.CreateAsync((leader + client + 1) % 3, $"{run}-{client}-0", Record).ConfigureAwait(false))
                throw new BenchFailure("a key was created twice");
        return figures;

        double CpuSeconds() => trio.ProcessIds.Sum(ProcessUsage.CpuSecondsWithChildren);

        async Task<List<double>> WriteAsync(int client)
        {
            var times = new List<double>();
            do
            {
                var began = Stopwatch.GetTimestamp();
                if (!await trio.CreateAsync((leader + client) % 3, $"{run}-{client}-{times.Count}", Record).ConfigureAwait(false))
                    throw new BenchFailure("a new key was called taken");
                times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            }
            while (watch.Elapsed < time);
            return times;
        }
    }
}
