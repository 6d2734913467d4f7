using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.ConstraintSpecs;

namespace Harper.Tests.Postgres;

[Slow]
public sealed class DeletedSpaceSpecs
{
    [Fact]
    public async Task A_node_should_free_the_space_of_deleted_rows_by_itself()
    {
        await using var node = new LocalNode(Loopback.TakePrefix() + ".1", ("POSTGRES_PORT", "5432"));
        node.GiveKey();
        using var probe = await PgProbe.LogInAsync((await node.StartAndWaitAsync()).Address);
        await AnswerAsync(probe, "CREATE TABLE document (id int PRIMARY KEY, body text)");
        var random = new Random(1);
        for (var id = 0; id < 30; id++) await AnswerAsync(probe, $"INSERT INTO document VALUES ({id}, '{random.GetHexString(200_000)}')");
        var engine = node.Databases.Find(DatabaseName.Data)!.Engine;
        engine.Compact();
        Assert.InRange(engine.Statistics.RowBytes, 3_000_000, long.MaxValue);

        await AnswerAsync(probe, "DELETE FROM document WHERE id <> 7");

        await Wait.UntilAsync(() => engine.Statistics.RowBytes < 500_000, "the files have shrunk", seen: () => $"{engine.Statistics.RowBytes} bytes");
        Assert.Equal("7", await probe.RowsAsync("SELECT id FROM document"));
    }
}
