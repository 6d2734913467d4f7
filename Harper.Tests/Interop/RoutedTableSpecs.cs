using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Interop;

/// <summary>An original is attached to a spread table: it has every record, and the table stays routed among ours.</summary>
[StartsProcesses]
public sealed class RoutedTableSpecs : IAsyncDisposable
{
    private readonly MixedCluster _cluster = new();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [LongRunFact]
    public async Task An_original_should_have_every_record_and_give_its_own_to_their_replicas()
    {
        var (one, other, original) = (_cluster.Ours(1), _cluster.Ours(2), _cluster.Original(3));
        await _cluster.StartAsync();
        await MixedCluster.IntroduceAsync(other, one);
        await one.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", residency = new { copies = 1 } });
        await MixedCluster.InsertAsync(one, "dog", 0, 30);
        await UntilHeldAsync(30);
        await original.CallAsync(new { operation = "create_table", database = "data", table = "dog", primary_key = "id" });
        await MixedCluster.InsertAsync(original, "dog", 30, 10);

        await MixedCluster.IntroduceAsync(one, original);
        await _cluster.UntilMeshedAsync("system", "data");
        foreach (var node in _cluster.Nodes) await _cluster.UntilCountsAsync(node, "dog", 40);
        await MixedCluster.InsertAsync(other, "dog", 40, 10);
        await MixedCluster.InsertAsync(original, "dog", 50, 10);
        var patches = Enumerable.Range(0, 20).Select(id => new { id, age = id });
        await original.CallAsync(new { operation = "update", database = "data", table = "dog", records = patches });
        await other.CallAsync(new { operation = "delete", table = "dog", ids = Enumerable.Range(25, 10) });
        await _cluster.UntilAsync("all have the same records", async () => await MixedCluster.CountAsync(original, "data", "dog") == 50
            && (await Task.WhenAll(_cluster.Nodes.Select(node => MixedCluster.RowsAsync(node, "dog", "id", "name", "age")))).Distinct().Count() == 1);
        await UntilHeldAsync(50);
        Assert.DoesNotContain("\"differs\"", (await one.CallAsync(new { operation = "verify_database", database = "data" })).ToString());

        Task UntilHeldAsync(int records) => _cluster.UntilAsync($"ours route the table, and hold {records} records together", async () =>
            (await Task.WhenAll(new[] { one, other }.Select(node => node.CallAsync(new { operation = "residency_status", exact_count = true }))))
            .SelectMany(status => status.GetProperty("tables").EnumerateArray())
            .Where(table => table.GetProperty("routed").GetBoolean() && table.GetProperty("state").ValueEquals("in place"))
            .Select(table => table.GetProperty("held").GetInt32()).ToList() is [> 0, > 0] held && held.Sum() == records);
    }
}
