using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Host.RawClient;

namespace Harper.Tests.Host;

/// <summary>Proves that a repeated request, which skips Kestrel and the dispatcher, is allowed, run and answered just as if it had not.</summary>
[Slow]
public sealed partial class ShortWaySpecs(ShortWaySpecs.Running running) : IClassFixture<ShortWaySpecs.Running>
{
    private const int SecurePort = 9935;

    private static readonly string[] OddLists =
    [
        "[]", "[null]", "[{}]", "[1,]", "[", "7", """[1],"ids":[2],"records":[{"id":2}]""", """[{"id":"a/b"}]""", """[{"id":1,"n":"\ud800"}]""", "[\"\u00ff\"]", """["\u0031"]""",
        "[[1,2]]", " [3] ", $"[{string.Join(',', Enumerable.Range(0, 40))}]", $$"""[{"id":1,"n":{{new string('[', 62)}}{{new string(']', 62)}}}]""",
        $$"""[{"id":2,"n":"{{new string('x', 9000)}}"}]""", $$"""[{"id":3,"n":"{{new string('x', 70_000)}}"}]""", """[{"id":4,"fresh":true}]""",
    ];

    private SecuredNode Node => running.Node;

    [Theory, InlineData(0, false), InlineData(0, true), InlineData(64, false)]
    public async Task Any_sequence_of_operations_should_get_the_answers_of_the_long_way(int threadsTaken, bool secure)
    {
        var (one, other) = (await TableAsync(), await TableAsync());
        var idle = await Task.WhenAll(Enumerable.Range(0, threadsTaken).Select(_ => ConnectAsync(running.Address)));
        using var repeating = await ConnectAsync(running.Address, secure ? SecurePort : 9925, secure);
        using var varying = await ConnectAsync(running.Address);
        var (random, prepared) = (new Random(threadsTaken), new HashSet<string>());
        for (var step = 0; step < 500; step++)
        {
            var operation = random.GetItems(["insert", "update", "upsert", "delete", "search_by_id", "search_by_id"], 1)[0];
            var keys = random.GetItems(["1", "2", "3", "4", "\"1\"", "\"k\"", "1.5"], random.Next(1, 3));
            var list = random.Next(5) == 0 ? OddLists[random.Next(OddLists.Length)]
                : $"[{string.Join(',', operation is "delete" or "search_by_id" ? keys : keys.Select(key => $$"""{"id":{{key}},"n":{{step}}}"""))}]";
            var got = await repeating.AskAsync(Request(Body(operation, one, list)));
            var wanted = await varying.AskAsync(Request(Body(operation, other, list), headers: $"X-Step: {step}\r\n"));
            Assert.Equal(Timeless(wanted), Timeless(got) with { IsPrepared = false });
            if (got.IsPrepared) prepared.Add(got.Status == 200 ? operation : "a refusal");
        }

        Assert.Equal(6, prepared.Count);
        Array.ForEach(idle, client => client.Dispose());
    }

    [Theory]
    [InlineData("""{"operation":"search_by_conditions","table":"T","conditions":GAP}""", """[{"attribute":"n","value":KEY}]""", """[{"attribute":"none","value":1}]""")]
    [InlineData("""{"operation":"search_by_value","table":"T","attribute":"n","value":GAP}""", "KEY", """1,"limit":-1""")]
    [InlineData("""{"operation":"sql","sql":"SELECT * FROM T WHERE n = ?","parameters":GAP}""", "[KEY]", "[]")]
    [InlineData("""{"operation":"sql","sql":GAP}""", "\"SELECT * FROM T WHERE n = KEY\"", "\"DELETE FROM T WHERE n = 7\"")]
    public async Task A_query_should_get_the_answers_of_the_long_way(string body, string usual, string odd)
    {
        var table = await TableAsync();
        using RawClient repeating = await ConnectAsync(running.Address), varying = await ConnectAsync(running.Address);
        await varying.AskAsync(Request(Body("insert", table, """[{"id":1,"n":1},{"id":2,"n":2},{"id":3,"n":2}]""")));
        await varying.AskAsync(Request(Body("insert", table, $$"""[{"id":4,"n":4,"long":"{{new string('x', 70_000)}}"}]""")));
        string With(string gap, int key) => body.Replace("GAP", gap, StringComparison.Ordinal).Replace("KEY", $"{key}", StringComparison.Ordinal)
            .Replace("\"T\"", $"\"{table}\"", StringComparison.Ordinal).Replace(" T ", $" {table} ", StringComparison.Ordinal);
        await Wait.UntilAsync(async () => (await repeating.AskAsync(Request(With(usual, 1)))).IsPrepared, "the query is prepared");
        foreach (var (step, asked) in ((string[])[With(usual, 2), With(usual, 9), With(odd, 0), With(usual, 4), With(usual, 1)]).Index())
        {
            var (got, wanted) = (await repeating.AskAsync(Request(asked)), await varying.AskAsync(Request(asked, headers: $"X-Step: {step}\r\n")));
            Assert.Equal((wanted.Status, wanted.Body), (got.Status, got.Body));
        }
    }

    [Fact]
    public async Task Requests_that_come_in_any_pieces_before_any_answer_is_read_should_be_answered_in_order()
    {
        var table = await TableAsync();
        var text = new string('x', 3000);
        await Task.WhenAll(Enumerable.Range(0, 4).Select(async seed =>
        {
            using var client = await ConnectAsync(running.Address);
            var keys = Enumerable.Range(seed * 1000, 150).ToList();

            // The answers are more than a socket holds. Each fifth insert fits no earlier one, which shows only when all its pieces are there.
            var all = string.Concat(keys.Select(key => Request(Body("insert", table, $$"""[{"id":{{key}},"n":"{{text}}"}]""") + new string(' ', key % 5 == 0 ? key % 1000 : 0))
                + Request(Body("search_by_id", table, $"[{string.Join(',', Enumerable.Repeat(key, 15))}]")) + (key % 20 == 0 ? "GET /health HTTP/1.1\r\nHost: a\r\n\r\n" : "")));
            var random = new Random(seed);
            for (int at = 0, piece; at < all.Length; at += piece) await client.SendAsync(all.Substring(at, piece = Math.Min(all.Length - at, random.Next(1, 2000))));
            var prepared = 0;
            foreach (var key in keys)
            {
                Assert.Contains($"\"inserted_hashes\":[{key}]", (await client.ReadAsync()).Body, StringComparison.Ordinal);
                var found = await client.ReadAsync();
                Assert.Equal(16, found.Body.Split($"\"id\":{key},").Length);
                if (found.IsPrepared) prepared++;
                if (key % 20 == 0) Assert.Equal("HarperDB is running.", (await client.ReadAsync()).Body);
            }

            Assert.NotEqual(0, prepared);
        }));
    }

    [Fact]
    public async Task A_request_within_the_body_of_another_should_stay_a_body()
    {
        var table = await TableAsync();
        using var client = await ConnectAsync(running.Address);
        await client.PrepareAsync(Request(Body("upsert", table, """[{"id":1}]""")));
        var hidden = Request(Body("upsert", table, """[{"id":2}]"""));
        Assert.Equal(404, (await client.AskAsync($"POST /nothing HTTP/1.1\r\nHost: a\r\nContent-Length: {hidden.Length}\r\n\r\n")).Status);
        Assert.Equal("[]", (await client.AskAsync(hidden + Request(Body("search_by_id", table, "[2]")))).Body);
    }

    [Fact]
    public async Task Callers_who_share_a_connection_should_never_get_the_rights_of_each_other()
    {
        var table = await TableAsync();
        string[] callers = [SecuredNode.Basic("admin"), await UserAsync(table, """{"read":true,"insert":false,"update":false,"delete":false,"attribute_permissions":[]}"""), "Bearer none"];
        using var client = await ConnectAsync(running.Address);
        var random = new Random(3);
        for (int step = 0, who = 0; step < 400; step++, who = random.Next(3) == 0 ? random.Next(3) : who)
        {
            if (random.Next(8) == 0) await client.AskAsync(Request("{", callers[who]));
            else Assert.Equal(who switch { 0 => 200, 1 => 403, _ => 401 }, (await client.AskAsync(Request(Body("delete", table, "[1]"), callers[who]))).Status);
        }
    }

    [Fact]
    public async Task A_role_should_keep_its_limits_on_attributes()
    {
        var table = await TableAsync();
        await Node.DoAsync(Body("insert", table, """[{"id":1,"n":1,"secret":2}]"""));
        var user = await UserAsync(table, """{"read":true,"insert":true,"update":false,"delete":false,"attribute_permissions":[{"attribute_name":"n","read":true,"insert":true,"update":false}]}""");
        using var client = await ConnectAsync(running.Address);
        Assert.Equal("""[{"id":1,"n":1}]""", (await client.PrepareAsync(Request(Body("search_by_id", table, "[1]"), user))).Body);
        Assert.Equal(200, (await client.AskAsync(Request(Body("insert", table, """[{"id":2,"n":1}]"""), user))).Status);
        Assert.Equal(403, (await client.AskAsync(Request(Body("insert", table, """[{"id":3,"secret":1}]"""), user))).Status);
    }

    [Theory]
    [InlineData(false, """{"operation":"alter_user","username":"NAME","active":false}""", 401)]
    [InlineData(true, """{"operation":"alter_user","username":"NAME","password":"Another1!"}""", 401)]
    [InlineData(true, """{"operation":"alter_role","id":"NAME","permission":{"super_user":false}}""", 403)]
    [InlineData(false, """{"operation":"drop_table","table":"NAME"}""", 404)]
    public async Task The_very_next_request_should_know_of_a_change(bool byToken, string change, int status)
    {
        var table = await TableAsync();
        var user = await UserAsync(table, """{"read":true,"insert":false,"update":false,"delete":true,"attribute_permissions":[]}""");
        if (byToken) user = "Bearer " + (await Node.DoAsync($$"""{"operation":"create_authentication_tokens","username":"{{table}}","password":"{{SecuredNode.Password}}"}"""))["operation_token"];
        using RawClient reading = await ConnectAsync(running.Address), writing = await ConnectAsync(running.Address);
        var (read, write) = (Request(Body("search_by_id", table, "[1]"), user), Request(Body("delete", table, "[1]"), user));
        await Task.WhenAll(reading.PrepareAsync(read), writing.PrepareAsync(write));
        await Node.DoAsync(change.Replace("NAME", table, StringComparison.Ordinal));
        Assert.Equal((status, status), ((await reading.AskAsync(read)).Status, (await writing.AskAsync(write)).Status));
    }

    [Theory, InlineData("Accept: text/csv\r\n"), InlineData("Origin: http://a\r\n"), InlineData("X-Bare: line feed\nX-Next: 1\r\n")]
    public async Task A_head_that_asks_for_more_should_take_the_long_way(string headers)
    {
        var request = Request(Body("search_by_id", await TableAsync(), "[1]"), headers: headers);
        using var client = await ConnectAsync(running.Address);
        for (var turn = 0; turn < 8; turn++) Assert.True(await client.AskAsync(request) is { Status: 200, IsPrepared: false });
    }

    [Fact]
    public async Task Metrics_should_count_every_request()
    {
        var metrics = $"GET /metrics HTTP/1.1\r\nHost: a\r\nAuthorization: {SecuredNode.Basic("admin")}\r\n\r\n";
        var request = Request(Body("search_by_hash", await TableAsync(), "[1]"));
        using var client = await ConnectAsync(running.Address);
        await client.AskAsync(metrics);
        for (var turn = 0; turn < 20; turn++) await client.AskAsync(request);
        Assert.Matches("""harper_request_duration_seconds_count\{[^}]*"search_by_hash"[^}]*\} 20\n""", (await client.AskAsync(metrics)).Body);
    }

    [Fact]
    public async Task A_connection_should_end_when_it_is_idle_for_too_long_and_when_the_node_stops()
    {
        var address = $"{Loopback.TakePrefix()}.1";
        var write = Request(Body("upsert", "t", """[{"id":1}]"""));
        Task ended;
        await using (var node = await SecuredNode.StartAsync(address, ("OPERATIONSAPI_NETWORK_KEEPALIVETIMEOUT", "3000")))
        {
            await node.DoAsync("""{"operation":"create_table","table":"t","primary_key":"id"}""");
            using var idle = await ConnectAsync(address);
            await idle.PrepareAsync(write);
            await Assert.ThrowsAsync<EndOfStreamException>(idle.ReadAsync);
            var busy = await ConnectAsync(address);
            await busy.PrepareAsync(write);
            ended = Task.Run(async () =>
            {
                using (busy)
                    while (true) Assert.Equal(200, (await busy.AskAsync(write)).Status);
            }, TestContext.Current.CancellationToken);
        }

        await Assert.ThrowsAnyAsync<IOException>(() => ended);
    }

    private static string Body(string operation, string table, string list) =>
        $$"""{"operation":"{{operation}}","table":"{{table}}","{{(operation is "insert" or "update" or "upsert" ? "records" : "ids")}}":{{list}},"get_attributes":["*"]}""";

    private static RawAnswer Timeless(RawAnswer answer) => answer with { Body = Time().Replace(answer.Body, "time") };

    [GeneratedRegex(@"\d{13}(\.\d+)?")]
    private static partial Regex Time();

    private async Task<string> TableAsync()
    {
        var table = $"t{Guid.NewGuid():N}";
        await Node.DoAsync($$"""{"operation":"create_table","table":"{{table}}","primary_key":"id"}""");
        return table;
    }

    /// <summary>Makes a role and a user with the name of the table, and returns the user's Authorization.</summary>
    private async Task<string> UserAsync(string table, string rights)
    {
        await Node.DoAsync($$"""{"operation":"add_role","role":"{{table}}","permission":{"data":{"tables":{"{{table}}":{{rights}} } } } }""");
        await Node.DoAsync($$"""{"operation":"add_user","role":"{{table}}","username":"{{table}}","password":"{{SecuredNode.Password}}","active":true}""");
        return SecuredNode.Basic(table);
    }

    public sealed class Running : IAsyncLifetime
    {
        public string Address { get; } = $"{Loopback.TakePrefix()}.1";

        internal SecuredNode Node { get; private set; } = null!;

        public async ValueTask InitializeAsync() =>
            Node = await SecuredNode.StartAsync(Address, ("OPERATIONSAPI_NETWORK_PORT", "9925"), ("OPERATIONSAPI_NETWORK_SECUREPORT", $"{SecurePort}"));

        public ValueTask DisposeAsync() => Node.DisposeAsync();
    }
}
