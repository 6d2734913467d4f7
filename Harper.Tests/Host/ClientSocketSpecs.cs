using System.Net.Sockets;
using Harper.Actors.Dispatch;
using Harper.Host.Configuration;
using Harper.Host.Http;
using Harper.Tests.Support;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>A client cannot tell whether its connection has a thread of its own or shares the pool.</summary>
public sealed class ClientSocketSpecs
{
    private const string Address = "127.0.43.81";
    private const string Url = $"http://{Address}:9925/";

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [Theory, InlineData(0), InlineData(2)]
    public async Task Bodies_of_any_length_should_come_back_whole_over_more_connections_than_threads(int threads)
    {
        await using var listener = await ListenAsync(threads, async context =>
        {
            // The body piles up meanwhile, so that reading has to pause.
            await Task.Yield();
            var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body, Ended);
            await context.Response.Body.WriteAsync(body.ToArray(), Ended);
        });
        await Task.WhenAll(Enumerable.Range(0, 4).Select(async seed =>
        {
            using var client = new HttpClient();
            foreach (var length in new[] { 0, 1, 4096, 70_000, 9_000_000, 5 })
            {
                var sent = new byte[length];
                new Random(seed).NextBytes(sent);
                using var answer = await client.PostAsync(Url, new ByteArrayContent(sent), Ended);
                Assert.True((await answer.Content.ReadAsByteArrayAsync(Ended)).AsSpan().SequenceEqual(sent));
            }
        }));
    }

    [Theory, InlineData(0), InlineData(1)]
    public async Task A_request_should_learn_that_its_client_has_gone_also_while_its_answer_is_stuck(int threads)
    {
        var gone = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var listener = await ListenAsync(threads, async context =>
        {
            context.RequestAborted.Register(gone.SetResult);
            await context.Response.Body.WriteAsync(new byte[20 << 20], Ended);
            await gone.Task;
        });
        using (var client = new TcpClient(Address, 9925))
        {
            await client.GetStream().WriteAsync("GET / HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray(), Ended);
            await client.GetStream().ReadExactlyAsync(new byte[100], Ended);
        }

        await gone.Task.WaitAsync(TimeSpan.FromSeconds(30), Ended);
        await listener.StopAsync(Ended).WaitAsync(TimeSpan.FromSeconds(30), Ended);
    }

    [Theory, InlineData(0), InlineData(1)]
    public async Task Half_an_answer_should_not_look_like_a_whole_one(int threads)
    {
        await using var listener = await ListenAsync(threads, async context =>
        {
            await context.Response.WriteAsync("half", Ended);
            context.Abort();
        });
        using var client = new HttpClient { DefaultRequestVersion = new Version(1, 0) };
        await Assert.ThrowsAsync<HttpRequestException>(() => client.GetStringAsync(Url, Ended));
    }

    [Fact]
    public async Task A_thread_should_serve_the_next_connection_when_its_own_has_ended()
    {
        await using var listener = await ListenAsync(1, context => context.Response.WriteAsync($"{CallersThread.IsCurrent}", Ended));
        for (var turn = 0; turn < 3; turn++)
            await Wait.UntilAsync(async () =>
            {
                // The server begins each connection on the pool, so the first request may run there.
                using var client = new HttpClient();
                await client.GetStringAsync(Url, Ended);
                return await client.GetStringAsync(Url, Ended) == "True";
            }, "a request runs on the thread of its connection");
    }

    private static Task<HttpListener> ListenAsync(int threads, RequestDelegate handle) =>
        HttpListener.StartAsync(new HttpListenerOptions("spec.port", new ListenAddress(Address, 9925)) { OwnThreads = threads }, handle, NullLoggerFactory.Instance, Ended);
}
