using Harper.Actors.Postgres;
using Harper.Host.Postgres;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

[Slow]
public sealed class TransactionSnapshotSpecs(Voters cluster) : IClassFixture<Voters>
{
    private const string Xmax = "pg_snapshot_xmax(pg_current_snapshot())", Xip = "pg_snapshot_xip(pg_current_snapshot())";

    [Fact]
    public async Task A_snapshot_should_cover_all_users_and_separate_earlier_from_later_transactions_despite_clock_skew()
    {
        var nodes = cluster.Nodes;
        await nodes[1].CallAsync(new { operation = "add_role", role = "plain", permission = new { super_user = false } });
        await nodes[1].CallAsync(new { operation = "add_user", role = "plain", username = "ann", password = SecuredNode.Password, active = true });
        using PgProbe ahead = await LogInAsync(nodes[0].Address), behind = await LogInAsync(nodes[2].Address);
        using var watcher = await LogInAsync(nodes[1].Address, "ann");
        const long Days = 1L << 50;
        nodes[0].Running.Modules.OfType<PostgresModule>().Single().Sessions!.NewTransactionId(TransactionIds.Clock() + Days);

        await ahead.AskAsync("BEGIN; INSERT INTO job VALUES (1, 0)");
        var id = await watcher.RowsAsync($"SELECT id FROM {Xip} id WHERE id < {Xmax}");
        Assert.Contains($"; {id}; ", await ahead.AskAsync("SELECT txid_current(); COMMIT"));
        var xmax = await watcher.RowsAsync($"SELECT {Xmax}");
        Assert.Equal("t|t", await behind.RowsAsync($"SELECT {id} < {xmax}, txid_current() >= {xmax}"));

        Assert.Equal("t", await behind.RowsAsync($"SELECT {Xmax} > 0 FROM (VALUES (1)) v (n) LEFT JOIN LATERAL (SELECT max(id + v.n) FROM job) j ON true"));
        Assert.Equal("0", await behind.RowsAsync($"SELECT count(*) FROM {Xip} id, pg_locks, pg_class WHERE id < 0"));
        Assert.Equal("DO; ready I", await behind.AskAsync($"DO 'BEGIN ASSERT {Xmax} > {xmax}; END'"));
        Assert.Contains("error 0A000", await behind.AskAsync($"SELECT count(*), (SELECT count(*) FROM job) FROM {Xip}"));
        Assert.Contains("error 0A000", await behind.AskAsync($"BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT {Xmax}"));
    }
}
