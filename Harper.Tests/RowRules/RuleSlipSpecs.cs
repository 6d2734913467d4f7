using System.Text.Json.Nodes;
using Harper.Host.Schema;
using Harper.Tests.Components;
using Harper.Tests.Operations;
using Harper.Tests.Revocation;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.RowRules;

/// <summary>No slip of an author, second token or restart opens rows in silence.</summary>
[Slow]
public sealed class RuleSlipSpecs(TransferNode shared) : IClassFixture<TransferNode>
{
    private readonly ComponentNode _node = shared.Node;

    [Theory]
    [InlineData("""type A @table @row(read: "id = $user") { id: ID }""", "write @rows")]
    [InlineData("""type B @table @Rows(write: "id = $user") { id: ID }""", "write @rows")]
    [InlineData("""type K @table @rowRules(read: "id = $user") { id: ID }""", "write @rows")]
    [InlineData("""type L @table @RLS(write: "id = $user") { id: ID }""", "write @rows")]
    [InlineData("""type C @table { id: ID @rows(read: "id = $user") }""", "beside @table")]
    [InlineData("""type D @table { id: ID } type E @rows(read: "id = $user") { id: ID }""", "beside @table")]
    [InlineData("""type F @table { id: ID } extend type F @rows(read: "id = $user")""", "beside @table")]
    [InlineData("""type G @table { id: ID } type G @table @rows(read: "id = $user") { id: ID }""", "declared twice")]
    [InlineData("""type H @table @rows(read: "id = '$user'") { id: ID }""", "write $user without quotes")]
    [InlineData("""type I @table @rows(read: "'$role' != 'guest'") { id: ID }""", "write $role without quotes")]
    [InlineData("""type J @table @rows(read: "id IN ('$claims.org')") { id: ID }""", "write $claims.org without quotes")]
    public Task A_rule_that_would_not_do_what_it_says_should_be_refused(string schema, string remedy) =>
        _node.RefusesAsync(new Application { ["schema.graphql"] = schema }.Deployment("slip"), 400, remedy);

    [Theory]
    [InlineData("""@roles(read: "admin") @row(height: 2)""")]
    [InlineData("""@rows(read: "owner IN ('$5', '$username')")""")]
    public void Other_directives_and_texts_should_still_make_a_table(string directives) =>
        Assert.Single(new GraphQlSchemaReader().Read($"type T @table {directives} {{ {RuledShop.Fields} }}").Tables);

    [Theory]
    [InlineData("Again", "Again")]
    [InlineData("First", "Second")]
    public async Task A_deployment_that_takes_a_rule_away_should_say_so(string table, string next)
    {
        await DeployAsync(table, RuledShop.Own);
        Assert.Null((await DeployAsync(table, RuledShop.Own))["warnings"]);
        if (next != table) await _node.DoAsync(new { operation = "drop_component", project = table });
        Assert.Contains($"takes @rows away from data.{table}", $"{(await DeployAsync(table, "", next))["warnings"]}");
        await Wait.UntilAsync(
            async () => (await _node.TryAsync(new { operation = "read_log" })).Contains($"takes @rows away from data.{table}"), "the log has the warning");
    }

    [Fact]
    public async Task A_faulty_file_of_roles_should_name_the_causes_in_its_message()
    {
        var roles = new Application { ["roles.yaml"] = "clerk: {data: {Missing: {read: true}, Note: {read: true, rows: {read: id = $usr}}}}" };
        var answer = await _node.TryAsync(roles.Deployment("roles"));
        Assert.Matches("'data.Missing' does not exist.*Note.*but found .usr", $"{JsonNode.Parse(answer[4..])!["error"]}");
    }

