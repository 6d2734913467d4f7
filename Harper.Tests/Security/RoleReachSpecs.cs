using System.Text.Json.Nodes;
using Harper.Tests.Host;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Security;

/// <summary>Proves that a role learns nothing that it may not read and changes nothing that it may not change, also by operations that it lists.</summary>
public sealed class RoleReachSpecs(KennelNode kennel) : IClassFixture<KennelNode>
{
    private static readonly string[] Secrets = ["bone-7", "pin-9", "key-3", "code-5"];

    [Theory]
    [InlineData("read_audit_log", "")]
    [InlineData("read_transaction_log", "")]
    [InlineData("read_audit_log", ""","search_type":"hash_value","search_values":["rex@home"]""")]
    [InlineData("read_audit_log", ""","search_type":"username","search_values":["admin"]""")]
    public async Task The_log_of_a_table_should_show_only_what_the_role_may_read(string operation, string search)
    {
        await kennel.AllowAsync([operation], "Dog:r name:r");
        var shown = await kennel.AsBobAsync($$"""{"operation":"{{operation}}","database":"data","table":"Dog"{{search}}}""");
        Assert.Contains("""[{"id":"rex@home","name":"Rex"}]""", shown.Body.ToJsonString(), StringComparison.Ordinal);
        Assert.Equal(403, (await kennel.AsBobAsync($$"""{"operation":"{{operation}}","database":"data","table":"Vault"{{search}}}""")).Status);
    }

    [Theory]
    [InlineData("table_digest", "\"rows_per_range\":1", "Vault:r code:r", "Vault:r")]
    [InlineData("table_digest", "\"form\":\"values\"", "Dog:riud", "Vault:r")]
    [InlineData("delete_records_before", "\"date\":\"2001-01-01\"", "Vault:riu", "Vault:d")]
    [InlineData("delete_files_before", "\"date\":\"2001-01-01\"", "Dog:riud", "Vault:d")]
    [InlineData("csv_url_load", "\"action\":\"upsert\"", "Vault:ri", "Vault:iu")]
    [InlineData("csv_url_load", "\"action\":\"insert\"", "Vault:ri code:ri", "Vault:i")]
    [InlineData("import_from_s3", "\"action\":\"update\"", "Vault:ri", "Vault:u")]
    [InlineData("set_residency", "\"replicateTo\":0", "Vault:r", "Vault:riud")]
    [InlineData("delete_audit_logs_before", "\"timestamp\":1", "Vault:riud", "Vault:d|Dog:d|Owner:d")]
    [InlineData("delete_transaction_logs_before", "\"timestamp\":1", "Vault:riud", "Vault:d|Dog:d|Owner:d")]
    [InlineData("clear_quarantine", "\"timestamp\":1", "Vault:riud", "Vault:d|Dog:d|Owner:d")]
    public async Task A_listed_operation_should_need_the_rights_on_the_tables_that_it_reaches(string operation, string fields, string tooLittle, string enough)
    {
        var body = $$"""{"operation":"{{operation}}","database":"data","table":"Vault",{{fields}}}""";
        await kennel.AllowAsync([operation], tooLittle);
        var refused = await kennel.AsBobAsync(body);
        Assert.Equal(403, refused.Status);
        Assert.DoesNotContain("Owner", refused.Body.ToJsonString(), StringComparison.Ordinal);
        await kennel.AllowAsync([operation], enough.Split('|'));
        Assert.Contains((await kennel.AsBobAsync(body)).Status, (int[])[200, 400]);
    }

    [Theory]
    [InlineData("add_node")]
    [InlineData("update_node")]
    [InlineData("cluster_set_routes")]
    public async Task A_role_should_let_in_another_node_only_if_it_may_read_and_write_everything(string operation)
    {
        async Task<int> StatusAsync(string more) => (await kennel.Node.CallAsync(
            $$"""{"operation":"{{operation}}","impersonate":{"role":{"permission":{"operations":["{{operation}}"]{{more}} } } } }""",
            SecuredNode.Basic("admin"))).Status;

        Assert.Equal(403, await StatusAsync(""));
        Assert.Equal(400, await StatusAsync(""","structure_user":true"""));
    }

