using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Replicas;

/// <summary>Reads of a strongly consistent table while a voter merges a full copy.</summary>
[Slow]
public sealed class CopyInProgressSpecs
{
    [Fact]
    public async Task A_voter_should_serve_during_a_copy_except_while_copied_rows_are_ahead_of_its_last_commit()
    {
        await using var node = await new LocalNode($"{Loopback.TakePrefix()}.2").StartAndWaitAsync();
        await node.CallAsync(new { operation = "create_table", table = "note", primary_key = "id" });
        await node.CallAsync(new { operation = "insert", table = "note", records = new[] { new { id = 1 } } });
        await node.CallAsync(new { operation = "create_table", table = "dogs", primary_key = "id", consistency = "cluster" });
        await node.CallAsync(new { operation = "insert", table = "dogs", records = new[] { new { id = "a", n = 0 }, new { id = "b", n = 0 } } });
        var database = node.Databases.Find(DatabaseName.Data)!;
        var (origin, version) = database.Engine.Positions.Through.Single(each => AgreedOrigin.Is(each.Key));
        var cursor = new CopyCursor(new NodeName("peer"), Guid.NewGuid(), database.Engine.Positions.Through, version, null, default, 0, 0, Merging: true);
        var sum = new { operation = "sql", sql = "SELECT SUM(n) AS total FROM data.dogs", consistency = "cluster" };

        await database.CommitAsync(new CommitRequest.CopyChunk([], cursor));
        Assert.Equal(0, (await node.CallAsync(sum))[0].GetProperty("total").GetInt32());

        var halfOfTransfer = new CopiedChange(Records.Put("a", ("id", "a"), ("n", 5)), new Stamp(Math.BitIncrement(version), origin));
        await database.CommitAsync(new CommitRequest.CopyChunk([halfOfTransfer], cursor));
        await new NodeAt(node.Address).RefusesAsync(sum, 503, "still copying");
        await new NodeAt(node.Address).RefusesAsync(new { operation = "sql", sum.sql }, 503, "still copying");
        await node.CallAsync(new { operation = "sql", sql = "SELECT * FROM data.note" });

        await node.CallAsync(new { operation = "update", table = "dogs", records = new[] { new { id = "b", n = -5 } } });
        Assert.Equal(0, (await node.CallAsync(sum))[0].GetProperty("total").GetInt32());
    }
}
