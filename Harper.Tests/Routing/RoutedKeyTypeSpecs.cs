using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>A number and its text lie on different nodes, so a routed table seeks the text only if it may have one.</summary>
[Slow]
public sealed class RoutedKeyTypeSpecs
{
    private static readonly TableName Dog = new("dog");

    [Theory]
    [InlineData("ID", true)]
    [InlineData("ID", false)]
    [InlineData("Int", true)]
    public async Task A_number_should_name_the_record_that_a_former_type_put_under_its_text(string former, bool isRoutedFirst)
    {
        await using var cluster = await RoutedCluster.StartAsync(3, residency: null);
        var ids = Enumerable.Range(1, 12).ToList();
        await cluster.UntilStreamingAsync();
        await DeclareAsync(former);
        await cluster[0].CallAsync(new { operation = "insert", table = "dog", records = ids.Select(id => new { id }), replicatedConfirmation = 2 });
        if (isRoutedFirst) await RouteAsync();
        await DeclareAsync("Int");
        if (!isRoutedFirst) await RouteAsync();

        Assert.All(cluster.Nodes, node => Assert.Equal(former == "ID", RoutedCluster.Routed(node).Table.Definition!.MayHaveTextKeys));
        await cluster[1].CallAsync(new { operation = "upsert", table = "dog", records = ids.Select(id => new { id, name = "Rex" }) });
        var found = await cluster[1].CallAsync(new { operation = "search_by_id", table = "dog", ids, get_attributes = (string[])["id", "name"] });
        Assert.Equal(ids.Select(id => former == "ID" ? $$"""{"id":"{{id}}","name":"Rex"}""" : $$"""{"id":{{id}},"name":"Rex"}"""),
            found.EnumerateArray().Select(record => record.GetRawText()));

        async Task RouteAsync()
        {
            await cluster[0].CallAsync(new { operation = "set_residency", table = "dog", residency = new { copies = 1 } });
            await cluster.UntilProvenAsync();
        }

        async Task DeclareAsync(string type)
        {
            var spec = new TableSpec(Dog, "id", [new(0, "id", type, IsPrimaryKey: true), new(0, "name", "String")]) { SchemaDefined = true };
            foreach (var node in cluster.Nodes)
            {
                var (database, _) = await node.Databases.CreateAsync(DatabaseName.Data);
                await database.CommitAsync(new CommitRequest.Schema([new SchemaEdit.EnsureTable(spec, Declared: true)]));
            }
        }
    }
}
