using System.Text.Json;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Conflicts;

/// <summary>Conflicts as an operator meets them, on three whole nodes.</summary>
public sealed class ConflictClusterSpecs : IAsyncLifetime
{
    private readonly LinkedNodes<LocalNode> _nodes = new((address, settings) => new LocalNode(address, settings));
    private LocalNode _a = null!, _b = null!, _c = null!;

    public async ValueTask InitializeAsync()
    {
        // The second node relays changes but opens no tunnels, so a cut between the other two lasts until a spec mends it.
        (_a, _b, _c) = (_nodes.Start(), _nodes.Start(("REPLICATION_FAILOVER", "false")), _nodes.Start());
        await _a.WaitUntilAnsweringAsync();
        foreach (var table in (string[])["dog", "closed"]) await _a.CallAsync(new { operation = "create_table", table, primary_key = "id" });
        await WriteAsync(_a, "insert", """[{"id":"patched","name":"Penny","secret":"s0"},{"id":"hidden","secret":"s0"},{"id":"deleted","name":"Old"}]""");
        await _nodes.JoinAllAsync();
        await UntilAsync(_c, "deleted", "Old");
    }

    public ValueTask DisposeAsync() => _nodes.DisposeAsync();

    [Fact]
    public async Task Writes_that_lost_should_be_listed_on_every_node_within_the_rights_of_the_caller_and_be_brought_back()
    {
        _nodes.CutOff(_c);
        await WriteAsync(_c, "insert", """[{"id":"put","name":"Rex","age":9007199254740993}]""");
        await WriteAsync(_c, "update", """[{"id":"patched","name":"Bo","secret":"s1","age":{"__op__":"add","value":4}},{"id":"hidden","secret":"s1"}]""");
        await _c.CallAsync(new { operation = "delete", table = "dog", ids = (string[])["deleted"] });
        await WriteAsync(_c, "insert", """[{"id":1,"secret":"s1"}]""", "closed");
        await WriteAsync(_a, "upsert", """
            [{"id":"put","name":"Max"},{"id":"patched","name":"Kim","secret":"s2","age":10},
            {"id":"hidden","secret":"s2"},{"id":"deleted","name":"New"}]
            """);
        await WriteAsync(_a, "insert", """[{"id":1,"secret":"s2"}]""", "closed");
        await UntilAsync(_b, "put", "Max");

        // The winner gets the lost writes only by way of the third node.
        _nodes.Links.Mend(_b.Address, _c.Address);
        await Wait.UntilAsync(async () => (await ConflictsAsync(_b)).Count == 5, "five conflicts are listed");
        var partly = await ListAsync(_c, unreached: 1);
        Assert.Equal(_a.Address, Assert.Single(partly.GetProperty("unreached").EnumerateArray()).GetProperty("node").GetString());
        _nodes.MendAll();
        await _nodes.UntilInStepAsync();

        var conflicts = await ConflictsAsync(_c);
        var (lost, won) = (conflicts["put"].GetProperty("lost"), conflicts["put"].GetProperty("won"));
        Assert.Equal($"{_c.Address} put admin Rex",
            $"{lost.GetProperty("node")} {lost.GetProperty("operation")} {lost.GetProperty("user")} {Name(lost.GetProperty("value"))}");
        Assert.Equal($"{_a.Address} Max", $"{won.GetProperty("node")} {Name(won.GetProperty("value"))}");
        Assert.True(lost.GetProperty("time").GetDouble() < won.GetProperty("time").GetDouble());
        Assert.Equal(5, (await _a.CallAsync(new { operation = "cluster_status" })).GetProperty("conflicts").GetInt32());
        Assert.Contains("conflicts", (await _a.CallAsync(new { operation = "get_metrics" })).GetRawText());
        Assert.True((await _b.CallAsync(new { operation = "get_conflicts", limit = 4 })).GetProperty("more").GetBoolean());

        await RoleShouldMeetOnlyWhatItMayReadAsync(conflicts);
        await _b.CallAsync(new { operation = "rename_attribute", table = "dog", attribute = "secret", to = "note" });
        Assert.Equal("s1", (await ConflictsAsync(_b))["hidden"].GetProperty("lost").GetProperty("value").GetProperty("note").GetString());
        await RestoreAsync(conflicts);
    }

    [Theory]
    [Slow]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_update_that_lost_to_a_delete_should_be_restorable_only_while_its_row_exists(bool isSqlTable)
    {
        const string Row = """[{"id":1,"name":"tea","price":1}]""";
        const string Create = "CREATE TABLE item (id int PRIMARY KEY, name text NOT NULL, price int) WITH (consistency = eventual)";
        object[] attributes = [new { name = "name", type = "String", nullable = false }, new { name = "price", type = "Int" }];
        if (isSqlTable) await _a.CallAsync(new { operation = "sql", postgres = Create });
        else await _a.CallAsync(new { operation = "create_table", table = "item", primary_key = "id", attributes });
        await WriteAsync(_a, "insert", Row, "item");
        var read = new { operation = "sql", sql = "SELECT name, price FROM data.item" };
        await Wait.UntilAsync(async () => $"{await _c.RunAsync(read)}".Contains("tea"), "the row arrives");
        _nodes.CutOff(_c);
        await WriteAsync(_c, "update", """[{"id":1,"price":2}]""", "item");
        await _a.CallAsync(new { operation = "delete", table = "item", ids = (int[])[1] });
        _nodes.MendAll();
        await Wait.UntilAsync(async () => (await ConflictsAsync(_a)).Count == 1, "the conflict is listed");

        var conflict = (await ConflictsAsync(_a))["1"];
        var restore = new { operation = "restore_conflict", id = conflict.GetProperty("id") };
        Assert.Equal((false, 409), (conflict.GetProperty("restorable").GetBoolean(), (await _a.RunAsync(restore)).Status));

        await WriteAsync(_a, "insert", Row, "item");
        Assert.True((await ConflictsAsync(_a))["1"].GetProperty("restorable").GetBoolean());
        await _a.CallAsync(restore);
        Assert.Equal("""[{"name":"tea","price":2}]""", (await _a.CallAsync(read)).GetRawText());
    }

