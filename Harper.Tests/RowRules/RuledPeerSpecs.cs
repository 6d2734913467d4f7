using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.RowRules;

public sealed class RuledPeerSpecs : ScriptedPeerSpecBase
{
    private const string Here = "127.0.0.2", Original = "127.0.0.3";

    [Fact]
    public async Task A_node_without_rules_that_a_route_lets_in_should_get_no_rows_and_be_told_why()
    {
        var node = await StartAsync(Here, Original);
        var table = new TableSpec(new("dog"), "id", [new(0, "id", IsPrimaryKey: true)])
        {
            NestedTypes = """{"attributes":{},"types":{},"rows":{"read":"name = $user"}}""",
        };
        await node.InsertAsync("cat", 1, "makes the database");
        await node.Databases.Find(DatabaseName.Data)!.CommitAsync(new CommitRequest.Schema([new SchemaEdit.CreateTable(table)]));
        await node.InsertAsync("dog", 1, "ann");

        await using var original = await DialAsync(Original, Here);
        await original.AskAsync(Here, 0);
        var closed = await Assert.ThrowsAsync<InvalidOperationException>(() => original.UntilAsync(() => original.Rows.Count > 0));
        Assert.StartsWith($"closed: {Original} would serve all rows of dog", closed.Message, StringComparison.Ordinal);
    }
}
