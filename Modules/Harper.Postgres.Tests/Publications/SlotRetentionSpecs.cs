using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

[Slow]
public sealed class SlotRetentionSpecs
{
    [Fact]
    public async Task A_slot_should_retain_the_log_up_to_its_size_limit()
    {
        const string Limits = "harper.log { retention = 1h, retention-interval = 50ms, max-bytes = 100KiB }";
        await using var node = await ClusterNode.StartAsync(new ClusterNodeOptions("one") { Network = new InMemoryTransport(), Hocon = Limits });
        await node.InsertAsync("dog", 1, "before the slot");
        var database = node.Databases.Find(DatabaseName.Data)!;
        var stamp = new Stamp(database.Engine.Positions.Head + 1, AgreedOrigin.Of(Guid.Empty));
        var publication = new PublicationDeclaration(PublicationDeclaration.Prefix + "all") { HasAllTables = true };
        var slot = new ReplicationSlot("stalled", Guid.Empty, 0) { Node = "one" }.StartingAt(database.Engine.Positions).WithLastEntry(database.Engine);
        var changes = new[] { new SchemaRow(publication.RowKey, publication).ToWrite(), slot.ToWrite() }
            .Select(write => new Change(write.Table, write.Key, ChangeKind.Put, write.Value));
        await database.CommitAsync(new CommitRequest.Remote(new Transaction(stamp, null, [.. changes]), 0, stamp.Origin, FromOriginal: false, null));
        await node.InsertAsync("dog", 2, "after the slot");

        node.MoveClock(2 * 3_600_000);
        await Wait.UntilAsync(() => !database.Engine.Positions.Floor.IsEmpty, "the log before the slot is trimmed");
        Assert.Null(slot.FindGap(database.Engine.Positions, slot.Confirmed));

        await node.InsertAsync("dog", 3, new string('x', 300_000));
        await Wait.UntilAsync(() => slot.FindGap(database.Engine.Positions, slot.Confirmed) is not null, "the slot is lost");
    }

    [Fact]
    [RaisesAlarm("is stalled and retains the log")]
    public async Task A_stalled_slot_should_raise_an_alarm()
    {
        var clock = new MovedClock();
        await using var node = new LocalNode(Loopback.TakePrefix() + ".1", ("POSTGRES_PORT", "5432")) { Clock = clock };
        await Sites.RunAsync(
            await node.StartAndWaitAsync(), "CREATE TABLE t (id int); CREATE PUBLICATION p FOR TABLE t", SlotConsumer.Create("stalled"),
            "INSERT INTO t VALUES (1)", SlotConsumer.Create("idle"));
        clock.Move(TimeSpan.FromMinutes(16));
        await node.UntilRaisedAsync("'data.stalled' is stalled and retains the log");
        await Sites.ExpectAsync(node, "SELECT slot_name FROM pg_replication_slots WHERE lag_seconds > 0", "stalled");

        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        client.DefaultRequestHeaders.Authorization = TestNode.Basic("admin", SecuredNode.Password);
        var metrics = await client.GetStringAsync($"http://{node.Address}:9925/metrics", TestContext.Current.CancellationToken);
        Assert.Matches("""harper_postgres_slot_lag_seconds\{.*"stalled".*\} (9|1\d)\d\d\b""", metrics);
        Assert.Matches("""harper_postgres_slot_lost\{.*"stalled".*\} 0""", metrics);
    }
}
