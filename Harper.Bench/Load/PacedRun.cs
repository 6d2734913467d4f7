using System.Diagnostics;
using System.Net;

namespace Harper.Bench.Load;

/// <summary>
/// Sends requests at a fixed rate, whether or not earlier ones were answered in time. A connection that is late sends the next request at once, and the time
/// for which a request waited for the one before it counts as its own. Otherwise a stall would be measured once, and not for every request that it held up.
/// </summary>
internal static class PacedRun
{
    /// <returns>For each request, the milliseconds from the time when it was due to its answer.</returns>
    public static double[] Run(IPEndPoint server, IReadOnlyList<byte[]> requests, int connections, double perSecond) =>
        Run(LoadClient.OverHttp(server, requests), requests.Count, connections, perSecond);

    public static double[] Run(Func<LoadClient> connect, int requests, int connections, double perSecond)
    {
        var clients = Enumerable.Range(0, connections).Select(_ => connect()).ToList();
        var answers = new double[requests];
        Exception? failed = null;
        var begin = Stopwatch.GetTimestamp() + Stopwatch.Frequency / 20;
        var threads = clients.Select((client, mine) => new Thread(() =>
        {
            try
            {
                using var connection = client.Connection;
                for (var i = mine; i < requests && failed is null; i += connections)
                {
                    var due = begin + (long)(i / perSecond * Stopwatch.Frequency);
                    WaitUntil(due);
                    client.Send(i);
                    answers[i] = Stopwatch.GetElapsedTime(due).TotalMilliseconds;
                }
            }
            catch (Exception failure)
            {
                failed = failure;
            }
        })).ToList();
        threads.ForEach(thread => thread.Start());
        threads.ForEach(thread => thread.Join());
        return failed is null ? answers : throw new BenchFailure(failed.Message);
    }

    private static void WaitUntil(long due)
    {
        // Sleeping is coarse, and spinning would take the nodes' CPU. So a request may start late by some tenths of a millisecond, which count as part of its
        // time.
        for (long left; (left = due - Stopwatch.GetTimestamp()) > 0;)
            ShortSleep.For(Math.Max(0.05, left * 1000d / Stopwatch.Frequency - 0.1));
    }
}
