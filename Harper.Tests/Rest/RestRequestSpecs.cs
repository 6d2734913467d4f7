using Harper.Tests.Security;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Rest;

/// <summary>Conditions (RFC 9110, 13), bodies and roles on the data port. The specs share a node, and each has records of its own.</summary>
[StartsProcesses]
public sealed class RestRequestSpecs(RestRequestSpecs.SharedNode shared) : IClassFixture<RestRequestSpecs.SharedNode>
{
    /// <summary>Each method, with the operation that needs the same rights (<see cref="RoleKinds"/>).</summary>
    private static readonly (string Method, string Path, string? Body, string Like)[] Requests =
    [
        ("GET", "/dog", null, "search_by_id"), ("GET", "/dog/1", null, "search_by_id"), ("HEAD", "/dog/1", null, "search_by_id"), ("GET", "/dog/1.name", null, "search_by_id"),
        ("GET", "/dog/", null, "search_by_value"), ("GET", "/dog/?secret=x", null, "search_by_conditions"),
        ("QUERY", "/dog/", """{"conditions":[{"attribute":"secret","value":"x"}]}""", "search_by_conditions"),
        ("POST", "/dog/", """{"name":"Rex"}""", "insert"), ("PUT", "/dog/1", """{"name":"Penny"}""", "upsert"), ("PATCH", "/dog/1", """{"name":"Penny"}""", "update"),
        ("DELETE", "/dog/77", null, "delete"), ("DELETE", "/dog/?name=none", null, "delete"),
    ];

    private readonly RestNode _node = shared.Node;

    [Fact]
    public async Task Every_method_should_be_denied_to_every_role_that_may_not_do_the_same_by_an_operation()
    {
        await _node.DoAsync("PUT", "/dog/1", """{"name":"Penny","secret":"x"}""");
        foreach (var role in RoleKinds.All)
        {
            var login = await AddUserAsync(role.Name, role.Permission);
            // A list of operations limits the operations API. Here the role's rights to the table decide, which are those of a writer.
            var rights = role.Name == "listed" ? RoleKinds.All.Single(other => other.Name == "writer") : role;
            foreach (var (method, path, body, like) in Requests)
            {
                var answer = await _node.SendAsync(method, path, body, login);
                Assert.True(rights.Allows(like) ? answer.Status < 300 : answer.Status == 403, $"{method} {path} as {role.Name}: {answer.Status} {answer.Text}");
            }
            await using var events = await EventReader.OpenAsync(_node, "/dog/", null, rights.Allows("search_by_value") ? 200 : 403, role.Name);
        }
        foreach (var (method, path, body, _) in Requests) Assert.Equal((method, path, 401), (method, path, (await _node.SendAsync(method, path, body, null)).Status));
    }

    [Fact]
    public async Task A_delete_should_remove_nothing_if_its_filter_would_be_ignored()
    {
        await _node.DoAsync("PUT", "/dog/filtered", """{"name":"Keep"}""");
        foreach (var path in (string[])["/dog/filtered?name=Old", "/dog/?()"]) Assert.Equal(400, (await _node.SendAsync("DELETE", path)).Status);
        await _node.DoAsync("GET", "/dog/filtered");
        await _node.DoAsync("DELETE", "/dog/filtered?_=1");
        Assert.Equal(404, (await _node.SendAsync("GET", "/dog/filtered")).Status);
    }

    [Fact]
    public async Task No_condition_should_let_a_role_create_records_that_may_only_update()
    {
        var login = await AddUserAsync("keeper", """{"data":{"tables":{"Cat":{"read":true,"insert":false,"update":true,"delete":false,"attribute_permissions":[]}}}}""");
        foreach (var method in (string[])["PUT", "PATCH"])
            foreach (var tags in (string[])["*", "\"other\""])
                Assert.Equal(403, (await _node.SendAsync(method, "/Cat/new", "{}", login, headers: ("If-None-Match", tags))).Status);
        Assert.Equal(404, (await _node.SendAsync("GET", "/Cat/new")).Status);
    }

