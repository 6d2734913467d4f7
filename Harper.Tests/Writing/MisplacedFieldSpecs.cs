using Xunit;

namespace Harper.Tests.Writing;

/// <summary>A field that its caller relies on is obeyed or refused.</summary>
[Collection(nameof(WritingNode))]
public sealed class MisplacedFieldSpecs(WritingNode writing)
{
    [Fact]
    public async Task A_write_should_be_refused_if_a_field_would_not_do_what_it_says()
    {
        var node = writing.Node;
        foreach (var database in (string[])["data", "beside"]) await node.DoAsync(new { operation = "create_table", database, table = "twin", primary_key = "id" });
        await node.DoAsync(new { operation = "sql", database = "beside", sql = "INSERT INTO data.twin (id, v) VALUES (1, 1)" });

        await node.RefusesAsync(new { operation = "sql", database = "beside", sql = "DELETE FROM twin" }, 400, "write beside.twin");
        await node.RefusesAsync(new { operation = "sql", sql = "UPDATE twin SET v = 2", expiresAt = 1 }, 400, "no effect on SQL");
        await node.RefusesAsync(new { operation = "sql", sql = "DELETE FROM twin WHERE ?", parameters = (string[])["id = 2"] }, 400, "is no condition");
        var step = new { operation = "update", table = "twin", records = new[] { new { id = 1, v = 2 } }, version = "stale" };
        await node.RefusesAsync(new { operation = "transaction", operations = new[] { step } }, 400, "belongs into a 'check'");

        Assert.Equal("""200 [{"v":1}]""", await node.TryAsync(new { operation = "sql", sql = "SELECT v FROM twin" }));
    }
}
