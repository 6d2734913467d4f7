using System.Text.Json.Nodes;
using Harper.Core.Wire.Control;
using Harper.Tests.Interop;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.V5;

/// <summary>One cluster of a running 4.7.29, a node of ours and a scripted v5 node: each is spoken to in its own dialect, and all end with the same rows (rules 14, 18).</summary>
[StartsProcesses]
public sealed class V5MixedSpecs : IAsyncDisposable
{
    private readonly MixedCluster _cluster = new();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Three_versions_in_one_cluster_should_hear_each_other_and_end_equal()
    {
        var original = _cluster.Original(1, 2, 5);
        var ours = _cluster.Ours(2, 1, 5);
        var v5 = new V5Node(_cluster.At(5));
        await using var listener = await new V5Listener(v5).StartAsync();
        await _cluster.StartAsync();
        await _cluster.CreateTableAsync(ours, "dog");
        v5.Put("dog", 500, new JsonObject { ["id"] = 500.0, ["name"] = "row 500" });
        await using var fromOurs = await listener.DialAsync(ours.Address);
        await using var fromOriginal = await listener.DialAsync(original.Address);
        await fromOurs.AskAsync(0, null, null, null, original.Address);
        await fromOriginal.AskAsync(0, null, null, null, ours.Address);

        await MixedCluster.InsertAsync(original, "dog", 100, 20);
        await MixedCluster.InsertAsync(ours, "dog", 200, 20);
        for (var id = 300; id < 320; id++) v5.Put("dog", id, new JsonObject { ["id"] = (double)id, ["name"] = $"row {id}" });
        foreach (var node in _cluster.Nodes) await _cluster.UntilCountsAsync(node, "dog", 61);
        await _cluster.UntilAsync("v5 has all", () => Task.FromResult(v5.Rows(new("dog")).Count == 61));

        // All at one row, again and again: the last one wins everywhere.
        for (var round = 0; round < 5; round++)
        {
            await original.CallAsync(new { operation = "update", database = "data", table = "dog", records = new[] { new { id = 100, name = $"original {round}" } } });
            await ours.CallAsync(new { operation = "update", database = "data", table = "dog", records = new[] { new { id = 100, name = $"ours {round}" } } });
            v5.Put("dog", 100, new JsonObject { ["id"] = 100.0, ["name"] = $"v5 {round}" });
        }

        await ours.CallAsync(new { operation = "delete", database = "data", table = "dog", ids = new[] { 201 } });
        v5.Delete("dog", 301);
        var seen = "";
        await _cluster.UntilAsync("all hold the same rows", async () =>
        {
            string[] rows = [await MixedCluster.RowsAsync(original, "dog", "id", "name"), await MixedCluster.RowsAsync(ours, "dog", "id", "name"), RowsOf(v5)];
            seen = string.Join("\n---\n", rows);
            return rows.Distinct().Count() == 1 && rows[0].Contains("\"v5 4\"", StringComparison.Ordinal);
        }, () => Task.FromResult(seen));

        // Each in its own dialect: exclusions and acknowledged setups are for v5 alone.
        var requests = v5.All<ControlFrame.SubscriptionRequest>().Where(request => !request.Entries.IsEmpty).ToList();
        Assert.Contains(requests, request => !request.ExcludedNodes.IsDefault && request.ExcludedNodes.Contains(new(ours.Address)) && !request.SetupRequestId.IsEmpty);
        Assert.Contains(requests, request => request.ExcludedNodes.IsDefault);
        Assert.False(fromOurs.Ended.IsCompleted);
        Assert.DoesNotContain("quarantinedTransactions", (await ours.CallAsync(new { operation = "cluster_status" })).GetRawText(), StringComparison.Ordinal);
    }

    private static string RowsOf(V5Node node) => string.Concat(node.Rows(new("dog")).Where(row => row.Row.Value is not null)
        .Select(row => $"{row.Row.Value!["id"]!.ToJsonString()} {row.Row.Value["name"]!.ToJsonString()}\n").Order(StringComparer.Ordinal));
}
