using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

[Slow, StartsProcesses]
public sealed class NotificationSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private readonly string _host = kennel.Node.Address;

    [Fact]
    public async Task A_session_should_get_the_same_notifications_as_from_PostgreSQL() => await ScriptComparison.AssertSameAsync(
        await DatabasePair.CreateAsync(kennel, "notified"), "Notifications/notifications.sql", isExtended: true, kennel.Node);

    [Fact]
    public async Task An_idle_Npgsql_connection_should_get_notifications_over_TLS()
    {
        await using var listener = await Kennel.OpenAsync(_host, "Port=5433;SSL Mode=Require");
        using var sender = await LogInAsync(_host);
        (int, string) last = default;
        listener.Notification += (_, notification) => last = (notification.PID, notification.Payload);
        await using var listen = new Npgsql.NpgsqlCommand("LISTEN secure", listener);
        for (var round = 0; round < 20; round++)
        {
            await listen.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
            Assert.Equal("NOTIFY; ready I", await sender.AskAsync($"NOTIFY secure, '{round}'"));
            Assert.True(await listener.WaitAsync(Wait.Deadline, TestContext.Current.CancellationToken));
            Assert.Equal((sender.Key.Pid, $"{round}"), last);
        }
    }

    [Fact]
    public async Task A_listener_should_wait_for_its_commit_and_be_ended_if_it_falls_too_far_behind()
    {
        const string Flood = "SELECT count(pg_notify('flood', n || repeat('x', 7900))) FROM generate_series(1, 1000) n";
        using PgProbe slow = await LogInAsync(_host), other = await LogInAsync(_host), sender = await LogInAsync(_host);
        await slow.AskAsync("LISTEN flood; COMMIT; BEGIN");
        await other.AskAsync("LISTEN quiet; COMMIT; BEGIN");
        Assert.Equal("error 54000; ready I", await sender.AskAsync(Flood.Replace("1000", "1100", StringComparison.Ordinal)));
        for (var round = 0; round < 5; round++) Assert.Equal("1000", await sender.RowsAsync(Flood));
        await sender.AskAsync("NOTIFY quiet");
        Assert.Equal("SET; ready T", await other.AskAsync("SET application_name = x"));
        Assert.Equal("COMMIT; notification other quiet=; ready I", await other.AskAsync("COMMIT"));
        Assert.Equal("COMMIT; ready I", await slow.AskAsync("COMMIT"));
        Assert.Equal("error 54000; closed", await slow.ReceiveAsync(2));
    }

    [Fact]
    public async Task A_full_copy_that_skips_transactions_should_end_the_listeners()
    {
        using var admin = await LogInAsync(_host);
        await admin.AskAsync("CREATE DATABASE copied");
        using var listener = await LogInToAsync(_host, "copied");
        var database = kennel.Node.Databases.Find(new DatabaseName("copied"))!;
        await listener.AskAsync("LISTEN a; NOTIFY a");
        await database.CommitAsync(new CommitRequest.TrimLog(database.Engine.Positions.Head));
        Assert.Equal("NOTIFY; notification own a=; ready I", await listener.AskAsync("NOTIFY a"));

        var through = database.Engine.Positions.Through;
        var origin = through.Keys.Single(AgreedOrigin.Is);
        var cursor = new CopyCursor(new NodeName("peer"), Guid.NewGuid(), through.SetItem(origin, through[origin] + 1), 0, null, default, 0, 0, true);
        await database.CommitAsync(new CommitRequest.CopyChunk([], cursor));
        await database.CommitAsync(new CommitRequest.CopyComplete(cursor, null));
        Assert.Equal("error 08006; closed", await listener.ReceiveAsync(2));
    }

    [Fact]
    public async Task Listening_should_need_reading_without_a_policy_and_notifying_should_need_writing()
    {
        await SetRoleAsync("add_role", """ "insert": false """);
        await kennel.Node.CallAsync(new { operation = "add_user", role = "listener", username = "ann", password = SecuredNode.Password, active = true });
        using PgProbe admin = await LogInAsync(_host), ann = await LogInAsync(_host, "ann");
        Assert.Equal("LISTEN; ready I", await ann.AskAsync("LISTEN news"));
        Assert.Equal("error 42501; ready I", await ann.AskAsync("NOTIFY news"));
        await admin.AskAsync("NOTIFY news, 'open'");
        Assert.Equal("notification other news=open", await ann.ReceiveAsync());

        await SetRoleAsync("alter_role", """ "insert": true, "rows": {"read": "name = $user"} """);
        using var limited = await LogInAsync(_host, "ann");
        Assert.Equal("error 42501; ready I", await limited.AskAsync("LISTEN news"));
        Assert.Equal("NOTIFY; ready I", await limited.AskAsync("NOTIFY news, 'secret'"));
        Assert.Equal("error 42501; closed", await ann.ReceiveAsync(2));

        Task SetRoleAsync(string operation, string rights) => kennel.Node.CallAsync($$"""
            {"operation": "{{operation}}", "id": "listener", "role": "listener", "permission": {"data": {"tables": {
            "dog": {"read": true, "update": false, "delete": false, "attribute_permissions": [], {{rights}} } } } } }
            """);
    }

    [Theory]
    [InlineData("NOTIFY a; DELETE FROM breed")]
    [InlineData("DELETE FROM breed RETURNING pg_notify('a', name)")]
    public async Task A_write_to_an_eventually_consistent_table_should_not_commit_without_its_notification(string sql)
    {
        using var probe = await LogInAsync(_host);
        Assert.EndsWith("error 0A000; ready I", await probe.AskAsync(sql));
        Assert.Equal("3", await probe.RowsAsync("SELECT count(*) FROM breed"));
    }
}