    [Fact]
    public async Task A_job_and_an_upload_should_be_open_to_a_renewed_token_but_not_to_one_with_other_rows_or_another_role()
    {
        await DeployAsync("Shared", """@rows(read: "owner = $claims.org")""");
        foreach (var role in (string[])["one", "two"]) await _node.DoAsync(new { operation = "add_role", role, permission = RuledShop.Role("Shared", null) });
        var job = await _node.DoAsync(new { operation = "csv_data_load", table = "Shared", data = "id,owner\n1,a\n", impersonate = Token("one", "a") });
        var upload_id = (await _node.DoAsync(new { operation = "upload_file", data = "aWQKMgo=", impersonate = Token("one", "a") }))["upload_id"];
        Assert.StartsWith("COMPLETE", await _node.EndOfAsync(job));
        Assert.DoesNotContain("jti", await _node.TryAsync(new { operation = "get_job", id = job["job_id"] }));
        Assert.DoesNotContain("jti", $"{await _node.DoAsync(new { operation = "sql", sql = "SELECT * FROM system.hdb_job" })}");
        string[] seen = [await SeenAsync(Token("one", "a")), await SeenAsync(Token("one", "b")), await SeenAsync(Token("two", "a"))];
        Assert.Equal(["1 409 200", "0 404 404", "0 404 404"], seen);

        static object Token(string role_name, string org) => new { role_name, user = "ann", claims = new { org, jti = Guid.NewGuid() } };

        async Task<string> SeenAsync(object impersonate) => string.Join(
            ' ', (await _node.DoAsync(new { operation = "get_job", id = job["job_id"], impersonate })).AsArray().Count,
            (await _node.TryAsync(new { operation = "cancel_job", id = job["job_id"], impersonate }))[..3],
            (await _node.TryAsync(new { operation = "describe_upload", upload_id, impersonate }))[..3]);
    }

    [Fact]
    public async Task A_resumed_load_should_keep_to_a_rule_that_came_meanwhile()
    {
        using var server = new ListServer(shared.ServerAddress);
        var csv_url = server.Serve("/late.csv", (_, ended) => Wait.ForeverAsync(ended));
        foreach (var table in (string[])["ByFile", "ByRole"]) await DeployAsync(table, "");
        await _node.DoAsync(new { operation = "add_role", role = "loader", permission = Loader(null) });
        await _node.DoAsync(new { operation = "add_user", role = "loader", username = "eve", password = SecuredNode.Password, active = true });
        object user = new { username = "eve" }, token = new { role_name = "loader", user = "tom", claims = new { org = "bob" } };
        JsonNode[] refused = [await LoadAsync("ByFile", user), await LoadAsync("ByRole", token)];
        JsonNode[] allowed = [await LoadAsync("ByFile", token), await LoadAsync("ByRole", null)];
        await Wait.UntilAsync(() => server.Count("/late.csv") == 2, "two loads wait for the server");
        await DeployAsync("ByFile", """@rows(read: "owner = $claims.org")""");
        await _node.DoAsync(new { operation = "alter_role", id = "loader", permission = Loader(new { read = "owner = $user" }) });

        await _node.StopAsync();
        server.Serve("/late.csv", "id,owner\n1,bob\n"u8.ToArray(), headers: "Content-Type: text/csv\r\n");
        await _node.StartAsync();
        foreach (var job in refused) Assert.Matches("^ERROR .*rule for the rows", await _node.EndOfAsync(job));
        foreach (var job in allowed) Assert.StartsWith("COMPLETE", await _node.EndOfAsync(job));
        Assert.Single((await _node.DoAsync(new { operation = "get_job", id = allowed[0]["job_id"], impersonate = token })).AsArray());

        Task<JsonNode> LoadAsync(string table, object? impersonate) =>
            _node.DoAsync(new { operation = "csv_url_load", table, action = "upsert", csv_url, impersonate });

        static object Loader(object? rows) => new
        {
            operations = (string[])["csv_url_load", "get_job"],
            data = new { tables = new { ByFile = RuledShop.Rights(null), ByRole = RuledShop.Rights(rows) } },
        };
    }

    private Task<JsonNode> DeployAsync(string table, string rule, string? project = null) =>
        _node.DoAsync(new Application { ["schema.graphql"] = $"type {table} @table @export {rule} {{ {RuledShop.Fields} }}" }.Deployment(project ?? table));
}
