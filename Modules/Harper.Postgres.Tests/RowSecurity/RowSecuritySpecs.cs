using System.Net;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

[Slow, StartsProcesses]
public sealed class RowSecuritySpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private const string Rights = """{"read": true, "insert": true, "update": true, "delete": true, "attribute_permissions": []}""";

    [Fact]
    public Task Policies_should_have_the_same_effect_as_in_PostgreSQL_and_survive_a_dump() => ComparePoliciesAsync(kennel);

    internal static async Task ComparePoliciesAsync(Kennel kennel)
    {
        var pair = await DatabasePair.CreateAsync(kennel, "guarded");
        var lines = File.ReadAllLines(Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", "RowSecurity", "policies.txt"));
        using var admin = await PgProbe.LogInToAsync(pair.Real, pair.Name);
        foreach (var user in new[] { "ann", "bob", "boss" }) await admin.AskAsync($"CREATE USER {user} PASSWORD '{SecuredNode.Password}'");
        await admin.AskAsync("GRANT pg_read_all_data, pg_write_all_data TO ann, bob; GRANT CREATE ON SCHEMA public TO boss");
        await AddUserAsync(kennel.Node, "boss", """{"structure_user": ["guarded"]}""");
        await CompareAsync(pair, lines[..1]);
        foreach (var user in new[] { "ann", "bob" }) await AddUserAsync(kennel.Node, user, RightsOn(pair.Name, "note"));
        await CompareAsync(pair, lines[1..]);
        DatabasePair.AssertSame(await pair.RunAsync(pair.Real, "psql", "-Xc", @"\d note"), await pair.RunAsync(pair.Ours, "psql", "-Xc", @"\d note"));

        await CompareAsync(await pair.SwappedByDumpAsync(kennel),
        [
            "admin: SELECT policyname, permissive, roles, cmd, qual IS NULL FROM pg_policies ORDER BY 1",
            "admin: SELECT description FROM pg_policy p JOIN pg_description ON objoid = p.oid",
            "admin: SELECT relrowsecurity, relforcerowsecurity, (SELECT count(*) FROM note) FROM pg_class WHERE relname = 'note'",
        ]);
    }

    [Theory]
    [InlineData("a = current_setting('app.tenant')", "current_setting")]
    [InlineData("a IN (SELECT name FROM dog)", "subquery")]
    [InlineData("a = b", "two columns")]
    [InlineData("a LIKE 'x%'", "operator")]
    [InlineData("a::varchar(1) = 'x'", "cast")]
    [InlineData("c = current_user", "citext")]
    public async Task A_condition_that_row_rules_cannot_express_should_be_refused_by_name(string condition, string words)
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        var answer = await probe.AskAsync($"CREATE TABLE t (a text, b text, c citext); CREATE POLICY p ON t USING ({condition})");
        Assert.Equal("CREATE TABLE; error 0A000; ready I", answer);
        Assert.Contains(words, probe.Complaint, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_write_that_reads_no_column_should_be_refused_if_it_would_skip_hidden_rows()
    {
        using var admin = await PgProbe.LogInAsync(kennel.Node.Address);
        await admin.AskAsync("""
            CREATE TABLE tray (id int PRIMARY KEY, n int); INSERT INTO tray VALUES (1), (2), (3); ALTER TABLE tray ENABLE ROW LEVEL SECURITY;
            CREATE POLICY s ON tray FOR SELECT USING (id = 1); CREATE POLICY u ON tray FOR UPDATE USING (id < 3);
            CREATE POLICY d ON tray FOR DELETE USING (true)
            """);
        await AddUserAsync(kennel.Node, "clerk", RightsOn("data", "tray"));
        using var clerk = await PgProbe.LogInAsync(kennel.Node.Address, "clerk");
        foreach (var sql in (string[])["UPDATE tray SET n = 1", "DELETE FROM tray WHERE true RETURNING 1"])
            Assert.Equal("error 0A000; ready I", await clerk.AskAsync(sql));
        Assert.Equal("UPDATE 1; UPDATE 1; ready I", await clerk.AskAsync("UPDATE tray SET n = 1 WHERE id > 0; UPDATE tray SET n = n + 1"));
        Assert.Equal("1", await clerk.RowsAsync("UPDATE tray SET n = 1 RETURNING id"));
        foreach (var condition in (string[])["id < 3", "true"])
        {
            await admin.AskAsync($"ALTER POLICY s ON tray USING ({condition})");
            Assert.Equal("UPDATE 2; ready I", await clerk.AskAsync("UPDATE tray SET n = 1"));
        }
    }

    [Fact]
    public async Task Other_APIs_should_enforce_policies_on_nodes_that_join_and_restart()
    {
        var prefix = Loopback.TakePrefix();
        await using LocalNode first = Node(1), second = Node(2), third = Node(3);
        await Task.WhenAll(first.StartAndWaitAsync(), second.StartAndWaitAsync(), third.StartAndWaitAsync());
        using var admin = await PgProbe.LogInAsync(first.Address);
        await RunAsync("""
            CREATE TABLE task (id int PRIMARY KEY, owner text, title citext DEFAULT 'Cats') WITH (export = true);
            CREATE INDEX ON task USING gin (to_tsvector('english', title));
            INSERT INTO task VALUES (1, 'ann'), (2, 'bob'); ALTER TABLE task ENABLE ROW LEVEL SECURITY
            """);
        await Voters.JoinAsync([first, second, third]);
        await Wait.UntilAsync(async () => await IdsAsync("admin") == """[{"id":1},{"id":2}]""", "the rows arrive");
        await AddUserAsync(third, "ann", RightsOn("data", "task"));
        using var rest = new HttpClient { DefaultRequestHeaders = { Authorization = TestNode.Basic("ann", SecuredNode.Password) } };
        Assert.Equal("[]", await IdsAsync("ann"));
        Assert.Equal(HttpStatusCode.NotFound, (await rest.GetAsync($"http://{third.Address}:9926/task/1")).StatusCode);
        Assert.Equal(403, await UpsertAsync(3, "ann"));

        await RunAsync("CREATE POLICY own ON task USING (owner = current_user)");
        await third.StopAsync();
        await third.StartAndWaitAsync();
        await Wait.UntilAsync(async () => await IdsAsync("ann") == """[{"id":1}]""", "the policy arrives");
        Assert.Equal("[1]", await rest.GetStringAsync($"http://{third.Address}:9926/task/?select(id)"));
        await Wait.UntilAsync(async () => await UpsertAsync(3, "ann") == 200, "the node reaches the leader");
        Assert.Equal((403, 403, 403), (await UpsertAsync(4, "bob"), await UpsertAsync(2, "ann"), await UpsertAsync(1, "bob")));
        using var ann = await PgProbe.LogInAsync(third.Address, "ann");
        Assert.Equal("1; 3", await ann.RowsAsync("SELECT id FROM task WHERE to_tsvector('english', title) @@ 'cat' AND title = 'CATS' ORDER BY id"));

        LocalNode Node(int number) => new($"{prefix}.{number}", ("POSTGRES_PORT", "5432"));

        async Task RunAsync(string sql) => Assert.False((await admin.AskAsync(sql)).Contains("error", StringComparison.Ordinal), admin.Complaint);

        async Task<string> IdsAsync(string user) =>
            (await third.RunAsync(new { operation = "sql", sql = "SELECT id FROM data.task" }, user)).Body.GetRawText();

        async Task<int> UpsertAsync(int id, string owner) =>
            (await third.RunAsync(new { operation = "upsert", table = "task", records = new[] { new { id, owner } } }, "ann")).Status;
    }

    [Theory]
    [InlineData("cluster")]
    [InlineData("eventual")]
    public async Task Enabling_it_should_reach_open_subscriptions_and_connections(string consistency)
    {
        var name = "feed_" + consistency;
        using var admin = await PgProbe.LogInAsync(kennel.Node.Address);
        await admin.AskAsync($"CREATE TABLE {name} (id int PRIMARY KEY, body text) WITH (export = true, consistency = {consistency})");
        await admin.AskAsync($"INSERT INTO {name} VALUES (1, 'early')");
        await AddUserAsync(kennel.Node, name, RightsOn("data", name));
        var url = $"http://{kennel.Node.Address}:9926/{name}/";
        using var rest = new HttpClient { DefaultRequestHeaders = { Authorization = TestNode.Basic(name, SecuredNode.Password) } };
        using var request = new HttpRequestMessage(HttpMethod.Get, url) { Headers = { { "Accept", "text/event-stream" } } };
        using var response = await rest.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var events = new StreamReader(await response.Content.ReadAsStreamAsync());

        // Repeated reads on one connection take the fast path.
        for (var turn = 0; turn < 50; turn++) await rest.GetStringAsync(url + "1");
        await admin.AskAsync($"ALTER TABLE {name} ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON {name} USING (body = 'public')");
        Assert.Equal(HttpStatusCode.NotFound, (await rest.GetAsync(url + "1")).StatusCode);
        await admin.AskAsync($"INSERT INTO {name} VALUES (2, 'secret'), (3, 'public')");
        var received = "";
        while (!received.Contains("public", StringComparison.Ordinal))
            received += await events.ReadLineAsync().WaitAsync(Wait.Deadline) ?? throw new EndOfStreamException(received);
        Assert.DoesNotContain("secret", received, StringComparison.Ordinal);
    }

    private static string RightsOn(string database, string table) => $$"""{"{{database}}": {"tables": {"{{table}}": {{Rights}} } } }""";

    private static async Task AddUserAsync(LocalNode node, string name, string permission)
    {
        await node.CallAsync($$"""{"operation": "add_role", "role": "{{name}}", "permission": {{permission}} }""");
        await node.CallAsync(new { operation = "add_user", role = name, username = name, password = SecuredNode.Password, active = true });
    }

    /// <param name="lines">Each has a user, a colon and SQL. A user keeps one session.</param>
    private static async Task CompareAsync(DatabasePair pair, string[] lines)
    {
        Dictionary<(string Host, string User), PgProbe> sessions = [];
        List<string> differences = [];
        foreach (var parts in lines.Select(line => line.Split(": ", 2)))
        {
            var (real, ours) = (await SessionAsync(pair.Real, parts[0]), await SessionAsync(pair.Ours, parts[0]));
            var (expected, actual) = (await real.AskAsync(parts[1]), await ours.AskAsync(parts[1]));
            if (expected != actual) differences.Add($"{parts[0]}: {parts[1]}\n  {expected}\n  {actual} {ours.Complaint}");
        }

        foreach (var session in sessions.Values) session.Dispose();
        Assert.True(differences.Count == 0, string.Join('\n', differences));

        async Task<PgProbe> SessionAsync(string host, string user) =>
            sessions.GetValueOrDefault((host, user)) ?? (sessions[(host, user)] = await PgProbe.LogInToAsync(host, pair.Name, user));
    }
}
