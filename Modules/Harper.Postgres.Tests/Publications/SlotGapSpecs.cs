using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Support;
using NpgsqlTypes;
using Xunit;
using static Harper.Tests.Postgres.Sites;
using static Harper.Tests.Postgres.SlotConsumer;

namespace Harper.Tests.Postgres;

[Slow]
public sealed class SlotGapSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    [Theory]
    [InlineData("cluster", "trim")]
    [InlineData("cluster", "repair")]
    [InlineData("cluster", "restore")]
    [InlineData("node", "trim")]
    [InlineData("node", "repair")]
    [InlineData("node", "restore")]
    [RaisesAlarm("cannot be read on this node")]
    public async Task A_gap_should_invalidate_the_slots_before_it(string scope, string cause)
    {
        var (node, name) = (kennel.Node, $"{scope}_{cause}");
        await RunAsync(node, $"CREATE TABLE {name} (id text PRIMARY KEY); CREATE PUBLICATION {name} FOR TABLE {name}");
        await RunAsync(node, $"SET harper.slot_scope = {scope}", Create(name), $"INSERT INTO {name} VALUES ('a')");
        var database = node.Databases.Find(DatabaseName.Data)!;
        var (origin, version) = database.Engine.Positions.Through.Single(one => AgreedOrigin.Is(one.Key));

        // Repair must leave a row to the stream that has yet to bring it.
        await database.CommitAsync(RepairAt(version + 1000));
        Assert.Equal($"insert {name} a", await PeekAsync(node.Address, name));

        await database.CommitAsync(cause switch
        {
            "trim" => new CommitRequest.TrimLog(database.Engine.Positions.Head),
            "repair" => RepairAt(version),
            _ => new CommitRequest.Positions([new PositionUpdate.Restored()]),
        });
        if (cause == "repair")
        {
            await node.StopAsync();
            await node.StartAgainAsync();
        }

        Assert.StartsWith("error 55000: can no longer get changes", await PeekWhenReleasedAsync(node.Address, name));
        await ExpectAsync(node, $"SELECT wal_status FROM pg_replication_slots WHERE slot_name = '{name}'", "lost");
        await node.UntilRaisedAsync($"'data.{name}' cannot be read on this node");

        await RunAsync(node, $"SELECT pg_drop_replication_slot('{name}')", $"SET harper.slot_scope = {scope}", Create(name), $"TRUNCATE {name}");
        Assert.Equal($"truncate {name}", await PeekAsync(node.Address, name));

        CommitRequest RepairAt(double at)
        {
            var change = new Change(new TableName(name), KeyCodec.FromText("b"), ChangeKind.Put, EncodedRecord.Empty);
            return new CommitRequest.MergeRows([new CopiedChange(change, new Stamp(at, origin))], new NodeName("peer"));
        }
    }

    [Fact]
    public async Task A_consumer_should_resume_only_from_a_position_in_the_log()
    {
        using var image = new TemporaryFolder();
        var node = kennel.Node;
        Dictionary<string, ulong> received = [];
        string[] slots = ["cluster", "node"];
        await RunAsync(node, "CREATE TABLE undone (id int PRIMARY KEY)");
        foreach (var slot in slots) await RunAsync(node, $"CREATE PUBLICATION {slot} FOR TABLE undone", $"SET harper.slot_scope = {slot}", Create(slot));
        await node.StopAsync();
        TemporaryFolder.CopyAll(node.Root, image.Below("node"));
        await node.StartAgainAsync();
        await RunAsync(node, "INSERT INTO undone VALUES (1)", "INSERT INTO undone VALUES (2)");
        foreach (var slot in slots)
        {
            await using (var consumer = new SlotConsumer(node.Address, slot))
            {
                Assert.Equal("insert undone 1", await consumer.NextAsync());
                received[slot] = (ulong)consumer.End!.Value;
            }

            // Some clients resume from the last row that they have received.
            Assert.Equal("insert undone 1", await ResumeAsync(slot, Lsn.OfRows(new Lsn(received[slot]).Position).Value));
            Assert.Equal("insert undone 2", await ResumeAsync(slot, received[slot]));
        }

        await node.StopAsync();
        Directory.Delete(node.Root, recursive: true);
        TemporaryFolder.CopyAll(image.Below("node"), node.Root);
        await node.StartAgainAsync();
        await RunAsync(node, "INSERT INTO undone VALUES (3)");

        // A failed attempt must not confirm its position.
        foreach (var slot in slots.Concat(slots)) Assert.Contains("is not in this node's log", await ResumeAsync(slot, received[slot]));

        Task<string> ResumeAsync(string slot, ulong start) => PeekWhenReleasedAsync(node.Address, slot, new NpgsqlLogSequenceNumber(start));
    }

    [Fact]
    public async Task A_table_should_not_be_both_published_and_sharded()
    {
        var node = kennel.Node;
        foreach (var table in (string[])["whole", "parted"]) await RunAsync(node, $"CREATE TABLE {table} (id int PRIMARY KEY) WITH (consistency = eventual)");
        await RunAsync(node, "CREATE PUBLICATION whole FOR TABLE whole", "SET harper.slot_scope = node", Create("whole"));
        await node.CallAsync(new { operation = "set_residency", table = "parted", replicateTo = 1 });
        foreach (var members in (string[])["TABLE parted", "ALL TABLES", "TABLES IN SCHEMA public"])
            Assert.Contains("'parted' is sharded", await AskAsync(node, $"CREATE PUBLICATION parted FOR {members}"));

        var records = new[] { new { id = 1 } };
        await AssertRefusedAsync(new { operation = "set_residency", table = "whole", replicateTo = 1 });
        await AssertRefusedAsync(new { operation = "insert", table = "whole", records, replicateTo = 1 });
        await node.CallAsync(new { operation = "insert", table = "whole", records, replicateTo = "*" });
        await using var consumer = new SlotConsumer(node.Address, "whole");
        Assert.Equal("insert whole 1", await consumer.NextAsync());

        // A peer that did not have the publication yet announces its rule.
        var database = node.Databases.Find(DatabaseName.Data)!;
        var whole = database.Engine.Catalog.Find(new TableName("whole"))!;
        var announced = new TableSpec(whole.Name, whole.PrimaryKey, []) { IsDeclared = true, Born = whole.Born, Residency = TableResidency.Unset };
        await database.CommitAsync(new CommitRequest.Schema([new SchemaEdit.EnsureTable(announced, Declared: false)]));
        await RunAsync(node, "INSERT INTO whole VALUES (2)");
        Assert.Contains("'whole' is sharded", await consumer.NextAsync());
        Assert.Contains("'whole' is sharded", await PeekAsync(node.Address, "whole"));

        async Task AssertRefusedAsync(object operation) => Assert.Contains("is published", (await node.RunAsync(operation)).Body.GetRawText());
    }

    [Fact]
    public async Task A_node_slot_should_not_end_a_transaction_between_the_pieces_of_a_commit()
    {
        var node = kennel.Node;
        await RunAsync(node, "CREATE TABLE cut (id int PRIMARY KEY)", "CREATE TABLE beside (id int PRIMARY KEY) WITH (consistency = eventual)");
        await RunAsync(node, "CREATE PUBLICATION cut FOR TABLE cut, beside");
        var engine = node.Databases.Find(DatabaseName.Data)!.Engine;
        var slot = new ReplicationSlot("cut", Guid.Empty, 0) { Node = node.Address }.StartingAt(engine.Positions);
        await RunAsync(node, "INSERT INTO cut VALUES (1), (2)", "INSERT INTO beside VALUES (3)", "INSERT INTO beside VALUES (4)");
        var logged = engine.ReadLog(slot.Confirmed, 1 << 20).Transactions.RemoveAll(SlotStatus.IsSlotWrite);
        var (commit, between) = (logged[0], logged[1]);
        LoggedTransaction[] log =
        [
            commit with { Previous = double.NaN, Changes = commit.Changes[..1] }, between,
            commit with { Position = Math.BitIncrement(between.Position), Changes = commit.Changes[1..] }, logged[2],
        ];

        var cursor = new LogCursor(engine, after => new LogStretch([.. log.Where(entry => entry.Position > after).Take(1)], 0), slot, slot.Confirmed);
        var steps = new LogicalDecoder(engine, cursor, slot, ["cut"]).Read().TakeWhile(step => step is not DecodedEvent.Pause { WaitsAfter: not null });
        var sent = steps.Where(step => step is not DecodedEvent.Pause).Select(step => (step as DecodedEvent.RowChange)?.Table.Name ?? step.GetType().Name);
        Assert.Equal("Begin cut cut beside Commit Begin beside Commit", string.Join(' ', sent));
    }
}