    [Fact]
    public async Task A_record_should_keep_its_lists_when_it_comes_from_curl_is_selected_from_or_goes_as_message_pack()
    {
        const string record = """{"toys":[{"kind":"ball","n":2},{"kind":"rope","parts":[{"a":1,"b":2}]}],"tags":["big"]}""";
        await _node.SendAsync("PUT", "/Cat/lists", record, contentType: "application/x-www-form-urlencoded");
        Assert.Equal(
            """{"id":"lists","toys":[{"kind":"ball"},{"kind":"rope","parts":[{"b":2}]}]}""", await _node.ReadAsync("/Cat/lists?select(id,toys{kind,parts{b}})"));
        var packed = await _node.SendAsync("GET", "/Cat/lists?select(tags)", headers: ("Accept", "application/x-msgpack"));
        Assert.Equal("""["big"]""", MessagePack.MessagePackSerializer.ConvertToJson(packed.Body));
    }

    [Fact]
    public async Task A_collection_should_exist_and_have_neither_a_tag_nor_a_date()
    {
        await _node.DoAsync("PUT", "/Cat/kept", """{"name":"Kept"}""");
        foreach (var (method, header, value, status) in ((string, string, string, int)[])
        [
            ("DELETE", "If-Match", "\"some\"", 412), ("DELETE", "If-None-Match", "*", 412), ("POST", "If-Match", "\"some\"", 412), ("GET", "If-Match", "\"some\"", 412),
            ("GET", "If-Match", "*", 200), ("GET", "If-None-Match", "*", 304), ("GET", "If-Unmodified-Since", "Sat, 01 Jan 2000 00:00:00 GMT", 200),
            ("GET", "If-Modified-Since", "Sat, 01 Jan 2000 00:00:00 GMT", 200),
        ])
        {
            var answer = await _node.SendAsync(method, "/Cat/?name=Kept", method == "POST" ? """{"name":"Kept"}""" : null, headers: (header, value));
            Assert.Equal((method, header, status), (method, header, answer.Status));
        }
        Assert.Equal("""["kept"]""", await _node.ReadAsync("/Cat/?name=Kept&select(id)"));
        Assert.Equal(200, (await _node.SendAsync("DELETE", "/Cat/?name=Kept", headers: ("If-Match", "*"))).Status);
        Assert.Equal("[]", await _node.ReadAsync("/Cat/?name=Kept"));
    }

    [Fact]
    public async Task A_reader_with_only_a_date_should_get_a_change_of_the_same_second()
    {
        var (path, date) = await ChangedTwiceInOneSecondAsync("read");
        var answer = await _node.SendAsync("GET", path + ".age", headers: ("If-Modified-Since", date));
        Assert.Equal((200, "2"), (answer.Status, answer.Text));
    }

    [Fact]
    public async Task A_reader_with_only_a_date_should_get_304_for_an_unchanged_record_at_once_and_later()
    {
        const string Path = "/Cat/unchanged";
        var first = "";
        // A date that is read two seconds after the change is already the final one.
        await Wait.UntilAsync(async () =>
        {
            await _node.DoAsync("PUT", Path, """{"name":"Still"}""");
            first = await DateOfAsync(Path);
            return DateTimeOffset.UtcNow < DateTimeOffset.Parse(first).AddSeconds(1);
        }, "the date is read within the second of the change");
        Assert.Equal(304, (await _node.SendAsync("GET", Path, headers: ("If-Modified-Since", first))).Status);
        await Wait.UntilAsync(async () => await DateOfAsync(Path) != first, "the second of the change is over");
        foreach (var date in (string[])[first, await DateOfAsync(Path)])
            Assert.Equal(304, (await _node.SendAsync("GET", Path, headers: ("If-Modified-Since", date))).Status);
    }

    [Fact]
    public async Task A_writer_with_only_a_date_should_not_overwrite_a_change_of_the_same_second_and_get_through_with_a_later_read()
    {
        var (path, date) = await ChangedTwiceInOneSecondAsync("written");
        foreach (var method in (string[])["PUT", "PATCH", "DELETE"])
            Assert.Equal(412, (await _node.SendAsync(method, path, method == "DELETE" ? null : "{}", headers: ("If-Unmodified-Since", date))).Status);

        await Wait.UntilAsync(async () => await DateOfAsync(path) != date, "the date stands for both changes");
        Assert.Equal(204, (await _node.SendAsync("PATCH", path, """{"age":3}""", headers: ("If-Unmodified-Since", await DateOfAsync(path)))).Status);
    }