    [Theory]
    [InlineData("read_log")]
    [InlineData("get_metrics")]
    [InlineData("system_information")]
    [InlineData("cluster_status")]
    [InlineData("residency_status")]
    [InlineData("get_status")]
    [InlineData("verify_database")]
    public async Task An_operation_about_the_node_should_show_no_key_and_no_value(string operation)
    {
        await kennel.AllowAsync([operation], "Dog:r name:r");
        var answer = await kennel.AsBobAsync($$"""{"operation":"{{operation}}"}""");
        Assert.Equal(200, answer.Status);
        Assert.All(Secrets, secret => Assert.DoesNotContain(secret, answer.Body.ToJsonString(), StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_filter_of_the_log_should_not_tell_what_a_withheld_line_holds()
    {
        const string search = """{"operation":"read_log","filter":"code-5"}""";
        await kennel.AllowAsync(["read_log"], "Vault:r", "Dog:r", "Owner:r");
        await Wait.UntilAsync(async () => (await kennel.AsBobAsync(search)).Body.AsArray().Count > 0, "who reads every table reads every line");
        await kennel.AllowAsync(["read_log"], "Dog:r");
        Assert.Empty((await kennel.AsBobAsync(search)).Body.AsArray());
        Assert.Equal(403, (await kennel.AsBobAsync("""{"operation":"read_log","replicated":true}""")).Status);
    }

    [Fact]
    public async Task A_step_of_a_transaction_should_be_in_the_list_of_the_role()
    {
        await kennel.AllowAsync(["transaction", "insert"], "Dog:riud");
        const string insert = """{"operation":"insert","table":"Dog","records":[{"id":"step"}]}""";
        const string delete = """{"operation":"delete","table":"Dog","ids":["step"]}""";
        var refused = await kennel.AsBobAsync($$"""{"operation":"transaction","operations":[{{insert}},{{delete}}]}""");
        Assert.Equal("Operation 'delete' is not in the 'operations' list of this role", (string?)refused.Body["unauthorized_access"]?[0]);
        Assert.Equal(200, (await kennel.AsBobAsync($$"""{"operation":"transaction","operations":[{{insert}}]}""")).Status);
    }

    [Theory]
    [InlineData("Dog:riud secret:")]
    [InlineData("Dog:riud secret:iu")]
    public async Task A_role_without_a_readable_attribute_should_get_no_key(string table)
    {
        await kennel.AllowAsync(null, table, "Owner:r");
        foreach (var body in (string[])
        [
            """{"operation":"search_by_value","table":"Dog","attribute":"id","value":"*"}""",
            """{"operation":"search_by_id","table":"Dog","ids":["rex@home"],"get_attributes":["*"]}""",
            """{"operation":"sql","sql":"SELECT * FROM data.Dog"}""", """{"operation":"sql","sql":"DELETE FROM data.Dog WHERE id LIKE 'r%'"}""",
        ])
            Assert.Equal((body, 403), (body, (await kennel.AsBobAsync(body)).Status));
        foreach (var request in (string[])["GET /Dog/", "GET /Dog/?select($id)", "GET /Dog/rex@home", "GET /Owner/?dogs.id=rex@home"])
            Assert.Equal((request, 403), (request, (await kennel.AskAsync(request, "bob")).Status));
        Assert.Equal(403, (await kennel.AskAsync("GET /Dog/", "bob", "Accept: text/event-stream\r\n")).Status);
        Assert.Equal("""[{"id":"ann"}]""", (await kennel.AskAsync("GET /Owner/?select(id,dogs)", "bob")).Body);
    }

    [Fact]
    public async Task An_attribute_without_any_grant_should_not_exist_and_give_no_right_on_the_key()
    {
        await kennel.AllowAsync(null, "Dog:riud secret:");
        Assert.Empty((await kennel.AsBobAsync("""{"operation":"describe_table","table":"Dog"}""")).Body["attributes"]!.AsArray());
        var asked = await kennel.AsBobAsync("""{"operation":"search_by_value","table":"Dog","attribute":"id","value":"*","get_attributes":["secret"]}""");
        Assert.Equal(
            ["Attribute 'secret' does not exist on 'data.Dog'", "Attribute 'id' does not exist on 'data.Dog'"],
            asked.Body["invalid_schema_items"]!.AsArray().Select(item => (string?)item));
        Assert.Equal(403, (await kennel.AsBobAsync("""{"operation":"insert","table":"Dog","records":[{"id":"seven"}]}""")).Status);
        Assert.Equal(403, (await kennel.AsBobAsync("""{"operation":"insert","table":"Dog","records":[{}]}""")).Status);
        Assert.Equal(403, (await kennel.AskAsync("PUT /Dog/seven", "bob", body: "{}")).Status);
    }

    [Fact]
    public async Task A_related_record_should_show_only_the_listed_attributes_even_if_all_declared_ones_are_listed()
    {
        await kennel.AllowAsync(null, "Dog:r", "Owner:r name:r");
        var dog = JsonNode.Parse((await kennel.AskAsync("GET /Dog/?name=Rex&select(id,owner)", "bob")).Body)![0]!;
        Assert.Equal("""{"id":"ann","name":"Ann"}""", dog["owner"]!.ToJsonString());
    }

    [Fact]
    public async Task A_role_that_may_only_delete_should_not_choose_records_by_their_values()
    {
        await kennel.AllowAsync(null, "Dog:d");
        Assert.Equal(403, (await kennel.AskAsync("DELETE /Dog/?secret=guess", "bob")).Status);
        Assert.Equal(200, (await kennel.AskAsync("DELETE /Dog/nobody", "bob")).Status);
    }

    [Fact]
    public async Task A_put_should_not_create_a_record_with_an_attribute_that_the_role_may_only_update()
    {
        await kennel.AllowAsync(null, "Dog:riu name:riu age:ru");
        Assert.Equal(403, (await kennel.AskAsync("PUT /Dog/put", "bob", body: """{"name":"Put","age":1}""")).Status);
        Assert.Equal(204, (await kennel.AskAsync("PUT /Dog/put", "bob", body: """{"name":"Put"}""")).Status);
        Assert.Equal(204, (await kennel.AskAsync("PUT /Dog/put", "bob", body: """{"name":"Put","age":1}""")).Status);
    }

    [Fact]
    public async Task A_role_should_neither_learn_nor_lose_an_attribute_that_it_may_only_write()
    {
        await kennel.AskAsync("PUT /Dog/back", body: """{"name":"Back","age":4711}""");
        await kennel.AllowAsync(null, "Dog:riu name:riu age:iu");
        var refused = await kennel.AsBobAsync("""{"operation":"update","table":"Dog","records":[{"id":"back","age":{"__op__":"add","value":2147483000}}]}""");
        Assert.Equal(400, refused.Status);
        Assert.DoesNotContain("2147487711", refused.Body.ToJsonString(), StringComparison.Ordinal);

        Assert.Equal(204, (await kennel.AskAsync("PUT /Dog/back", "bob", body: "{}")).Status);
        var stored = await kennel.Node.DoAsync("""{"operation":"search_by_id","table":"Dog","ids":["back"],"get_attributes":["name","age"]}""");
        Assert.Equal("""[{"name":null,"age":4711}]""", stored.ToJsonString());
    }

    [Fact]
    public async Task A_table_that_is_exported_without_rest_should_not_be_served()
    {
        await kennel.AllowAsync(null);
        Assert.Equal(404, (await kennel.AskAsync("GET /Vault/", "bob")).Status);
        Assert.Equal(404, (await kennel.AskAsync("GET /Vault/")).Status);
    }
}
