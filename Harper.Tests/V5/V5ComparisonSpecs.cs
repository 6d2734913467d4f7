using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.V5;

/// <summary>Proves rule 26 on a whole node: records that differ on an original raise an alarm, which ends when they are written anew.</summary>
[Slow]
public sealed class V5ComparisonSpecs : ClusterSpecBase
{
    private const string V5 = "127.0.0.5", Here = "127.0.0.9";
    private const int Rows = 2_600;

    private readonly V5Node _peer = new(V5) { Operation = (operation, _) => operation == "describe_table" ? new { record_count = Rows } : null };

    [Fact]
    [RaisesAlarm("differ on that original")]
    public async Task A_comparison_at_an_interval_should_come_to_every_record_and_raise_an_alarm_for_one_that_differs()
    {
        var node = await StartAsync(TimeSpan.FromMilliseconds(200));
        Change(Rows, record => record["n"] = 2);
        await Wait.UntilAsync(async () => (await AlarmsAsync(node)).Length > 0, "the alarm is raised");
        Assert.StartsWith($"Table data.dog is not the same on {V5}: 1 of its records differ", await AlarmsAsync(node), StringComparison.Ordinal);

        _peer.Put("dog", Rows, new JsonObject { ["id"] = Rows, ["n"] = 1 });
        await Wait.UntilAsync(async () => (await AlarmsAsync(node)).Length == 0, "the alarm has ended");
    }

    [Fact]
    public async Task Verify_database_should_name_the_records_that_differ_and_pass_over_what_may_differ_without_a_fault()
    {
        var node = await StartAsync(TimeSpan.Zero);
        Change(1, record => record["sum"] = 0.1 + 0.2);
        Change(2, record => record["nothing"] = null);
        Change(3, record => record["n"] = new JsonArray(1));
        Assert.Equal("counted", (await VerifyAsync(node)).GetProperty("state").GetString());
        Assert.Equal("", await AlarmsAsync(node));

        Change(4, record => record["n"] = 2);
        Change(5, record => record.Remove("name"));
        _peer.Forget(new("dog"), V5Node.KeyOf(Rows));
        var verdict = await VerifyAsync(node);
        Assert.Equal("differs", verdict.GetProperty("state").GetString());
        Assert.StartsWith("3 of its records differ", verdict.GetProperty("error").GetString(), StringComparison.Ordinal);
        Assert.Contains("3 of its records differ", await AlarmsAsync(node), StringComparison.Ordinal);
        Assert.Contains(node.Log.Lines, line => line.Contains($"with their right values: 4, 5, {Rows}", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_lost_change_of_a_list_or_an_object_should_raise_an_alarm_that_outlasts_a_restart()
    {
        var node = await StartAsync(TimeSpan.Zero);
        Change(6, record => record["toys"] = Toys("""{"size":2,"kind":"ball"}"""));
        Change(7, record => record["toys"] = Toys("""{"kind":"ball","size":3}"""));
        Change(8, record => record["toys"] = new JsonArray());
        Change(9, record => record.Remove("toys"));
        Assert.Equal("differs", (await VerifyAsync(node)).GetProperty("state").GetString());
        Assert.Contains(node.Log.Lines, line => line.Contains("with their right values: 7, 8, 9", StringComparison.Ordinal));

        node = await RestartAsync(node);
        Assert.Contains("3 of its records differ", await AlarmsAsync(node), StringComparison.Ordinal);
        for (var id = 7; id <= 9; id++) Change(id, record => record["toys"] = Toys("""{"kind":"ball","size":2}"""));
        await Wait.UntilAsync(() => node.Connected.Contains(V5), "the node is connected again");
        Assert.Equal("counted", (await VerifyAsync(node)).GetProperty("state").GetString());
        Assert.Equal("", await AlarmsAsync(await RestartAsync(node)));
    }

    private static JsonArray Toys(string toy) => [JsonNode.Parse(toy)];

    private static async Task<JsonElement> VerifyAsync(ClusterNode node) =>
        (await node.CallAsync(new { operation = "verify_database" })).GetProperty("tables")[0];

    private static async Task<string> AlarmsAsync(ClusterNode node) =>
        (await node.CallAsync(new { operation = "cluster_status" })).TryGetProperty("alarms", out var alarms) ? string.Join('\n', alarms.EnumerateArray()) : "";

    /// <summary>Alters a row of v5 without a change that its log or its version would show.</summary>
    private void Change(int key, Action<JsonObject> change)
    {
        var (table, row) = (_peer.Table("dog"), _peer.RowOf(new("dog"), V5Node.KeyOf(key))!);
        var record = (JsonObject)row.Value!.DeepClone();
        change(record);
        _peer.Merge(new V5Change(Math.BitIncrement(row.Version), row.Origin, table, V5Node.KeyOf(key), ScriptedNode.PutAction, record));
    }

    private async Task<ClusterNode> StartAsync(TimeSpan interval)
    {
        var old = V5Node.Now - 3_600_000;
        for (var id = 1; id <= Rows; id++) _peer.Put("dog", id, new JsonObject { ["id"] = id, ["name"] = "rex", ["n"] = 1, ["sum"] = 0.3 }, old);
        for (var id = 6; id <= 9; id++) _peer.Put("dog", id, new JsonObject { ["id"] = id, ["toys"] = Toys("""{"kind":"ball","size":2}""") }, old + 1);
        _peer.Listen(Network);
        var node = await StartAsync(
            new ClusterNodeOptions(Here) { IsBrisk = true, Network = Network, Databases = ["data"], CompareInterval = interval }.With(V5));
        await Wait.UntilAsync(() => node.Has("dog", Rows) && node.Connected.Contains(V5), "the copy is here");
        return node;
    }
}
