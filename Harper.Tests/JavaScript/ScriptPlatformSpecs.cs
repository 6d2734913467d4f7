using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using Harper.Tests.Components;
using Harper.Tests.Support;
using MessagePack;
using Xunit;

namespace Harper.Tests.JavaScript;

/// <summary>A node in this process with one isolate for each application, which may fetch from the node's own address.</summary>
public sealed class OneScriptNode : IAsyncLifetime
{
    internal ComponentNode Node { get; } = new(Loopback.TakePrefix() + ".1", "--JAVASCRIPT_MAXISOLATES=1", "--JAVASCRIPT_MAXRUNTIME=50s");

    public async ValueTask InitializeAsync() => await Node.StartAsync($"--JAVASCRIPT_ALLOWEDNETWORKS=[\"{Node.Address}\"]");

    public ValueTask DisposeAsync() => Node.DisposeAsync();
}

/// <summary>Modules, the parts of Node.js and the interface of resources behave as authors know them from the original.</summary>
[Slow]
public sealed class ScriptPlatformSpecs(OneScriptNode fixture) : IClassFixture<OneScriptNode>
{
    private readonly ComponentNode _node = fixture.Node;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("cases")]
    [InlineData("streams")]
    [StartsProcesses]
    public async Task One_script_should_print_the_same_here_as_in_Node_js(string script)
    {
        var folder = Path.Combine(ScriptNode.Folder, "likeness");
        await _node.DoAsync(new { operation = "deploy_component", package = folder });
        var expected = await Shell.RunAsync(
            folder, $"""node --no-deprecation --input-type=module -e "console.log(await (await import('./{script}.mjs')).run())" """);
        var seen = await _node.AskAsync($"/Likeness/{script}");
        Assert.StartsWith("200 ", seen);
        var different = expected.Split('\n').Zip(seen[4..].Split('\n')).Where(pair => pair.First != pair.Second);
        Assert.True(expected == seen[4..], string.Concat(different.Select(pair => $"\nNode.js: {pair.First}\nhere:    {pair.Second}")));
    }

    [Fact]
    public async Task A_fetch_should_send_a_long_body_unchanged_after_a_redirect()
    {
        await DeployAsync("redirecting", $$"""
            server.http((request, next) => request.pathname === '/moved' ? Response.redirect('http://{{_node.Address}}:9926/Last', 307) : next(request));
            export class Last extends Resource { allowCreate() { return true; } post(text) { return text.slice(-2); } }
            export class Redirected extends Resource {
                async get() {
                    const body = Buffer.alloc(2 << 20, 'a'), headers = { 'content-type': 'text/plain' };
                    const sent = fetch('http://{{_node.Address}}:9926/moved', { method: 'POST', body, headers });
                    body.fill('b');
                    return (await sent).json();
                }
            }
            """);

        Assert.Equal("200 \"aa\"", await _node.AskAsync("/Redirected"));
    }

    [Fact]
    public async Task A_fetch_should_send_the_URL_and_the_headers_that_it_was_given()
    {
        using var server = new TcpListener(IPAddress.Parse(_node.Address), 0);
        server.Start();
        await DeployAsync("sending", $$"""
            const url = 'http://{{server.LocalEndpoint}}/e?a=%7e%41|#h', headers = { 'content-type': 'text/csv' };
            export class Send extends Resource { async get() { return (await fetch(url, { method: 'POST', headers })).url; } }
            """);

        var asking = _node.AskAsync("/Send");
        using var client = await server.AcceptTcpClientAsync(Cancellation);
        using var request = new StreamReader(client.GetStream());
        var head = new List<string>();
        while (await request.ReadLineAsync(Cancellation) is { Length: > 0 } line) head.Add(line);
        await client.GetStream().WriteAsync("HTTP/1.1 204 OK\r\nConnection: close\r\n\r\n"u8.ToArray(), Cancellation);

        Assert.Equal("POST /e?a=%7e%41| HTTP/1.1", head[0]);
        Assert.Contains("Content-Type: text/csv", head);
        Assert.EndsWith("%41|\"", await asking, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("import './setup.mjs';\nimport lib, { seen as also } from './lib.cjs';\nconst result = [lib.seen, also];", """["set","set"]""")]
    [InlineData("import './setup.cjs'; import * as lib from './lib.cjs'; const result = lib.seen;", "\"set\"")]
    [InlineData("import result from 'two-builds';", """["browser","patched",{},"function"]""")]
    [InlineData("import result from 'needs-a-window';", "\"main\"")]
    [InlineData("import result from 'mine/own';", "\"own\"")]
    [InlineData("import result from './requires.cjs';", """[1,2,"ERR_REQUIRE_ASYNC_MODULE"]""")]
    [InlineData("import { late } from './circle.cjs'; export const mark = 1; const result = late();", "1")]
    public async Task Modules_should_be_found_and_run_as_their_authors_expect(string imports, string expected)
    {
        await _node.DoAsync(new Application
        {
            ["resources.js"] = imports + "\nexport class Result extends Resource { get() { return result; } }",
            ["package.json"] = """{"name": "mine", "exports": {"./own": "./own.mjs"}}""",
            ["own.mjs"] = "export default 'own';",
            ["setup.mjs"] = "process.env.MARK = 'set';",
            ["setup.cjs"] = "process.env.MARK = 'set';",
            ["lib.cjs"] = "exports.seen = process.env.MARK;",
            ["modern.mjs"] = "export default 1; export const two = 2;",
            ["circle.cjs"] = "const all = require('./resources.js'); exports.late = () => all.mark;",
            ["waits.mjs"] = "await 0;",
            ["requires.cjs"] = """
                module.exports = [require('./modern.mjs').default, require('./modern.mjs').two];
                try { require('./waits.mjs'); } catch (error) { module.exports.push(error.code); }
                """,
            ["node_modules/two-builds/package.json"] = """{"browser": {"./index.js": "./web.js", "./part": "./patched.js", "tty": false, "crypto": false}}""",
            ["node_modules/two-builds/index.js"] = "require('net');",
            ["node_modules/two-builds/web.js"] = "module.exports = ['browser', require('./part.js'), require('tty'), typeof require('crypto').createHash];",
            ["node_modules/two-builds/part.js"] = "require('net');",
            ["node_modules/two-builds/patched.js"] = "module.exports = 'patched';",
            ["node_modules/needs-a-window/package.json"] = """{"main": "main.js", "browser": "page.js"}""",
            ["node_modules/needs-a-window/main.js"] = "module.exports = 'main';",
            ["node_modules/needs-a-window/page.js"] = "module.exports = window.thing;",
        }.Deployment("modules"));
        Assert.Equal("200 " + expected, await _node.AskAsync("/Result"));
    }

    [Fact]
    public async Task An_import_of_a_name_that_a_CommonJS_module_lacks_should_fail_the_deployment() => await _node.RefusesAsync(
        new Application { ["resources.js"] = "import { b } from './lib.cjs';", ["lib.cjs"] = "exports.a = 1;" }.Deployment("lacking"), 400, "export named 'b'");

    [Fact]
    public async Task A_module_that_was_stopped_while_it_loaded_should_never_pass_for_whole()
    {
        const string stopsOnce = "if (globalThis.stops) { globalThis.stops = false; for (;;); }";
        await using var node = await new ComponentNode(Loopback.TakePrefix() + ".1").StartAsync("--JAVASCRIPT_MAXISOLATES=1", "--JAVASCRIPT_MAXRUNTIME=500");
        await node.DoAsync(new Application
        {
            ["resources.js"] = """
                import { createRequire } from 'node:module';
                export class Load extends Resource {
                    async get(target) {
                        globalThis.stops = target.has('stops');
                        return { ...(this.getId() === 'common' ? createRequire(import.meta.url)('./half.cjs') : await import('./half.mjs')) };
                    }
                }
                """,
            ["half.cjs"] = $"exports.a = 1; const circle = require('./circle.cjs'); {stopsOnce} exports.b = 2; exports.c = circle();",
            ["circle.cjs"] = "const half = require('./half.cjs'); module.exports = () => half.b + 1;",
            ["half.mjs"] = $"export const a = 1; {stopsOnce} export const b = 2, c = 3;",
        }.Deployment("half"));

        foreach (var kind in (string[])["common", "modern"])
        {
            Assert.Matches("^503 .*maxRunTime", await node.AskAsync($"/Load/{kind}?stops"));
            await node.UntilAsync($"/Load/{kind}", """200 {"a":1,"b":2,"c":3}""");
        }
    }

    [Theory]
    [InlineData("gzip")]
    [InlineData("deflate")]
    [InlineData("br")]
    public async Task A_fetched_answer_whose_packed_content_is_cut_should_fail(string coding)
    {
        using var packed = new MemoryStream();
        const CompressionMode packing = CompressionMode.Compress;
        using (Stream packer = coding == "gzip" ? new GZipStream(packed, packing)
            : coding == "br" ? new BrotliStream(packed, packing) : new ZLibStream(packed, packing))
        {
            packer.Write("the whole text"u8);
        }
        using var server = new TcpListener(IPAddress.Parse(_node.Address), 0);
        server.Start();
        await DeployAsync(
            "fetching", $"export class Fetch extends Resource {{ async get() {{ return (await fetch('http://{server.LocalEndpoint}/')).text(); }} }}");

        Assert.Equal("200 \"the whole text\"", await FetchAsync(packed.ToArray()));
        Assert.Matches("^500 .*fetch failed.*cut", await FetchAsync(packed.ToArray()[..^1]));

        async Task<string> FetchAsync(byte[] body)
        {
            var asking = _node.AskAsync("/Fetch");
            using var client = await server.AcceptTcpClientAsync(Cancellation);
            using var request = new StreamReader(client.GetStream());
            while (await request.ReadLineAsync(Cancellation) is { Length: > 0 }) continue;
            var head = $"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Encoding: {coding}\r\nContent-Length: {body.Length}\r\n\r\n";
            await client.GetStream().WriteAsync((byte[])[.. Encoding.ASCII.GetBytes(head), .. body], Cancellation);
            return await asking;
        }
    }

    [Fact]
    public async Task A_resource_should_serve_its_own_content_type_and_a_value_that_cannot_be_sent_should_write_nothing()
    {
        await DeployAsync("pictures", """
            export class Picture extends Resource {
                get() { return this.getId() && { status: 200, headers: { 'content-type': 'image/png' }, body: 'pixels' }; }
                async post({ id, raw }) { await tables.Shot.put({ id }); return raw ? { contentType: 'image/png', data: 'pixels' } : { id }; }
            }
            """, "type Shot @table @export { id: ID @primaryKey }");
        await _node.DoAsync(Application.InCSharp("[Harper.Client.Resource] public class Bytes { public byte[] Get() => [65]; }").Deployment("bytes"));
        Task<string> AskAsync(string path, string? body = null) => _node.AskAsync(path, body is null ? "GET" : "POST", body, headers: ("Accept", "image/png"));

        Assert.Equal(("200 pixels", "404 null", "200 A"), (await AskAsync("/Picture/1"), await AskAsync("/Picture/"), await AskAsync("/Bytes")));
        Assert.Equal("200 pixels", await AskAsync("/Picture/", """{"id":"kept","raw":true}"""));
        foreach (var path in (string[])["/Picture/", "/Shot/"]) Assert.StartsWith("406", await AskAsync(path, """{"id":"refused"}"""));
        Assert.StartsWith("406", await AskAsync("/Shot/"));
        Assert.Equal("""200 [{"id":"kept"}]""", await _node.AskAsync("/Shot/"));
    }

    [Fact]
    public async Task A_class_should_set_within_nested_objects_read_the_body_of_a_delete_and_show_a_miss_of_its_cache()
    {
        await DeployAsync("jars", """
            export class Jar extends tables.Jar {
                post() { this.lid.set('colour', 'blue'); this.lid.parts[0].set('set', 1); this.lid.seal.set = 2; }
                async delete() { return { said: await this.getContext().data }; }
            }
            tables.Copy.sourcedFrom({ get: (id) => ({ id }) });
            """, "type Jar @table { id: ID @primaryKey } type Copy @table @export { id: ID @primaryKey }");
        await _node.AskAsync("/Jar/j", "PUT", """{"lid":{"parts":[{}],"seal":{}}}""");

        Assert.Equal("204", await _node.AskAsync("/Jar/j", "POST", "{}"));
        Assert.Equal("""200 {"id":"j","lid":{"parts":[{"set":1}],"seal":{"set":2},"colour":"blue"}}""", await _node.AskAsync("/Jar/j"));
        Assert.Equal("""200 {"said":{"why":"empty"}}""", await _node.AskAsync("/Jar/j", "DELETE", """{"why":"empty"}"""));
        Assert.Equal("200 {}", await _node.AskAsync("/Jar/j", "DELETE"));
        foreach (var timing in (string[])[@"^db;dur=[\d.]+, miss$", @"^db;dur=[\d.]+$"])
        {
            using var answer = await _node.SendAsync("GET", "/Copy/c");
            Assert.Matches(timing, string.Join(", ", answer.Headers.GetValues("Server-Timing")));
        }
    }

    [Theory]
    [InlineData("/Mirror.msgpack", null)]
    [InlineData("/Mirror/1.msgpack", "1")]
    public async Task A_socket_should_speak_the_content_type_that_its_path_ends_with(string path, string? id)
    {
        await DeployAsync("mirror", """
            export class Mirror extends Resource {
                async *connect(messages) { for await (const message of messages) yield [this.getId(), message.text, message.bytes]; }
            }
            """);
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", NodeProcess.Basic("admin", SecuredNode.Password).ToString());
        await socket.ConnectAsync(new Uri($"ws://{_node.Address}:9926{path}"), Cancellation);
        var message = new Dictionary<string, object> { ["text"] = "é", ["bytes"] = new byte[] { 0xff } };
        await socket.SendAsync(MessagePackSerializer.Serialize(message), WebSocketMessageType.Binary, true, Cancellation);

        var answer = new byte[100];
        var received = await socket.ReceiveAsync(answer, Cancellation);
        Assert.Equal(MessagePackSerializer.Serialize<object?[]>([id, "é", message["bytes"]]), answer[..received.Count]);
    }

    private async Task DeployAsync(string project, string code, string? schema = null)
    {
        var application = new Application { ["resources.js"] = code };
        await _node.DoAsync((schema is null ? application : application.With("schema.graphql", schema)).Deployment(project));
    }
}
