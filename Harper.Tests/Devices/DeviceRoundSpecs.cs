using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Harper.Actors.Devices;
using Harper.Core.Devices;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Tests.Components;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Devices;

/// <summary>What one node answers to a device (ADR 37). ProductModelSpecs has what happens between nodes.</summary>
[Slow]
public sealed class DeviceRoundSpecs(DeviceRoundSpecs.Shared shared) : IClassFixture<DeviceRoundSpecs.Shared>
{
    private static readonly string[] Paths = ["Note", "Seat", "Guarded", "None"];

    private readonly string _device = $"{Guid.NewGuid():N}";
    private readonly Dictionary<string, double> _after = [];
    private int _round;

    private RealNode Node => shared.Node;

    [Fact]
    public async Task A_greeting_should_name_the_tables_that_take_no_offline_writes()
    {
        var tables = (await AskAsync(new { tables = Paths })).Member("tables");

        Assert.Equal(["", "400", "405", "404"], Paths.Select(path => $"{tables.Member(path).Member("status")}"));
        Assert.Equal("""{"made":"Created Float"}""", tables.Member("Note").Member("times").GetRawText());
    }

    [Theory]
    [InlineData("""{"table":"Seat","kind":"put","key":"s","value":{}}""", "The cluster agrees on 'Seat', so it takes no offline writes")]
    [InlineData("""{"table":"Guarded","kind":"put","key":"g","value":{}}""", "The class at /Guarded has code of its own")]
    [InlineData("""{"table":"Note","kind":"patch","key":"none","value":{"text":"x"}}""", "an edit does not bring it back")]
    [InlineData("""{"table":"Note","kind":"put","key":"none","value":{},"seen":{}}""", "an edit does not bring it back")]
    [InlineData("""{"table":"Note","kind":"insert","key":"made","value":{"id":"own"}}""", "did not know that 'id' is the key")]
    [InlineData("""{"table":"Note","kind":"put","key":"n","value":{"count":"many"}}""", "count")]
    [InlineData("""{"table":"Note","kind":"put","key":"n","value":{"count":{"__op__":"add","value":1}}}""", "cannot add")]
    [InlineData("""{"table":"Note","kind":"put","key":"n","value":{},"files":{"photo":7}}""", "A file must have")]
    public async Task A_refused_write_should_end_its_round_with_the_reason_after_the_writes_before_it(string change, string reason)
    {
        var before = $$$"""{"table":"Note","kind":"put","key":"{{{_device}}}","value":{}}""";

        Assert.Equal(1, (await SendAsync(before, change, before)).Member("taken").GetInt32());
        var answer = await SendAsync(change, before);
        Assert.Equal(0, answer.Member("taken").GetInt32());
        Assert.Contains(reason, answer.Member("refusal").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Values_that_a_device_overwrites_unseen_should_be_conflicts_that_can_be_restored()
    {
        await Node.RestAsync("PUT", "/Note/c", new { text = "new", count = 2, day = "2024-03-11T00:00:00.000Z" });
        await SendAsync(
            """{"table":"Note","kind":"patch","key":"c","value":{"text":"mine","day":null},"seen":{"text":"old","day":"2024-03-11T00:00:00.000Z"}}""");
        await SendAsync("""{"table":"Note","kind":"patch","key":"c","value":{"count":7},"seen":{"count":1e9999999999}}""");

        var conflicts = (await Node.DoAsync(new { operation = "get_conflicts", table = "Note" })).Member("conflicts").EnumerateArray()
            .Where(conflict => conflict.Member("key").ValueEquals("c")).ToList();
        Assert.Equal(["""{"count":2}""", """{"text":"new"}"""], conflicts.Select(conflict => conflict.Member("lost").Member("value").GetRawText()).Order());
        foreach (var conflict in conflicts) await Node.DoAsync(new { operation = "restore_conflict", id = conflict.Member("id") });
        Assert.Matches("""^\{"id":"c","text":"new","count":2,"day":null,"made":[\d.]+\}$""", await Node.RestAsync("GET", "/Note/c"));
    }

    [Fact]
    public async Task Records_of_one_round_should_sort_as_they_were_made()
    {
        await SendAsync([.. "zyx".Select(key => $$$"""{"table":"Note","kind":"insert","key":"{{{key}}}","value":{"text":"sorted"}}""")]);

        Assert.Equal("""["z","y","x"]""", await Node.RestAsync("GET", "/Note/?text=sorted&sort(made)&select(id)"));
    }

    [Fact]
    public async Task A_file_should_arrive_with_its_name_and_type()
    {
        var content = new string('x', 20_000);
        var file = Json.Text(new { name = "a.txt", type = "", base64 = Encoding.UTF8.GetBytes(content) });
        await SendAsync($$$"""{"table":"Note","kind":"insert","key":"f","value":{},"files":{"photo":{{{file}}}}}""");

        Assert.Equal(content, await Node.RestAsync("GET", "/Note/f.photo?download"));
        Assert.Equal("a.txt", JsonElement.Parse(await Node.RestAsync("GET", "/Note/f")).Member("photo").Member("name").GetString());
    }

    [Fact]
    public async Task A_store_that_was_copied_or_is_another_users_should_write_nothing()
    {
        await SendAsync();
        await SendAsync();
        foreach (var round in (int[])[0, 1])
        {
            _round = round;
            var refusal = await Assert.ThrowsAsync<Refusal>(() => SendAsync());
            Assert.Equal(409, refusal.Status);
            Assert.Contains("DeviceSetBack", refusal.Answer, StringComparison.Ordinal);
        }

        Assert.Equal(401, (await Assert.ThrowsAsync<Refusal>(() => AskAsync(new { user = "@ann", tables = Paths }))).Status);
        Assert.Equal(400, (await Assert.ThrowsAsync<Refusal>(() => AskAsync(new { round = "first" }))).Status);
    }

    [Fact]
    public async Task A_node_with_a_closed_database_should_not_say_that_a_table_is_missing()
    {
        await using var node = new RealNode('a', $"{Loopback.TakePrefix()}.2", new MovedClock());
        await node.StartAsync();
        await node.UntilServingAsync();
        node.Databases.Close(new("shut"), "its files are damaged");
        using var greeting = new StringContent("""{"tables":["Note"]}""", Encoding.UTF8, "application/vnd.harper.device");

        Assert.Equal(503, (await Assert.ThrowsAsync<Refusal>(() => node.RestAsync("POST", "/.well-known/harper-device", greeting))).Status);
    }

    [Fact]
    public void A_database_that_was_restored_should_be_another_holder()
    {
        var positions = new ReplicationPositions { Incarnation = Guid.NewGuid(), Head = 7 };
        var restored = RoundState.HolderOf(new("a"), SetBack.Restored(positions), "start");

        Assert.NotEqual(RoundState.HolderOf(new("a"), positions, "start"), restored);
        Assert.Equal("a", new RoundState(1, "tag", 0, restored).Node().Value);
    }

    [Fact]
    public async Task A_node_should_run_no_round_of_its_earlier_start()
    {
        await using var node = new RealNode('a', $"{Loopback.TakePrefix()}.2", new MovedClock());
        await node.StartAsync();
        await node.UntilServingAsync();
        await node.DoAsync(new Application { ["schema.graphql"] = "type Note @table @export { id: ID @primaryKey }" }.Deployment("notes"));
        var (ended, open) = (await RoundAsync(node, 1), await RoundAsync(node, 2));
        await AskAsync(ended, node);
        await node.StopAsync();
        await node.StartAsync();
        await node.UntilServingAsync();
        await Wait.UntilAsync(async () => (await node.TryRestAsync("GET", "/Note/bound", null)).Status == 200, "the node serves its table again");

        Assert.Equal(1, (await AskAsync(ended, node)).Member("taken").GetInt32());
        Assert.Equal(0, (await AskAsync(open, node)).Member("taken").GetInt32());
        Assert.Equal(1, (await AskAsync(await RoundAsync(node, 3), node)).Member("taken").GetInt32());
    }

    [Fact]
    public async Task A_round_that_was_refused_without_a_row_should_not_run_for_a_user_with_more_rights()
    {
        var round = await RoundAsync(Node, 1);
        var state = new RoundState(1, "t", 0, HolderStart.HolderOf(new(Node.Address), Node.Data!));
        HolderStart.Of(Node.Data!).NoteRefused(DeviceTable.IdOf(Node.User, _device), state);

        Assert.Equal(0, (await AskAsync(round)).Member("taken").GetInt32());
        Assert.Equal(1, (await AskAsync(await RoundAsync(Node, 2))).Member("taken").GetInt32());
    }

    [Theory]
    [InlineData("""{"operation":"sql","sql":"DELETE FROM data.hdb_device"}""")]
    [InlineData("""{"operation":"upsert","database":"data","table":"hdb_device","records":[{"id":"x","round":0}]}""")]
    [InlineData("""{"operation":"delete_records_before","database":"data","table":"hdb_device","date":"2999-01-01"}""")]
    [InlineData("""{"operation":"drop_table","database":"data","table":"hdb_device"}""")]
    [InlineData("""{"operation":"drop_attribute","database":"data","table":"hdb_device","attribute":"taken"}""")]
    [InlineData("""{"operation":"rename_attribute","database":"data","table":"hdb_device","attribute":"taken","to":"took"}""")]
    public async Task The_ends_of_rounds_should_stay(string operation)
    {
        await SendAsync();

        var refusal = await Assert.ThrowsAsync<Refusal>(() => Node.DoAsync(JsonElement.Parse(operation)));
        Assert.Contains("could count twice", refusal.Answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rest_should_check_a_former_name_as_the_present_one()
    {
        await Node.RestAsync("PUT", "/Box/b", new { pieces = 3 });
        var refusal = await Assert.ThrowsAsync<Refusal>(() => Node.RestAsync("PATCH", "/Box/b", new { pieces = "many" }));

        Assert.Contains("stock must be", refusal.Answer, StringComparison.Ordinal);
        Assert.Equal(3, JsonElement.Parse(await Node.RestAsync("GET", "/Box/b")).Member("stock").GetInt32());
    }

    [Fact]
    public async Task A_node_should_let_a_device_wait_for_a_table_that_another_member_has()
    {
        var prefix = Loopback.TakePrefix();
        await using var links = new CuttableLinks();
        await using RealNode a = new('a', $"{prefix}.2", new MovedClock()), b = new('b', $"{prefix}.3", new MovedClock());
        links.Open(a.Address);
        links.Open(b.Address);
        await Task.WhenAll(a.StartAsync(), b.StartAsync());
        var authorization = new { username = "admin", password = SecuredNode.Password };
        await b.DoAsync(new { operation = "add_node", url = CuttableLinks.UrlOf(a.Address), authorization });
        await a.DoAsync(new Application { ["resources.js"] = "export class Own extends Resource {}" }.Deployment("own"));

        await Wait.UntilAsync(async () => await StatusesAsync() == "503 404", "b tells the path of a from one that nobody has");

        async Task<string> StatusesAsync()
        {
            using var greeting = new StringContent("""{"tables":["Own","None"]}""", Encoding.UTF8, "application/vnd.harper.device");
            try
            {
                var tables = JsonElement.Parse(await b.RestAsync("POST", "/.well-known/harper-device", greeting)).Member("tables");
                return string.Join(' ', tables.EnumerateObject().Select(table => table.Value.Member("status")));
            }
            catch (Refusal joining) when (joining.Status == 503)
            {
                return "";
            }
        }
    }

    [Fact]
    public async Task A_round_should_wait_until_it_would_win_over_what_its_device_has_seen()
    {
        const string Change = """{"table":"Note","kind":"put","key":"later","value":{}}""";
        _after["ahead"] = DateTimeOffset.UtcNow.AddSeconds(50).ToUnixTimeMilliseconds();
        Assert.Equal(503, (await Assert.ThrowsAsync<Refusal>(() => SendAsync(Change))).Status);

        _after["ahead"] -= 50_000;
        Assert.True((await SendAsync(Change)).Member("version").GetDouble() > _after["ahead"]);
    }

    [Fact]
    public void Directions_should_not_part_records_from_their_rounds()
    {
        var rule = FlowRule.Parse(JsonElement.Parse("""{"sendsTo":[{"database":"data","excludeTables":["Note","hdb_device"]}]}"""))!;

        Assert.Equal("all but Note", rule.SendsFor(new("b"), new("data")).ToString());
    }

    [Fact]
    public async Task A_round_that_may_have_no_row_should_refuse_its_first_write()
    {
        var round = new { device = _device, database = "system", node = "0/a", round = 1, tag = "t", after = _after, writes = Array.Empty<object>() };
        var answer = await AskAsync(round);

        Assert.Equal((0, 400), (answer.Member("taken").GetInt32(), answer.Member("status").GetInt32()));
    }

    [Fact]
    public async Task A_write_under_a_former_name_should_count_and_be_checked_as_the_present_one()
    {
        await SendAsync("""{"table":"Item","kind":"insert","key":"r","value":{"pieces":1}}""");
        await SendAsync(
            """{"table":"Item","kind":"patch","key":"r","value":{"pieces":5},"seen":{"pieces":1}}""",
            """{"table":"Item","kind":"patch","key":"r","value":{"pieces":{"__op__":"add","value":2}},"seen":{"pieces":5}}""");
        var wrong = await SendAsync("""{"table":"Item","kind":"patch","key":"r","value":{"pieces":"many"}}""");

        Assert.Contains("stock must be", wrong.Member("refusal").GetString(), StringComparison.Ordinal);
        Assert.Equal(7, JsonElement.Parse(await Node.RestAsync("GET", "/Item/r")).Member("stock").GetInt32());
        Assert.Empty(await ConflictsOfItemAsync("r"));
    }

    [Fact]
    public async Task What_a_device_wrote_itself_should_be_no_conflict_in_whatever_form_it_is_stored()
    {
        var file = Json.Text(new { name = "a.png", type = "image/png", base64 = "own"u8.ToArray() });
        var digest = Convert.ToHexStringLower(SHA256.HashData("own"u8));
        const string Own = """{"stock":1,"day":"2024-03-11","price":"1.005"}""";
        await SendAsync($$$"""{"table":"Item","kind":"insert","key":"o","value":{{{Own}}},"files":{"photo":{{{file}}}}}""");
        var answer = await SendAsync(
            $$$"""{"table":"Item","kind":"put","key":"o","seenFiles":{"photo":"{{{digest}}}"},"seen":{{{Own}}},"value":{"stock":2}}""");

        Assert.Equal(1, answer.Member("taken").GetInt32());
        Assert.Empty(await ConflictsOfItemAsync("o"));
        Assert.Equal("new", JsonElement.Parse(await Node.RestAsync("GET", "/Item/o")).Member("state").GetString());
        var facts = (await AskAsync(JsonElement.Parse("""{"tables":["Item"]}"""))).Member("tables").Member("Item");
        Assert.Equal("""{"state":"new"}""", facts.Member("filled").GetRawText());
    }

    private async Task<IEnumerable<JsonElement>> ConflictsOfItemAsync(string key) =>
        (await Node.DoAsync(new { operation = "get_conflicts", table = "Item" })).Member("conflicts").EnumerateArray()
            .Where(conflict => conflict.Member("key").ValueEquals(key));

    private async Task<JsonElement> SendAsync(params string[] changes) => await AskAsync(new
    {
        device = _device,
        database = "data",
        node = (await AskAsync(new { tables = Paths })).Member("tables").Member("Note").Member("node"),
        round = ++_round,
        tag = $"{Guid.NewGuid():N}",
        after = _after,
        writes = changes.Select(change => new[] { JsonElement.Parse(change) }),
    });

    private async Task<object> RoundAsync(RealNode node, int round) => new
    {
        device = _device,
        database = "data",
        node = (await AskAsync(new { tables = Paths }, node)).Member("tables").Member("Note").Member("node"),
        round,
        tag = "t",
        after = _after,
        writes = JsonElement.Parse("""[[{"table":"Note","kind":"put","key":"bound","value":{}}]]"""),
    };

    private async Task<JsonElement> AskAsync(object body, RealNode? node = null) => JsonElement.Parse(await (node ?? Node).RestAsync(
        "POST", "/.well-known/harper-device", new StringContent(Json.Text(body), Encoding.UTF8, "application/vnd.harper.device")));

    public sealed class Shared : IAsyncLifetime
    {
        internal RealNode Node { get; } = new('a', $"{Loopback.TakePrefix()}.2", new MovedClock());

        public async ValueTask InitializeAsync()
        {
            await Node.StartAsync();
            await Node.UntilServingAsync();
            await Node.DoAsync(new Application
            {
                ["schema.graphql"] = """
                    type Note @table @export { id: ID @primaryKey  text: String  count: Int  day: Date  photo: Blob  made: Float @createdTime }
                    type Item @table @export @sealed {
                      id: ID @primaryKey  stock: Int! @renamed(from: "pieces")  state: String @default(value: "new")
                      price: Decimal @decimal(precision: 10, scale: 2)  day: Date  photo: Blob
                    }
                    type Box @table @export { id: ID @primaryKey  stock: Int @renamed(from: "pieces") }
                    type Seat @table(consistency: "cluster") @export { id: ID @primaryKey }
                    """,
                ["resources.js"] = "export class Guarded extends tables.Note { allowUpdate() { return false; } }",
            }.Deployment("notes"));
        }

        public ValueTask DisposeAsync() => Node.DisposeAsync();
    }
}
