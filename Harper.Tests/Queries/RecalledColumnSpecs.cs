using Harper.Core.Identity;
using Harper.Core.Reading;
using Harper.Tests.Postgres;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Queries;

/// <summary>What a node had in columns comes back after a start, without a request.</summary>
public sealed class RecalledColumnSpecs
{
    [Fact]
    public async Task A_start_should_scan_the_columns_again_as_they_are_now_and_pass_over_what_is_dropped_or_damaged()
    {
        await using var node = await new LocalNode(Loopback.TakePrefix() + ".1").StartAndWaitAsync();
        var file = Path.Combine(node.Root, ".harper-columns");
        foreach (var (table, rows) in new[] { ("gone", 3000), ("sale", 35_000) })
        {
            await Kennel.CreateAsync(node, table, "id:Int n:Int other:Int", "\"dynamic\": true,");
            await node.CallAsync(new { operation = "insert", table, records = Enumerable.Range(0, rows).Select(id => new { id, n = 2, other = id }) });
        }

        await RunAsync("SELECT SUM(other) FROM sale WHERE id < 5000");
        Assert.Empty(Kept());
        await RunAsync("SELECT SUM(n) FROM gone");
        await RunAsync("SELECT SUM(n) FROM sale");
        var before = Kept();
        Assert.NotEmpty(before);
        await Wait.UntilAsync(() => File.Exists(file) && !before.Except(File.ReadAllLines(file)).Any(), "the columns are noted");
        await node.CallAsync(new { operation = "drop_table", table = "gone" });
        await RunAsync("DELETE FROM sale WHERE id = 7");
        await node.StopAsync();
        Assert.Matches("^[-0-9a-f \n]+$", File.ReadAllText(file));
        File.AppendAllText(file, "no column\n\0");

        await node.StartAndWaitAsync();
        await Wait.UntilAsync(() => With(store => store.State.Columns.CostOfRow(["n"], store.Rows)) == KeptColumns.KeptCost, "the column is back");
        Assert.Equal(before, Kept());
        Assert.Equal("""[{"n":69998}]""", await RunAsync("SELECT SUM(n) AS n FROM sale"));
        Assert.True(With(store => store.Table.Find("n") is { Type: null, ShownType: "Int" }));

        async Task<string> RunAsync(string sql) => (await node.CallAsync(new { operation = "sql", sql })).GetRawText();

        string[] Kept() => [.. With(store => store.State.Columns.Names()).Select(name => name.ToString()).Order()];

        T With<T>(Func<TableStore, T> look)
        {
            using var view = node.Databases.Find(DatabaseName.Data)!.OpenView();
            return look(view.StoreOf(view.Catalog.Find(new TableName("sale"))!)!);
        }
    }
}
