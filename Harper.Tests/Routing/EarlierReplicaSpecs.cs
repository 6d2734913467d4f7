using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Tests.Releases;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>A replica of a release keeps no replaced rows. A search through it must still miss no record, and go on while others are written.</summary>
public sealed class EarlierReplicaSpecs
{
    private const int Size = 600;

    private static readonly string[] Queries = ["n=ge=-9999", "sort(n)", "n=lt=300|n=ge=300"];

    [LongRunFact]
    [StartsProcesses]
    public Task A_search_of_a_routed_table_should_be_refused_only_when_a_record_has_moved_behind_it() => SearchThroughAsync("355cc100", isRouted: true);

    [LongRunFact]
    [StartsProcesses]
    public Task A_search_of_partial_rows_should_be_refused_only_when_a_record_has_moved_behind_it() => SearchThroughAsync("edfe713", isRouted: false);

    private static async Task SearchThroughAsync(string release, bool isRouted)
    {
        var prefix = Loopback.TakePrefixForOriginals();
        await using var node = await new LocalNode($"{prefix}.1").StartAndWaitAsync();
        await using var replica = new HostProcess($"{prefix}.2") { Program = await ReleasedNode.BuildAsync(release) };
        await replica.StartAndWaitAsync();
        var join = new { operation = "add_node", url = $"ws://{node.Address}:9933", authorization = new { username = "admin", password = "Abc1234!" } };
        await Wait.UntilAsync(async () => (await replica.RunAsync(join)).Status == 200, "the replica joins");
        await replica.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", residency = new { nodes = new[] { replica.Address } } });
        await UpsertAsync(Enumerable.Range(0, Size).Select(id => new { id, n = id }));
        var count = new { operation = "sql", sql = "SELECT COUNT(*) AS c FROM data.dog" };
        await Wait.UntilAsync(async () => await node.RunAsync(count) is (200, var rows) && rows[0].GetProperty("c").GetInt32() == Size, "the node has heard");
        await Wait.UntilAsync(
            async () => (await node.CallAsync(new { operation = "residency_status" })).GetProperty("tables").EnumerateArray().Any(table =>
                table.GetProperty("state").ValueEquals("in place") && (table.TryGetProperty("routed", out var routed) && routed.GetBoolean()) == isRouted),
            "the records are on the replica alone");

        foreach (var query in Queries)
        {
            // One record moves and stays ahead, one is written as it was, and a new one comes behind the search.
            await AssertWholeAsync(query, () => UpsertAsync([new { id = 590, n = 400 }, new { id = 0, n = 0 }, new { id = Size + query.Length, n = -5 }]));
            await Wait.UntilAsync(() => !HasValues(node, 500), "only the replica has the record");
            var refusal = await Assert.ThrowsAsync<OperationError>(() => SearchAsync(query, () => UpsertAsync([new { id = 500, n = -1 }])));
            Assert.Contains("not upgraded yet", refusal.Message, StringComparison.Ordinal);
            await AssertWholeAsync(query, () => Task.CompletedTask);
            await UpsertAsync([new { id = 500, n = 500 }, new { id = 590, n = 590 }]);
            await Wait.UntilAsync(async () => (await SearchAsync("id=500", () => Task.CompletedTask)) is [(_, 500)], "the record is back in its place");
        }

        Task<List<(int Id, double N)>> SearchAsync(string query, Func<Task> meanwhile) =>
            InterruptedSearch.RunAsync(node.Running.Data!, "dog", query, every: 2 * Size, meanwhile);

        async Task AssertWholeAsync(string query, Func<Task> meanwhile) =>
            Assert.Equal(Enumerable.Range(0, Size), (await SearchAsync(query, meanwhile)).Select(record => record.Id).Where(id => id < Size).Order());

        Task UpsertAsync(IEnumerable<object> records) => replica.CallAsync(new { operation = "upsert", table = "dog", records });
    }

    private static bool HasValues(LocalNode node, int id)
    {
        using var view = node.Databases.Find(DatabaseName.Data)!.OpenView();
        return view.ReadRow(view.Catalog.Find(new TableName("dog"))!, KeyCodec.FromNumber(id)) is { } row && PartialRow.IsWhole(row.Value);
    }
}
