using System.Text.Json.Nodes;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Writing;

/// <summary>The rules of a table are those of the schema that runs, and its data stays.</summary>
[Collection(nameof(WritingNode))]
[Slow]
public sealed class SchemaChangeSpecs(WritingNode node)
{
    [Fact]
    public async Task A_field_that_left_the_schema_should_lose_its_rules_and_keep_its_data()
    {
        const string first = "type Guest @table @export { id: ID  name: String!  age: Int  seen: Float @updatedTime  until: Float @expiresAt }";
        await DeployAsync("guests", first);
        await node.AskAsync("PUT", "/Guest/a", """{"name":"Ann"}""");
        await DeployAsync("guests", "type Guest @table @export { id: ID  fullName: String! }");
        Assert.Equal("204", await node.AskAsync("PUT", "/Guest/b", """{"fullName":"Bo","age":"old","until":1}"""));
        Assert.Equal("""{"id":"b","fullName":"Bo","age":"old","until":1}""", await node.ReadAsync("/Guest/b"));
        Assert.Equal("\"Ann\"", await node.ReadAsync("/Guest/a.name"));

        await DeployAsync("guests", first);
        Assert.Equal("204", await node.AskAsync("PUT", "/Guest/c", """{"name":"Cy"}"""));
        Assert.StartsWith("400", await node.AskAsync("PUT", "/Guest/d", """{"fullName":"Di"}"""));
    }

    [Fact]
    public async Task A_sealed_type_should_refuse_a_field_that_left_it_unless_another_component_declares_it()
    {
        await DeployAsync("one", "type Box @table @export @sealed { id: ID  a: Int  b: Int }");
        await DeployAsync("two", "type Box @table @export @sealed { id: ID  b: Int }");
        await DeployAsync("one", "type Box @table @export @sealed { id: ID }");
        Assert.Matches("^400 .*a is not allowed", await node.AskAsync("PUT", "/Box/1", """{"a":1}"""));
        Assert.Matches("^400 .*must be an integer", await node.AskAsync("PUT", "/Box/1", """{"b":"x"}"""));
    }

    [Fact]
    public async Task A_deployment_that_fails_should_leave_the_rules_as_they_were()
    {
        await DeployAsync("cups", "type Cup @table @export { id: ID  size: Int! }");
        var broken = WritingNode.Declaring("type Cup @table @export { id: ID  color: String! }")
            .With("config.yaml", "dataLoader:\n  files: cups.json\n").With("cups.json", """{"table":"Cup","records":[{"id":"a"}]}""");
        await node.Node.RefusesAsync(broken.Deployment("cups"), 400, "color is required");
        Assert.Matches("^400 .*size is required", await node.AskAsync("PUT", "/Cup/1", "{}"));
        Assert.Equal("204", await node.AskAsync("PUT", "/Cup/1", """{"size":1}"""));
    }

