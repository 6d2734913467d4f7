using System.IO.Pipelines;
using Harper.Actors.Postgres;
using Harper.Core.Memory;
using Harper.Core.Postgres;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

/// <summary>What ends a statement or a connection on PostgreSQL's port.</summary>
public sealed class PortLimitSpecs
{
    [Fact]
    [Slow]
    public async Task A_COPY_and_a_cursor_should_outlast_the_deadline_of_a_search()
    {
        await using var node = await StartAsync();
        using var probe = await LogInAsync(node.Address);
        await probe.AskAsync("CREATE TABLE t AS SELECT generate_series(1, 3000) AS n");
        await probe.AskAsync("BEGIN; DECLARE c CURSOR FOR TABLE t; FETCH c");
        var seconds = (int)new Harper.Actors.Operations.OperationSettings().ReadDeadline.TotalSeconds + 1;
        await using var db = await Kennel.OpenAsync(node.Address, "Command Timeout=0");
        using var copied = await db.BeginTextExportAsync($"COPY (SELECT 7, pg_sleep({seconds})) TO STDOUT");
        Assert.Equal("7\t\n", await copied.ReadToEndAsync());
        Assert.Equal("MOVE 2999; ready T", await probe.AskAsync("MOVE ALL c"));
    }

    [Fact]
    public async Task A_session_should_start_with_the_timeout_of_the_operator_and_may_change_it()
    {
        await using var node = await StartAsync(("POSTGRES_STATEMENTTIMEOUT", "100"));
        using var probe = await LogInAsync(node.Address);
        Assert.Equal("error 57014; ready I", await probe.AskAsync("SELECT pg_sleep(600)"));
        Assert.EndsWith("SELECT 1; ready I", await probe.AskAsync("SET statement_timeout = 0; SELECT pg_sleep(0.3)"));
        Assert.Equal("RESET; error 57014; ready I", await probe.AskAsync("RESET statement_timeout; COPY (SELECT pg_sleep(600)) TO STDOUT"));
        await probe.AskAsync("BEGIN; SET idle_in_transaction_session_timeout = 100.5");
        Assert.Equal("error 25P03; closed", await probe.SendAsync());
    }

    [Fact]
    public async Task A_connection_over_the_limit_should_get_53300_and_may_still_cancel()
    {
        await using var node = await StartAsync(("POSTGRES_MAXCONNECTIONS", "2"));
        using (PgProbe first = await LogInAsync(node.Address), second = await ConnectAsync(node.Address))
        {
            Assert.Equal("error 53300; closed", await second.SendAsync(Greeting("admin")));
            Assert.Contains("postgres.maxConnections", second.Complaint);
            var sleeping = first.AskAsync("SELECT pg_sleep(600)");
            await Wait.UntilAsync(async () => await CancelAsync(node.Address, first.Key) == "closed" && sleeping.IsCompleted, "it is cancelled");
            Assert.Equal("error 57014; ready I", await sleeping);
        }

        await Wait.UntilAsync(CanLogInAsync, "the connection is free again");

        async Task<bool> CanLogInAsync()
        {
            using var next = await ConnectAsync(node.Address);
            return await next.SendAsync(Greeting("admin"), Message('p', SecuredNode.Password)) == "ready I";
        }
    }

    [Fact]
    public async Task A_client_that_stops_reading_should_lose_its_connection()
    {
        var unread = new Pipe(new PipeOptions(pauseWriterThreshold: 2, resumeWriterThreshold: 1));
        var limits = new PgLimits { Holding = TimeSpan.FromMilliseconds(20) };
        using var channel = new PgChannel(new Ends(unread.Reader, unread.Writer), limits, MemoryBudget.Unbounded);
        channel.Replies.Complete("COPY 1");
        await Assert.ThrowsAsync<IOException>(() => channel.FlushAsync().AsTask().WaitAsync(Wait.Deadline));
    }

    private static async Task<LocalNode> StartAsync(params (string, string)[] settings)
    {
        var node = new LocalNode(Loopback.TakePrefix() + ".1", [("POSTGRES_PORT", "5432"), .. settings]);
        node.GiveKey();
        await node.StartAndWaitAsync();
        return node;
    }

    private sealed record Ends(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