    private async Task RoleShouldMeetOnlyWhatItMayReadAsync(Dictionary<string, JsonElement> conflicts)
    {
        await _b.CallAsync("""
            {"operation":"add_role","role":"clerk","permission":{"operations":["get_conflicts","restore_conflict","clear_conflicts"],"data":{"tables":{"dog":{
            "read":true,"insert":true,"update":true,"delete":false,
            "attribute_permissions":[{"attribute_name":"name","read":true,"insert":true,"update":true}]}}}}}
            """);
        await _b.CallAsync(new { operation = "add_user", role = "clerk", username = "clerk", password = "Abc1234!", active = true });
        var (_, seen) = await _b.RunAsync(new { operation = "get_conflicts" }, "clerk");
        Assert.Equal(["deleted", "patched", "put"], seen.GetProperty("conflicts").EnumerateArray().Select(one => one.GetProperty("key").GetString()).Order());
        foreach (var word in (string[])["secret", "\"age\"", "closed"]) Assert.DoesNotContain(word, seen.GetRawText());
        foreach (var (key, status) in ((string, int)[])[("hidden", 404), ("1", 404), ("patched", 403), ("deleted", 403)])
            Assert.Equal(
                (key, status), (key, (await _b.RunAsync(new { operation = "restore_conflict", id = conflicts[key].GetProperty("id") }, "clerk")).Status));
        await _b.RunAsync(new { operation = "clear_conflicts", database = "data" }, "clerk");
        Assert.Equal(5, (await ConflictsAsync(_b)).Count);
    }

    private async Task RestoreAsync(Dictionary<string, JsonElement> conflicts)
    {
        foreach (var key in (string[])["deleted", "put", "patched"])
            await _b.CallAsync(new { operation = "restore_conflict", id = conflicts[key].GetProperty("id") });
        await UntilAsync(_a, "patched", "Bo");
        Assert.Equal(("Rex", null), (Name(await ReadAsync(_a, "put")), Name(await ReadAsync(_a, "deleted"))));
        Assert.Equal("9007199254740993 14", $"{(await ReadAsync(_a, "put")).GetProperty("age")} {(await ReadAsync(_a, "patched")).GetProperty("age")}");
        Assert.Equal(404, (await _b.RunAsync(new { operation = "restore_conflict", id = conflicts["put"].GetProperty("id") })).Status);
        Assert.Equal(400, (await _b.RunAsync(new { operation = "clear_conflicts" })).Status);
        Assert.Equal(1, (await _c.CallAsync(new { operation = "clear_conflicts", table = "dog" })).GetProperty("cleared").GetInt32());
        Assert.Equal(["1"], (await ConflictsAsync(_a)).Keys);
    }

    private static async Task<Dictionary<string, JsonElement>> ConflictsAsync(TestNode node) =>
        (await ListAsync(node, unreached: 0)).GetProperty("conflicts").EnumerateArray().ToDictionary(one => one.GetProperty("key").ToString());

    /// <summary>A list leaves out a member that takes some seconds to answer, as any may on a busy machine.</summary>
    private static async Task<JsonElement> ListAsync(TestNode node, int unreached)
    {
        JsonElement list = default;
        await Wait.UntilAsync(
            async () => unreached == ((list = await node.CallAsync(new { operation = "get_conflicts" })).TryGetProperty("unreached", out var members)
                ? members.GetArrayLength() : 0),
            $"{node.Address} reaches all members but {unreached}", seen: () => $"{list}");
        return list;
    }

    private static Task<JsonElement> WriteAsync(TestNode node, string operation, string records, string table = "dog") =>
        node.CallAsync(new { operation, table, records = JsonElement.Parse(records) });

    private static async Task<JsonElement> ReadAsync(TestNode node, string key) =>
        await node.RunAsync(new { operation = "search_by_id", table = "dog", ids = new[] { key }, get_attributes = (string[])["*"] }) is (200, var found)
            ? found.EnumerateArray().FirstOrDefault() : default;

    private static string? Name(JsonElement record) => record.ValueKind == JsonValueKind.Object ? record.GetProperty("name").GetString() : null;

    private static Task UntilAsync(TestNode node, string key, string name) =>
        Wait.UntilAsync(async () => Name(await ReadAsync(node, key)) == name, $"{node.Address} has {name} under {key}");
}
