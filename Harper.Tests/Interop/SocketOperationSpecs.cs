using System.Text.Json;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Interop;

/// <summary>Proves R-NRP-09, R-CLU-09, 15, 18 between both kinds: operations that travel over replication sockets.</summary>
[StartsProcesses]
public sealed class SocketOperationSpecs(MixedPair pair) : IClassFixture<MixedPair>
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_replicated_operation_should_run_on_the_other_kind_and_its_answer_come_back(bool fromOriginal)
    {
        var (caller, other) = pair.Direction(fromOriginal);
        var table = await pair.CreateTableAsync(caller, fromOriginal ? "going1" : "going2");
        var answer = await caller.CallAsync(new { operation = "drop_table", database = "data", table, replicated = true });
        AssertAnswered(answer, other, "successfully deleted");
        if (!fromOriginal) Assert.Equal(1, answer.GetProperty("replicated").GetArrayLength());
        Assert.Equal(-1, await MixedCluster.CountAsync(other, "data", table));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_table_that_was_dropped_everywhere_should_come_back_when_an_original_makes_it_again(bool fromOriginal)
    {
        var (caller, other) = pair.Direction(fromOriginal);
        var table = await pair.CreateTableAsync(caller, fromOriginal ? "again1" : "again2");
        await MixedPair.WriteAsync(caller, "insert", table, [new() { ["id"] = "old", ["name"] = "Rex" }]);
        await pair.Cluster.UntilAsync("the row has crossed", async () => await MixedCluster.CountAsync(other, "data", table) == 1);

        // An original makes a table anew by itself when a schema that names it crosses the drop.
        await pair.Cluster.UntilAsync("the original has dropped the table and made it again", async () =>
        {
            await caller.CallAsync(new { operation = "drop_table", database = "data", table, replicated = true });
            return (await pair.Original.RunAsync(new { operation = "create_table", database = "data", table, primary_key = "id" })).Status == 200;
        });
        await MixedPair.WriteAsync(pair.Original, "insert", table, [new() { ["id"] = "new" }]);
        await pair.Cluster.UntilAsync("the table is back", async () => await MixedCluster.CountAsync(pair.Ours, "data", table) > 0);
        Assert.Equal("new", Assert.Single(await MixedPair.ReadAsync(pair.Ours, table))["id"]);
    }

    [Fact]
    public async Task A_table_that_was_dropped_here_alone_should_stay_away_and_rows_for_it_be_named()
    {
        var table = await pair.CreateTableAsync(pair.Original, "away");
        await pair.Ours.CallAsync(new { operation = "drop_table", database = "data", table });
        await MixedPair.WriteAsync(pair.Original, "insert", table, [new() { ["id"] = 1, ["name"] = "Rex" }]);
        await pair.Cluster.UntilAsync("the log says so", async () =>
            (await pair.Ours.CallAsync(new { operation = "read_log" })).GetRawText().Contains("writes to away, which was dropped here", StringComparison.Ordinal));
        Assert.Equal(-1, await MixedCluster.CountAsync(pair.Ours, "data", table));
        Assert.DoesNotContain("unknownMessages", (await pair.Ours.CallAsync(new { operation = "cluster_status" })).GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_operation_that_is_not_taken_from_nodes_should_be_refused_with_the_reason_and_the_socket_live_on()
    {
        var answer = await pair.Original.CallAsync(new { operation = "add_ssh_key", name = "none", key = "none", host = "none", hostname = "none", replicated = true });
        AssertAnswered(answer, pair.Ours, "from another node must be a name below");
        await pair.Cluster.UntilMeshedAsync("system", "data");
    }

    [Fact]
    public async Task An_original_that_removes_us_should_be_left_by_both_and_may_add_us_again()
    {
        await pair.Original.CallAsync(new { operation = "remove_node", hostname = pair.Ours.Address });
        await pair.Cluster.UntilAsync("neither is connected", async () =>
            !await MixedCluster.ConnectedAsync(pair.Original, pair.Ours) && !await MixedCluster.ConnectedAsync(pair.Ours, pair.Original));
        await MixedCluster.IntroduceAsync(pair.Original, pair.Ours);
        await pair.Cluster.UntilMeshedAsync("system", "data");
    }

    [Fact]
    public async Task An_original_that_we_remove_should_be_left_by_both_and_may_be_added_again()
    {
        await pair.Ours.CallAsync(new { operation = "remove_node", hostname = pair.Original.Address });
        await pair.Cluster.UntilAsync("neither is connected", async () =>
            !await MixedCluster.ConnectedAsync(pair.Original, pair.Ours) && !await MixedCluster.ConnectedAsync(pair.Ours, pair.Original));
        await pair.Ours.CallAsync(new { operation = "add_node", url = $"ws://{pair.Original.Address}:9933" });
        await pair.Cluster.UntilMeshedAsync("system", "data");
    }

    /// <summary>An original answers for each entry in its own list of nodes, and that list can have more entries than it has peers.</summary>
    private static void AssertAnswered(JsonElement answer, TestNode peer, string words) => Assert.True(
        answer.GetProperty("replicated").EnumerateArray().Any(back =>
            back.TryGetProperty("node", out var node) && node.GetString() == peer.Address && back.GetRawText().Contains(words, StringComparison.Ordinal)),
        answer.GetRawText());
}