    [Fact]
    public async Task A_deployment_should_name_the_records_that_do_not_follow_its_types()
    {
        await DeployAsync("towns", "type Town @table @export { id: ID  zip: String @indexed  day: String  size: Int  mayor: String }");
        await node.AskAsync("PUT", "/Town/berlin", """{"zip":"10115","day":"2024-03-10","size":3}""");
        var answer = await DeployAsync("towns", "type Town @table @export { id: ID  zip: Int @indexed  day: Date  size: Long  mayor: String! }");
        Assert.Collection(
            answer["warnings"]!.AsArray().Select(warning => (string)warning!),
            warning => Assert.Matches("Town.zip: 1 record.*berlin", warning),
            warning => Assert.Matches("Town.day: 1 record", warning),
            warning => Assert.Matches("Town.mayor: 1 record.*required", warning));

        Assert.Contains("update the field with a value that follows it", (string)answer["warnings"]![0]!, StringComparison.Ordinal);
        Assert.Equal("204", await node.AskAsync("PATCH", "/Town/berlin", """{"zip":10115}"""));
        Assert.Contains("berlin", await node.AskAsync("GET", "/Town/?zip=gt=10000"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_field_that_becomes_computed_should_read_its_old_value_and_let_a_record_be_written_back()
    {
        const string teams = """type Crew @table @export { id: ID  hands: [Hand] @relationship(to: "crew") }""";
        await DeployAsync("crews", $"{teams} type Hand @table @export {{ id: ID  crew: String @indexed }}");
        await node.AskAsync("PUT", "/Crew/red", "{}");
        await node.AskAsync("PUT", "/Hand/a", """{"crew":"red"}""");
        await DeployAsync("crews", $$"""{{teams}} type Hand @table @export { id: ID  crew: String @computed(from: "(crew ?? 'blue') + '!'") }""");
        Assert.Equal("\"red!\"", await node.ReadAsync("/Hand/a.crew"));
        await node.AskAsync("PUT", "/Hand/b", "{}");
        const string whole = """[{"id":"a","crew":"red!"},{"id":"b"}]""";
        Assert.Equal(whole, await node.ReadAsync("/Hand/"));
        Assert.Equal($"200 {whole}", await node.CallAsync("""{"operation":"search_by_id","table":"Hand","ids":["a","b"],"get_attributes":["*"]}"""));
        Assert.Matches("^400.*Hand.crew.*not stored", await node.AskAsync("GET", "/Crew/red?select(hands)"));

        Assert.Equal("204", await node.AskAsync("PUT", "/Hand/a", await node.ReadAsync("/Hand/a")));
        Assert.Equal("""{"id":"a"}""", await node.ReadAsync("/Hand/a"));
    }

    [Theory]
    [InlineData("Int")]
    [InlineData("Long")]
    [InlineData("Float")]
    [InlineData("BigInt")]
    public async Task A_key_that_becomes_a_number_should_name_the_records_under_texts_and_warn_of_them(string type)
    {
        var table = $"Seat{type}";
        await DeployAsync(table, $"type {table} @table @export {{ id: ID @primaryKey }}");
        await node.AskAsync("PUT", $"/{table}/5", "{}");
        var answer = await DeployAsync(table, $"type {table} @table @export {{ id: {type} @primaryKey }}");
        Assert.Matches(".id: records have a text as their key", (string)Assert.Single(answer["warnings"]!.AsArray())!);
        Assert.Contains($"{table}.id has values of a former type", await AlarmsAsync(), StringComparison.Ordinal);

        await node.Node.DoAsync(new { operation = "upsert", table, records = (object[])[new { id = 5, row = 1 }] });
        await node.Node.DoAsync(new { operation = "insert", table, records = (object[])[new { id = 5, row = 2 }] });
        const string one = """[{"id":"5","row":1}]""";
        string[] all = ["*"];
        Assert.Equal(one, await node.ReadAsync($"/{table}/"));
        Assert.Equal(one, (await node.Node.DoAsync(new { operation = "search_by_id", table, ids = (int[])[5], get_attributes = all })).ToJsonString());
        Assert.Equal(one, (await node.Node.DoAsync(new { operation = "search_by_value", table, attribute = "id", value = 5 })).ToJsonString());

        await node.Node.DoAsync(new { operation = "delete", table, ids = (int[])[5] });
        await node.AskAsync("PUT", $"/{table}/5", "{}");
        Assert.Equal("""[{"id":5}]""", await node.ReadAsync($"/{table}/"));
        await Wait.UntilAsync(async () => !(await AlarmsAsync()).Contains(table, StringComparison.Ordinal), "the alarm has gone");

        async Task<string> AlarmsAsync() => (await node.Node.DoAsync(new { operation = "cluster_status" }))["alarms"]?.ToJsonString() ?? "";
    }

    [Fact]
    public async Task A_key_that_becomes_a_text_should_warn_of_records_under_numbers()
    {
        await DeployAsync("rows", "type Row @table @export { id: Int @primaryKey }");
        await node.AskAsync("PUT", "/Row/5", "{}");
        var answer = await DeployAsync("rows", "type Row @table @export { id: ID @primaryKey }");
        Assert.Matches("Row.id: records have a number as their key", (string)Assert.Single(answer["warnings"]!.AsArray())!);
        Assert.StartsWith("200", await node.AskAsync("DELETE", "/Row/5"), StringComparison.Ordinal);
    }

    [Fact]
    [RaisesAlarm("has values of a former type")]
    public async Task Values_of_a_former_type_should_raise_an_alarm_that_outlasts_a_restart_until_the_last_is_updated()
    {
        await using var own = await new ComponentNode(Loopback.TakePrefix() + ".2").StartAsync();
        Task DeclareAsync(string fields) => own.DoAsync(WritingNode.Declaring($"type Town @table @export {{ id: ID {fields} }}").Deployment("towns"));
        async Task<string> AlarmsAsync() => (await own.DoAsync(new { operation = "cluster_status" }))["alarms"]?.ToJsonString() ?? "";
        await DeclareAsync("zip: String  day: String  mayor: String");
        await own.AskAsync("/Town/a", "PUT", """{"zip":"1","day":"2024-03-10"}""");
        await own.AskAsync("/Town/b", "PUT", """{"zip":"2"}""");
        await DeclareAsync("zip: Int  day: Date  mayor: String!");
        Assert.Matches("Town.day has values of a former type.*Town.zip has", await AlarmsAsync());
        Assert.DoesNotContain("mayor", await AlarmsAsync(), StringComparison.Ordinal);

        await own.AskAsync("/Town/a", "PUT", """{"zip":1,"mayor":"Ann"}""");
        await own.StartAsync();
        await Wait.UntilAsync(async () => (await AlarmsAsync()).Contains("Town.zip", StringComparison.Ordinal), "the alarm is back");
        await Wait.UntilAsync(async () => !(await AlarmsAsync()).Contains("Town.day", StringComparison.Ordinal), "the days are right");
        await own.AskAsync("/Town/b", "PATCH", """{"zip":2}""");
        await Wait.UntilAsync(async () => await AlarmsAsync() == "", "the alarm has gone");
    }

    [Fact]
    public async Task A_peer_without_the_schema_file_should_follow_its_rules_also_after_a_restart()
    {
        var prefix = Loopback.TakePrefix();
        await using var a = await new ComponentNode(prefix + ".2").StartAsync();
        await using var b = await new ComponentNode(prefix + ".3").StartAsync();
        await a.DoAsync(WritingNode.Declaring("type Guest @table { id: ID  name: String! }").Deployment("guests"));
        await b.JoinAsync(a);
        Task<string> InsertAsync(object home) => b.TryAsync(new { operation = "insert", table = "Guest", records = (object[])[new { home }] });
        await Wait.UntilAsync(async () => (await InsertAsync(1)).Contains("name is required", StringComparison.Ordinal), "b has the table");

        await a.DoAsync(WritingNode.Declaring("type Guest @table { id: ID  home: Home }  type Home { zip: Int }").Deployment("guests"));
        await Wait.UntilAsync(async () => (await InsertAsync(new { zip = 1 })).StartsWith("200", StringComparison.Ordinal), "b follows", seconds: 30);
        await a.StopAsync();
        await b.StartAsync();
        Assert.Matches("^400 .*home.zip must be an integer[^.]*$", await InsertAsync(new { zip = "x" }));
    }

    private Task<JsonNode> DeployAsync(string project, string schema) => node.Node.DoAsync(WritingNode.Declaring(schema).Deployment(project));
}