    [Theory, InlineData("PUT", 204), InlineData("DELETE", 200)]
    public async Task A_date_should_serve_at_once_for_the_only_change_of_its_second(string method, int status)
    {
        var path = $"/Cat/once-{method}";
        await _node.DoAsync("PUT", path + "-other", "{}");
        await _node.DoAsync("PUT", path, "{}");
        var answer = await _node.SendAsync(method, path, method == "PUT" ? "{}" : null, headers: ("If-Unmodified-Since", await DateOfAsync(path)));
        Assert.Equal(status, answer.Status);
    }

    [Theory]
    [InlineData("/Cat/tom?select(name,home{name})")]
    [InlineData("/Cat/tom.home")]
    public async Task An_answer_should_count_as_modified_when_a_related_record_in_it_changes(string path)
    {
        await _node.DoAsync("PUT", "/Home/1", """{"name":"barn"}""");
        await _node.DoAsync("PUT", "/Cat/tom", """{"name":"Tom","homeId":"1"}""");
        var tag = (await _node.DoAsync("GET", path)).Header("ETag")!;
        Assert.Equal(304, (await _node.SendAsync("GET", path, headers: ("If-None-Match", tag))).Status);

        await _node.DoAsync("PUT", "/Home/1", """{"name":"house"}""");
        Assert.Contains("house", (await _node.SendAsync("GET", path, headers: ("If-None-Match", tag))).Text, StringComparison.Ordinal);
        Assert.Equal(200, (await _node.SendAsync("GET", path, headers: ("If-Modified-Since", "Fri, 01 Jan 2100 00:00:00 GMT"))).Status);
        // For a write the tag names the record itself, which is unchanged.
        Assert.Equal(204, (await _node.SendAsync("PATCH", "/Cat/tom", """{"age":2}""", headers: ("If-Match", tag))).Status);
    }

    [Theory]
    [InlineData("application/x-ndjson", "{\"name\":\"Mia\",\"age\":3}\r\n")]
    [InlineData("text/csv", "name,age\nMia,3\n")]
    [InlineData("text/csv", "name;age\r\nMia;3\r\n")]
    public async Task A_record_should_be_read_from_lines(string type, string body)
    {
        Assert.Equal(204, (await _node.SendAsync("PUT", "/Cat/mia", body, contentType: type)).Status);
        Assert.Equal("""["Mia",3]""", await _node.ReadAsync("/Cat/mia?select([name,age])"));
    }

