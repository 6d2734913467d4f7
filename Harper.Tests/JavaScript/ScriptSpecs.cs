using System.Formats.Tar;
using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using Harper.Tests.Rest;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.JavaScript;

/// <summary>What the code of an application can do, seen over HTTP. The application is in <c>Applications/shop</c>.</summary>
[StartsProcesses]
public sealed class ScriptSpecs(Shop shop) : IClassFixture<Shop>
{
    private RestNode Node => shop.Node;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("return [fourfold(3), process.env]", """[12,{"GREETING":"hello"}]""")]
    [InlineData("return fs.readFileSync(`${folder}/shop.env`)", "GREETING=hello\n")]
    [InlineData("await Product.put('r', { makerId: 'acme' }); return [(await Product.get('r')).maker.name, [...Product.search([['id', 'r']])][0].maker.name]", """["Acme","Acme"]""")]
    [InlineData("return [Maker.search([['id', 'absent']]), Maker.search({ attribute: 'id', value: 'absent' })]", "[[],[]]")]
    [InlineData("return { ...(await Maker.get('acme')) }", """{"id":"acme","name":"Acme"}""")]
    [InlineData("return [await Maker.get(undefined), await Maker.get(null), await Maker.get('absent')]", "[null,null,null]")]
    [InlineData("return Maker.search([['id', 'acme']]).map(async ({ name }) => name).filter(Boolean).slice(0, 1)", """["Acme"]""")]
    [InlineData("const made = await Product.create({ name: 'x' }); return [made.id.length, made.made > new Date(1e12)]", "[36,true]")]
    [InlineData("const sale = await Sale.update('u', { n: 1 }); sale.addTo('n', 2); sale.round = 'u'; await transaction.commit(this); return Sale.get({ id: 'u', select: ['n', 'round'] })", """{"n":3,"round":"u"}""")]
    [InlineData("return (await Promise.all([1, 2, 3].map(() => Quote.get('shared')))).map(({ n }) => asked - n)", "[0,0,0]")]
    [InlineData("return [(await Quote.get('brief')).n - (await Quote.get('brief')).n, await Quote.get('none')]", "[-1,null]")]
    [InlineData("return [(await Quote.get('unfit')).n, (await Quote.get('unfit')).wasLoadedFromSource()]", """["many",false]""")]
    [InlineData("const sale = await Sale.update('a', { n: 1 }); transaction.abort(this); sale.update().round = 'a'; return Sale.get('a')", """{"id":"a","round":"a"}""")]
    [InlineData("await operation({ operation: 'set_status', id: 'primary', status: 'on' }); return (await operation({ operation: 'get_status', id: 'primary' })).status", "\"on\"")]
    [InlineData("const { n } = await Quote.get('old'); await Quote.invalidate('old'); await transaction.commit(this); return (await Quote.get('old')).n - n", "1")]
    [InlineData("return (await server.operation({ operation: 'describe_table', table: 'Maker' })).name", "\"Maker\"")]
    [InlineData("return (await fetch('http://127.12.1.1:9926/go?to=/Guestbook')).json()", "\"open\"")]
    [InlineData("return fetch('http://127.12.1.1:9926/Guestbook', { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{\"polite\":true}' })", "\"signed\"")]
    public async Task Code_should_answer(string code, string expected) => Assert.Equal(expected, (await RunAsync(code)).Text);

    [Theory]
    [InlineData("return fs.readFileSync('../beside.txt')", 500, "outside the application's folder")]
    [InlineData("fs.writeFileSync('new.txt', '')", 500, "cannot change files")]
    [InlineData("return server.operation({ operation: 'get_configuration' })", 403, "may not run the operation")]
    [InlineData("return server.operation({ operation: 'delete', schema: 'system', table: 'hdb_role', ids: ['x'] })", 403, "not write")]
    [InlineData("databases.system.hdb_role.delete('x')", 403, "not write")]
    [InlineData("return server.getUser('admin', undefined)", 401, "Login failed")]
    [InlineData("Sale.put({ id: 'unawaited', n: 'many' })", 400, "must be an integer")]
    [InlineData("Maker.create({ id: 'acme' })", 409, "already exists")]
    [InlineData("Maker.delete([])", 400, "conditions")]
    [InlineData("return Maker.search({ name: 'Acme' }).toArray()", 400, "cannot have 'name'")]
    [InlineData("await Maker.delete({ operator: 'or', conditions: [] })", 400, "at least 1")]
    [InlineData("return Maker.search([{ attribute: 'name', comparator: 'lt', value: 0.5, target: [1] }]).toArray()", 400, "no list of numbers")]
    [InlineData("await Maker.subscribe({ conditions: [{ attribute: 'name', value: 'a', negate: true }] })", 400, "negate")]
    [InlineData("const body = new Uint8Array(33 << 20); return fetch('http://127.12.1.1:9926/Guestbook', { method: 'POST', body })", 500, "hold more than half")]
    [InlineData("Maker.delete({ id: 'nobody', conditions: [{ attribute: 'name', value: 'a' }] })", 400, "would ignore")]
    [InlineData("Maker.delete(undefined)", 400, "A key is")]
    [InlineData("Maker.delete({ id: undefined })", 400, "conditions")]
    [InlineData("return Quote.get('broken')", 502, "no quote")]
    [InlineData("const ring = {}; ring.ring = ring; return ring", 500, "contains itself")]
    [InlineData("return { status: 200, headers: { a: 'b\\nc: d' } }", 500, "HTTP does not allow")]
    public async Task Code_should_be_refused(string code, int status, string reason)
    {
        var answer = await RunAsync(code);
        Assert.Contains(reason, answer.Text, StringComparison.Ordinal);
        Assert.Equal(status, answer.Status);
    }

    [Fact]
    public async Task Modules_and_globals_should_answer_as_those_of_Node_js()
    {
        var expected = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(ScriptNode.Folder, "shop", "lib", "platform.json"), Cancellation))!;
        foreach (var (name, value) in expected.AsObject())
            Assert.Equal(value!.ToJsonString(), (await RunAsync($"return (await platform()).cases.{name}()")).Json!.ToJsonString());
    }

    [Fact]
    public async Task Fetch_should_not_reach_an_address_that_is_not_allowed_even_by_a_redirect()
    {
        using var other = new TcpListener(IPAddress.Parse("127.12.1.9"), 0);
        other.Start();
        foreach (var before in new[] { "", $"http://{Shop.Address}:9926/go?to=" })
            Assert.Contains("javascript.allowedNetworks", (await RunAsync($"return fetch('{before}http://{other.LocalEndpoint}/')")).Text, StringComparison.Ordinal);
        Assert.False(other.Pending());
    }

    [Fact]
    public async Task Requests_that_go_on_in_one_turn_should_each_keep_their_own_transaction()
    {
        await Task.WhenAll(Enumerable.Range(0, 8).Select(n => RunAsync($$"""
            await Maker.put('met{{n}}', {});
            await meet('turn', 8);
            await null;
            await Sale.put({ round: 'met', n: {{n}} });
            if ({{n}} % 2) throw new Error('odd');
            """)));
        Assert.Equal("[0,2,4,6]", await Node.ReadAsync("/Sale/?round=met&sort(n)&select(n)"));
        Assert.Equal("""["met0","met2","met4","met6"]""", await Node.ReadAsync("/Maker/?id==met*&select(id)"));
    }

    [Fact]
    public async Task A_failed_request_should_keep_only_what_it_wrote_in_a_transaction_of_its_own()
    {
        await RunAsync("await transaction(() => Sale.put({ round: 'own', n: 1 })); globalThis.late = meet('late', 2).then(() => Sale.put({ round: 'own', n: 2 })); fail()");
        Assert.Contains("rolled back", (await RunAsync("meet('late', 2); await late")).Text, StringComparison.Ordinal);
        Assert.Equal("[1]", await Node.ReadAsync("/Sale/?round=own&select(n)"));
        await Wait.UntilAsync(
            () => File.ReadAllText(Path.Combine(Node.Server.Root, "log", "hdb.log")).Contains("RangeError: out of stock at fail (lib/failing.js:2:8)", StringComparison.Ordinal), "the log names file and line");
    }

    [Fact]
    public async Task A_search_should_find_the_same_before_and_after_the_commit()
    {
        var random = new Random(19);
        for (var round = 0; round < 20; round++)
        {
            var writes = string.Concat(Enumerable.Range(0, 6).Select(_ => (Key: $"'s{random.Next(10)}'", N: random.Next(1000))).Select(write => random.Next(4) switch
            {
                0 => $"await Sale.delete({write.Key});",
                1 => $"await Sale.patch({write.Key}, {{ n: {{ __op__: 'add', value: {write.N} }} }});",
                _ => $"await Sale.put({write.Key}, {{ round: 's', n: {write.N} }});",
            }));
            var search = $"return Sale.search({{ conditions: [['round', 's']], select: ['id', 'n'], sort: {{ attribute: 'n', descending: true }}, offset: {random.Next(2)}, limit: {random.Next(1, 6)} }})";
            var before = await RunAsync(writes + search);
            Assert.Equal((200, (await RunAsync(search)).Text), (before.Status, before.Text));
        }
    }

    [Theory]
    [InlineData("Sale.put({ round: 'early' }); await transaction.commit(this)")]
    [InlineData("await transaction.commit(this); Sale.put({ round: 'early' })")]
    public async Task A_wish_for_confirmation_should_hold_before_and_after_an_early_commit(string code)
    {
        // This node has no peer that could confirm.
        Assert.Equal(400, (await Node.SendAsync("POST", "/Run", code, contentType: "text/plain", headers: ("X-Replicate-To", "*;confirm=1"))).Status);
        Assert.Equal("[]", await Node.ReadAsync("/Sale/?round=early"));
    }

    [Fact]
    public async Task A_long_answer_should_arrive_whole()
    {
        await RunAsync("for (let n = 0; n < 3000; n++) Sale.put({ round: 'long', n })");
        var found = await RunAsync("return Sale.search([['round', 'long']])");
        Assert.Equal(Enumerable.Range(0, 3000), found.Json!.AsArray().Select(sale => (int)sale!["n"]!).Order());
    }

    [Fact]
    public async Task Values_should_keep_their_types()
    {
        await RunAsync("Asset.put(1, { content: createBlob(new Response('é'.repeat(40000)).body, { type: 'text/html' }), any: [new Date(5), 2n ** 70n, Buffer.of(255), -Infinity] })");
        Assert.Equal("[5,true,\"ff\",true]", (await RunAsync("const { any } = await Asset.get(1); return [any[0].getTime(), any[1] === 2n ** 70n, any[2].toString('hex'), any[3] === -Infinity]")).Text);
        var blob = await RunAsync("return (await Asset.get(1)).content");
        Assert.Equal(("text/html", new string('é', 40000)), (blob.Header("Content-Type"), blob.Text));
    }

    [Theory]
    [InlineData("POST", "/New/", "{}", 401)]
    [InlineData("GET", "/Static", null, 401)]
    [InlineData("GET", "/Guestbook", null, 200)]
    [InlineData("POST", "/Guestbook", """{"polite":true}""", 200)]
    [InlineData("POST", "/Guestbook", """{"polite":false}""", 401)]
    [InlineData("DELETE", "/Guestbook", null, 401)]
    [InlineData("GET", "/Catalogue/?name=maker&select(name)", null, 200)]
    [InlineData("GET", "/Catalogue/?select(name,maker)", null, 401)]
    [InlineData("GET", "/Catalogue/?maker.name=Acme", null, 401)]
    [InlineData("GET", "/Catalogue/r.maker", null, 401)]
    [InlineData("QUERY", "/Catalogue/", """{"sort":{"attribute":["maker","name"]}}""", 401)]
    [InlineData("QUERY", "/Catalogue/r", "{}", 400)]
    [InlineData("GET", "/Catalogue/?name=Tea&explain()", null, 401)]
    [InlineData("QUERY", "/Catalogue/", """{"explain":true}""", 401)]
    [InlineData("GET", "/nothing", null, 404)]
    public async Task A_stranger_should_get_in_only_where_the_class_says_so(string method, string path, string? body, int status) =>
        Assert.Equal(status, (await Node.SendAsync(method, path, body, auth: null)).Status);

    [Fact]
    public async Task A_role_should_hold_for_the_classes_that_extend_its_table()
    {
        const string Clerk = "clerk:Abc1234!";
        var name = new { attribute_name = "name", read = true, insert = false, update = true };
        var product = new { read = true, insert = false, update = true, delete = false, attribute_permissions = new[] { name } };
        await Node.Server.CallAsync(new { operation = "add_role", role = "clerk", permission = new { data = new { tables = new Dictionary<string, object> { ["Product"] = product } } } });
        await Node.Server.CallAsync(new { operation = "add_user", role = "clerk", username = "clerk", password = "Abc1234!", active = true });
        await Node.DoAsync("PUT", "/Product/tea", """{"name":"Tea","cost":3}""");
        foreach (var path in new[] { "/Old/tea", "/New/tea", "/Old/?name=Tea", "/New/tea?select(id,name,cost)" })
            Assert.Equal("""{"id":"tea","name":"Tea"}""", (await Node.SendAsync("GET", path, auth: Clerk)).Text.Trim('[', ']'));
        foreach (var (method, path, body) in new[] { ("GET", "/New/?cost=3", null), ("GET", "/Static", null), ("PUT", "/Old/tea", """{"cost":0}"""), ("PUT", "/Old/new", "{}"), ("POST", "/New/", "{}") })
            Assert.Equal((path, 403), (path, (await Node.SendAsync(method, path, body, Clerk)).Status));
        await Node.SendAsync("PUT", "/Old/tea", """{"name":"Chai"}""", Clerk);
        Assert.Equal("""["Chai",3,"clerk"]""", await Node.ReadAsync("/New/tea?select([name,cost,owner])"));
        Assert.Equal("[]", await Node.ReadAsync("/Mine/?name=Chai|cost=3"));
        Assert.Equal("[]", (await Node.DoAsync("QUERY", "/Mine/", """{"operator":"or","conditions":[{"attribute":"name","value":"Chai"}]}""")).Text);
        Assert.Equal(400, (await Node.SendAsync("QUERY", "/Mine/", """{"where":[{"attribute":"name","value":"Chai"}]}""")).Status);
        Assert.Equal(403, (await Node.SendAsync("GET", "/Old/?name=Chai&explain()", auth: Clerk)).Status);
        Assert.Contains("records_read", await Node.ReadAsync("/Mine/?name=Chai&explain()"), StringComparison.Ordinal);
        Assert.Contains("records_read", (await Node.SendAsync("GET", "/Product/?name=Chai&explain()", auth: Clerk)).Text, StringComparison.Ordinal);
        await Node.DoAsync("DELETE", "/Mine/?name=Chai");
        Assert.Equal("3", await Node.ReadAsync("/Product/tea.cost"));
    }

    [Fact]
    public async Task A_put_through_a_class_should_keep_an_attribute_that_the_role_may_update_but_is_not_shown()
    {
        var rights = ((string[])["name", "cost"]).Select(name => new { attribute_name = name, read = name == "name", insert = false, update = true });
        var product = new { read = true, insert = false, update = true, delete = false, attribute_permissions = rights };
        var tables = new Dictionary<string, object> { ["Product"] = product };
        await Node.Server.CallAsync(new { operation = "add_role", role = "blind", permission = new { data = new { tables } } });
        await Node.Server.CallAsync(new { operation = "add_user", role = "blind", username = "blind", password = "Abc1234!", active = true });
        await Node.DoAsync("PUT", "/Product/pot", """{"name":"Pot","cost":7}""");
        await Node.SendAsync("PUT", "/Old/pot", """{"name":"Kettle"}""", "blind:Abc1234!");
        Assert.Equal("""["Kettle",7]""", await Node.ReadAsync("/Product/pot?select([name,cost])"));
    }

    [Fact]
    public async Task What_a_post_assigns_should_be_written_and_tags_should_follow()
    {
        await Node.DoAsync("PUT", "/Old/cup", """{"name":"Cup","stock":5}""");
        var tag = (await Node.DoAsync("GET", "/Old/cup")).Header("ETag")!;
        Assert.Equal(304, (await Node.SendAsync("GET", "/Old/cup", headers: ("If-None-Match", tag))).Status);
        await Node.DoAsync("POST", "/Old/cup", """{"sold":2}""");
        Assert.Equal(412, (await Node.SendAsync("PUT", "/Old/cup", "{}", headers: ("If-Match", tag))).Status);
        Assert.Equal("""{"name":"Cup","stock":3}""", await Node.ReadAsync("/Product/cup?select(name,stock,visits)"));
    }

    [Fact]
    public async Task Attributes_should_stay_data_whatever_their_names()
    {
        await Node.DoAsync("PUT", "/Product/odd", """{"get":1,"toJSON":2,"constructor":3,"status":302,"headers":{"location":"/"},"contentType":"text/html","data":"<b>"}""");
        foreach (var path in new[] { "/Old/odd", "/New/odd" }) Assert.Equal(await Node.ReadAsync("/Product/odd"), await Node.ReadAsync(path));
    }

    [Fact]
    public async Task Changes_of_a_table_should_reach_its_subscribers_and_its_caches()
    {
        await Node.DoAsync("PUT", "/Maker/m", """{"name":"first"}""");
        await using var reader = await EventReader.OpenAsync(Node, "/Names/m", null);
        Assert.Equal("FIRST", (string?)(await reader.NextAsync())["name"]);
        Assert.Contains("by first", await Node.ReadAsync("/Label/m"), StringComparison.Ordinal);
        await Node.DoAsync("PUT", "/Maker/m", """{"name":"second"}""");
        Assert.Equal("SECOND", (string?)(await reader.NextAsync())["name"]);
        await Wait.UntilAsync(async () => (await Node.ReadAsync("/Label/m")).Contains("by second", StringComparison.Ordinal), "the copy is made anew");
    }

    [Fact]
    public async Task A_rule_of_residency_should_be_asked_about_each_record()
    {
        await Node.DoAsync("PUT", "/Parcel/p", """{"zone":6}""");
        await Wait.UntilAsync(
            async () => (await Node.Server.CallAsync(new { operation = "residency_status" })).GetRawText().Contains("Shard 7 is not defined", StringComparison.Ordinal), "the rule's shard is named");
    }

    [Fact]
    public async Task Connect_should_get_the_messages_of_its_socket()
    {
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", SecuredNode.Basic("admin"));
        await socket.ConnectAsync(new Uri($"ws://{Shop.Address}:9926/Echo"), Cancellation);
        await socket.SendAsync("[1234567890123456789]"u8.ToArray(), WebSocketMessageType.Text, true, Cancellation);
        var buffer = new byte[100];
        foreach (var expected in new[] { "\"welcome\"", """{"echo":[1234567890123456789]}""" })
            Assert.Equal(expected, Encoding.UTF8.GetString(buffer, 0, (await socket.ReceiveAsync(buffer, Cancellation).WaitAsync(Wait.Deadline, Cancellation)).Count));
    }

    [Theory]
    [InlineData("export const a = 1;\nconst = 2;", "SyntaxError", "resources.js:2")]
    [InlineData("\n\nexport class A extends tables.Absent {}", "TypeError", "resources.js:3")]
    [InlineData("await null;\nthrow new Error('late');", "late", "resources.js:2")]
    [InlineData("import net from 'node:net';", "Cannot find module 'node:net'", "resources.js")]
    public async Task Code_that_cannot_load_should_be_refused_with_its_place(string code, string reason, string place)
    {
        using var archive = new MemoryStream();
        await using (var tar = new TarWriter(archive, leaveOpen: true))
            await tar.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, "resources.js") { DataStream = new MemoryStream(Encoding.UTF8.GetBytes(code)) }, Cancellation);
        var (status, body) = await Node.Server.RunAsync(new { operation = "deploy_component", project = "broken", payload = Convert.ToBase64String(archive.ToArray()), restart = true });
        Assert.Equal(400, status);
        Assert.Matches($"{reason}.*{place}", body.GetProperty("error").GetString());
    }

    private Task<RestAnswer> RunAsync(string code) => Node.SendAsync("POST", "/Run", code, contentType: "text/plain");
}
