using Harper.Actors.TransactionLog;
using Harper.Core.Identity;
using Harper.Core.Sql.Postgres;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

[Slow]
public sealed class EdgeNotificationSpecs
{
    [Fact]
    public async Task An_edge_with_a_row_filter_should_send_notifications_but_receive_none()
    {
        var prefix = Loopback.TakePrefix();
        await using LocalNode hub = new($"{prefix}.1", ("POSTGRES_PORT", "5432")), edge = new($"{prefix}.2", ("POSTGRES_PORT", "5432"));
        hub.GiveKey();
        edge.GiveKey();
        await Task.WhenAll(hub.StartAndWaitAsync(), edge.StartAndWaitAsync());
        using var onHub = await PgProbe.LogInAsync(hub.Address);
        await onHub.AskAsync("CREATE TABLE sale (id int PRIMARY KEY, store text); INSERT INTO sale VALUES (1, 'lisbon'); LISTEN sales");
        object[] own = [new { database = "system" }, new { database = "data", edge = edge.Address, where = new { sale = new { store = "lisbon" } } }];
        var authorization = new { username = "admin", password = SecuredNode.Password };
        await edge.CallAsync(new { operation = "add_node", hostname = hub.Address, authorization, sendsTo = own, receivesFrom = own });
        await UntilRowsAsync(1);

        var database = edge.Databases.Find(DatabaseName.Data)!;
        var log = new LogFollower(database, database.Engine.Positions, database.Engine.Positions.Head);
        Assert.Contains("sales=porto", await onHub.AskAsync("INSERT INTO sale VALUES (2, 'lisbon'), (3, 'porto'); NOTIFY sales, 'porto'"));
        Assert.Contains("sales=faro", await onHub.AskAsync("NOTIFY sales, 'faro'"));
        await UntilRowsAsync(2);
        var entries = log.ReadEntries(database.Engine.Positions.Head).Transactions;
        Assert.NotEmpty(entries);
        Assert.All(entries, entry => Assert.Null(NotificationBatch.FindIn(entry)));

        using var onEdge = await PgProbe.LogInAsync(edge.Address);
        Assert.Equal("error 0A000; ready I", await onEdge.AskAsync("LISTEN sales"));
        Assert.Equal("NOTIFY; ready I", await onEdge.AskAsync("NOTIFY sales, 'lisbon'"));
        Assert.Equal("notification other sales=lisbon", await onHub.ReceiveAsync());

        Task UntilRowsAsync(int count) => Wait.UntilAsync(
            async () => await edge.RunAsync(new { operation = "sql", sql = "SELECT id FROM data.sale", consistency = "cluster" }) is (200, var rows)
                && rows.GetArrayLength() == count,
            "the edge has its rows");
    }
}