    [Theory]
    [InlineData("application/x-ndjson", "{\"age\":1}\n{\"age\":2}\n", "one line")]
    [InlineData("text/csv", "name,age\nMia,3,grey\n", "3 cells")]
    [InlineData("text/csv", "name,name\nMia,Tom\n", "'name' twice")]
    public async Task A_body_of_which_a_part_would_vanish_should_be_refused(string type, string body, string said)
    {
        var answer = await _node.SendAsync("PUT", "/Cat/part", body, contentType: type);
        Assert.Equal(400, answer.Status);
        Assert.Contains(said, answer.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_subscriber_to_the_beginning_of_keys_should_hear_of_no_other_record()
    {
        foreach (var key in (string[])["a/1", "b/1"]) await _node.DoAsync("PUT", $"/Home/{key}", "{}");
        await using var events = await EventReader.OpenAsync(_node, "/Home/b/", null);
        Assert.Equal("b/1", (string?)(await events.NextAsync())["id"]);
        await using var resumed = await EventReader.OpenAsync(_node, "/Home/b/", events.Place);
        await _node.DoAsync("DELETE", "/Home/a/1");
        foreach (var key in (string[])["bb", "b/2"]) await _node.DoAsync("PUT", $"/Home/{key}", "{}");
        foreach (var reader in (EventReader[])[events, resumed]) Assert.Equal("b/2", (string?)(await reader.NextAsync())["id"]);
    }

    [Fact]
    public async Task A_subscriber_should_first_get_each_record_with_its_own_key_and_values()
    {
        string[] names = ["Al", "Barnaby", "Cleo"];
        foreach (var name in names) await _node.DoAsync("PUT", $"/Cat/{name}", $$"""{"name":"{{name}}","age":9}""");
        await using var events = await EventReader.OpenAsync(_node, "/Cat/?age=9", null);
        foreach (var name in names)
        {
            var happened = await events.NextAsync();
            Assert.Equal((name, name), ((string)happened["id"]!, (string)happened["value"]!["name"]!));
        }
    }

    [Fact]
    public async Task A_subscriber_should_be_told_that_its_table_is_gone()
    {
        await using var events = await EventReader.OpenAsync(_node, "/Going/", null);
        await _node.Server.CallAsync(new { operation = "drop_table", table = "Going" });
        await _node.DoAsync("PUT", "/Cat/next", "{}");
        Assert.Contains("was dropped", (await events.NextAsync()).ToString(), StringComparison.Ordinal);
        await Assert.ThrowsAsync<EndOfStreamException>(events.NextAsync);
    }

    [Fact]
    public async Task A_large_table_should_be_read_as_far_as_needed_and_sent_in_flat_memory_past_a_reader_that_stopped()
    {
        var (rows, text, cancellation) = (LongRun.Scale(20_000, 1_000_000), new string('x', 1000), TestContext.Current.CancellationToken);
        foreach (var ids in Enumerable.Range(0, rows).Chunk(5000))
            await _node.Server.CallAsync(new { operation = "insert", table = "Many", records = ids.Select(id => new { id, rank = id % 1000, text }) });
        foreach (var query in (string[])["limit(10)", "sort(-rank)&limit(10)", "rank=gt=500&limit(10)", "sort(-id)&limit(10)"])
            Assert.EndsWith(", 10 records read\"", (await _node.DoAsync("GET", $"/Many/?{query}")).Header("Server-Timing")!, StringComparison.Ordinal);

        using var client = new HttpClient();
        client.DefaultRequestHeaders.Authorization = NodeProcess.Basic("admin", SecuredNode.Password);
        client.DefaultRequestHeaders.Accept.ParseAdd("application/x-ndjson");
        var all = new Uri($"http://{_node.Server.Address}:9926/Many/");
        var (before, most) = (_node.Process.Memory(), 0L);
        using var stopped = new StreamReader(await client.GetStreamAsync(all, cancellation));
        await _node.DoAsync("PUT", $"/Many/{rows}", "{}");
        using var later = new StreamReader(await client.GetStreamAsync(all, cancellation));
        Assert.Equal((rows + 1, rows), (await CountAsync(later), await CountAsync(stopped)));
        TestContext.Current.SendDiagnosticMessage($"{rows} rows, twice: {before >> 20} MiB before, at most {most >> 20} MiB");
        Assert.InRange(most - before, long.MinValue, 200L << 20);

        async Task<int> CountAsync(StreamReader lines)
        {
            var count = 0;
            while (await lines.ReadLineAsync(cancellation) is not null)
                if (++count % 5000 == 0) most = Math.Max(most, _node.Process.Memory());
            return count;
        }
    }

    private async Task<string> DateOfAsync(string path) => (await _node.DoAsync("GET", path)).Header("Last-Modified")!;

    /// <summary>A record, and the date that a reader got between its two changes.</summary>
    private async Task<(string Path, string Date)> ChangedTwiceInOneSecondAsync(string name)
    {
        var (path, date, tries) = ("", "", 0);
        await Wait.UntilAsync(async () =>
        {
            await _node.DoAsync("PUT", path = $"/Cat/{name}{tries++}", """{"age":1}""");
            date = await DateOfAsync(path);
            await _node.DoAsync("PUT", path, """{"age":2}""");
            return date == await DateOfAsync(path);
        }, "two changes fall into one second");
        return (path, date);
    }

    private async Task<string> AddUserAsync(string name, string permission)
    {
        await _node.Server.CallAsync($$"""{"operation":"add_role","role":"{{name}}","permission":{{permission}}}""");
        await _node.Server.CallAsync(new { operation = "add_user", role = name, username = name, password = SecuredNode.Password, active = true });
        return $"{name}:{SecuredNode.Password}";
    }

    public sealed class SharedNode : IAsyncLifetime
    {
        internal RestNode Node { get; } = new(new HostProcess("127.18.1.1"), """
            type dog @table(database: "dev") @export { id: ID @primaryKey name: String secret: String }
            type thing @table(database: "other") { id: ID @primaryKey }
            type Home @table @export { id: ID @primaryKey name: String }
            type Cat @table @export { id: ID @primaryKey name: String age: Int homeId: ID @indexed home: Home @relationship(from: "homeId") }
            type Many @table @export { id: Int @primaryKey rank: Int @indexed text: String }
            type Going @table @export { id: ID @primaryKey }
            """);

        public async ValueTask InitializeAsync() => await Node.StartAsync();

        public ValueTask DisposeAsync() => Node.DisposeAsync();
    }
}
