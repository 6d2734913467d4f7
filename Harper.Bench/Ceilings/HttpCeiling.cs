using System.Net;
using Harper.Bench.Load;
using Harper.Bench.Rows;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Harper.Bench.Ceilings;

/// <summary>Measures the HTTP server alone: it takes the same requests as a node, reads their bodies and answers a few bytes.</summary>
internal static class HttpCeiling
{
    private static readonly byte[] Answer = """{"message":"inserted 1 of 1 records","inserted_hashes":["k000000000"],"skipped_hashes":[]}"""u8.ToArray();

    public static double Run(int connections, int batch)
    {
        var records = batch == 1 ? 20_000 : 300_000;
        return batch * Run(connections, ThroughputRun.Requests(new BenchTable("bench", "t1"), 0, records, batch, BenchRecords.SequentialKey));
    }

    /// <summary>How many of these requests are answered per second.</summary>
    private static double Run(int connections, IReadOnlyList<byte[]> requests) => RunAsync(connections, requests).GetAwaiter().GetResult();

    private static async Task<double> RunAsync(int connections, IReadOnlyList<byte[]> requests)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        var app = builder.Build();
        await using (app)
        {
            app.Urls.Add("http://127.0.0.1:0");
            app.Run(async context =>
            {
                await context.Request.Body.CopyToAsync(Stream.Null);
                context.Response.ContentLength = Answer.Length;
                await context.Response.Body.WriteAsync(Answer);
            });
            await app.StartAsync();
            var server = new IPEndPoint(IPAddress.Loopback, new Uri(app.Urls.First()).Port);
            LoadRun.Run(server, requests, connections);
            var load = LoadRun.Run(server, requests, connections);
            await app.StopAsync();
            return requests.Count / load.Elapsed.TotalSeconds;
        }
    }
}
