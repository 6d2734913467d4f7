using Harper.Core.Sql.Postgres;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.Sites;
using static Harper.Tests.Postgres.SlotConsumer;

namespace Harper.Tests.Postgres;

[Slow]
[Collection(typeof(Alone))]
public sealed class ClusterSlotSpecs(Voters voters) : IClassFixture<Voters>
{
    [Fact]
    public async Task A_consumer_should_continue_on_another_voter_without_a_gap()
    {
        var leader = await Voters.LeaderAsync(voters.Nodes);
        var others = voters.Nodes.FindAll(node => node != leader);
        await RunAsync(leader, "CREATE TABLE moved (id int PRIMARY KEY); CREATE PUBLICATION moved FOR TABLE moved", Create("moved"));
        await RunAsync(others[0], "INSERT INTO moved VALUES (1)", "INSERT INTO moved VALUES (2)");
        await using var first = new SlotConsumer(leader.Address, "moved");
        Assert.Equal("insert moved 1", await first.NextAsync());
        Assert.StartsWith("error 55006", await PeekAsync(others[0].Address, "moved"));

        await leader.StopAsync();
        await Voters.LeaderAsync(others);
        await RunAsync(others[1], "INSERT INTO moved VALUES (3)");
        await using (var second = new SlotConsumer(others[0].Address, "moved") { End = first.End })
        {
            Assert.Equal("insert moved 2", await second.NextAsync());
            await second.ConfirmAsync();
            var end = new Lsn((ulong)second.End!.Value);
            await ExpectAsync(others[1], $"SELECT confirmed_flush_lsn >= '{end}' FROM pg_replication_slots WHERE slot_name = 'moved'", "t");
        }

        await leader.StartAgainAsync();
        await voters.UntilReplicatedAsync();
        Assert.Equal("insert moved 3", await PeekWhenReleasedAsync(leader.Address, "moved"));
    }

    [Fact]
    public async Task A_large_transaction_should_arrive_whole_even_if_it_began_before_its_slot()
    {
        using var buffer = new SmallBuffer();
        using var large = await PgProbe.LogInAsync(voters.Nodes[0].Address);
        await RunAsync(large, "CREATE TABLE big (id int PRIMARY KEY, n int); CREATE PUBLICATION big FOR TABLE big");
        await RunAsync(large, "BEGIN; INSERT INTO big SELECT generate_series(1, 100), 0; SAVEPOINT a; UPDATE big SET n = 1");
        await RunAsync(voters.Nodes[1], Create("big"));
        await RunAsync(large, "SAVEPOINT b; DELETE FROM big; ROLLBACK TO b; DELETE FROM big WHERE id > 90; COMMIT");
        await RunAsync(large, "BEGIN; DELETE FROM big; ROLLBACK", "TRUNCATE big; INSERT INTO big SELECT generate_series(1, 90), 1", "UPDATE big SET n = 2");

        await using var consumer = new SlotConsumer(voters.Nodes[2].Address, "big");
        Assert.Equal(Rows("insert big", 1), await consumer.NextAsync());
        Assert.Equal("truncate big; " + Rows("insert big", 1), await consumer.NextAsync());
        Assert.Equal(Rows("update", 2), await consumer.NextAsync());

        static string Rows(string change, int n) => string.Join("; ", Enumerable.Range(1, 90).Select(id => $"{change} {id}|{n}"));
    }
}
