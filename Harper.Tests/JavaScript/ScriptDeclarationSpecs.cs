using System.Text;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.JavaScript;

/// <summary>What code declares while it loads, and what it is told that it cannot have.</summary>
public sealed class ScriptDeclarationSpecs(OneScriptNode fixture) : IClassFixture<OneScriptNode>
{
    private const string Jars = "type Jar @table @export { id: ID @primaryKey grams: Int kilos: Float @computed @indexed }";

    private readonly ComponentNode _node = fixture.Node;

    [Fact]
    public async Task A_function_should_compute_an_attribute_for_every_reader_and_a_new_one_should_replace_it()
    {
        await DeployAsync("jars", "tables.Jar.setComputedAttribute('kilos', (jar) => { const unit = 1000; return jar.grams / unit; });", Jars);
        await _node.AskAsync("/Jar/a", "PUT", """{"grams":500}""");
        Assert.Equal("""200 [{"id":"a","kilos":0.5}]""", await _node.AskAsync("/Jar/?kilos=0.5&select(id,kilos)"));
        var search = new { operation = "search_by_value", table = "Jar", attribute = "kilos", value = 0.5, get_attributes = (string[])["kilos"] };
        Assert.Equal("""200 [{"kilos":0.5}]""", await _node.TryAsync(search));

        await DeployAsync("jars", """
            tables.Jar.setComputedAttribute('kilos', function ({ grams }) { return Math.ceil(grams / 1000); });
            export class Weight extends Resource { async get() { return (await tables.Jar.get('a')).kilos; } }
            """, Jars);
        Assert.Equal("200 1", await _node.AskAsync("/Weight"));
        Assert.Equal(("200 []", """200 ["a"]"""), (await _node.AskAsync("/Jar/?kilos=0.5"), await _node.AskAsync("/Jar/?kilos=1&select(id)")));
    }

    [Theory]
    [InlineData("'kilos', (jar) => jar.grams / unit",
        "resources.js:2: setComputedAttribute for Jar.kilos: the function runs apart from the application, so it cannot use unit")]
    [InlineData("'kilos', (jar) => ({ unit }).unit", "cannot use unit")]
    [InlineData("'kilos', (jar) => jar.ounces", "reads ounces")]
    [InlineData("'kilos', (jar) => Object.values(jar)", "must name each attribute")]
    [InlineData("'kilos', async (jar) => jar.grams", "async")]
    [InlineData("'grams', (jar) => 1", "declares grams as @computed")]
    [Slow]
    public Task A_function_that_could_not_compute_should_fail_the_deployment(string arguments, string reason) =>
        _node.RefusesAsync(Files($"const unit = 1000;\ntables.Jar.setComputedAttribute({arguments});", Jars).Deployment("jars"), 400, reason);

    [Fact]
    public async Task Parameters_of_a_path_should_reach_the_target_and_the_most_exact_path_should_answer()
    {
        var warnings = await DeployAsync("paths", """
            export class Part extends Resource {
                static path = '/shop/:id/part/:part';
                get(to) { return [this.getId(), to.part, to.get('q'), this.getContext().url]; }
            }
            export class Rest extends Resource { static path = 'shop/*rest'; get({ rest }) { return { rest }; } }
            export class Shown extends Resource { get(target) { return { target }; } }
            class Kept extends tables.Shelf {}
            export { Kept as '/room/:room/shelf/:id', Kept as 'Shelf/:id/never' };
            """, "type Shelf @table @export { id: Int @primaryKey }");

        Assert.Equal("""200 ["a/b","7","x","/shop/a%2Fb/part/7?q=x"]""", await _node.AskAsync("/shop/a%2Fb/part/7?q=x"));
        Assert.Equal(("""200 {"rest":"a/part/7/8"}""", """200 {"rest":""}"""), (await _node.AskAsync("/shop/a/part/7/8"), await _node.AskAsync("/shop")));
        Assert.Equal("204", await _node.AskAsync("/room/hall/shelf/3", "PUT", "{}"));
        Assert.Equal(("""200 {"id":3}""", "404 Not found"), (await _node.AskAsync("/Shelf/3"), await _node.AskAsync("/room/hall/shelf/")));
        Assert.StartsWith("401", await _node.AskAsync("/room/hall/shelf/3", user: null));
        Assert.Contains("\"/shop/{id}/part/{part}\"", await _node.AskAsync("/openapi"));
        Assert.Contains("\"search\":\"a=1\"", await _node.AskAsync("/Shown/?a=1"));
        Assert.Contains("/Shelf/:id/never is never reached", warnings);
    }

    [Fact]
    public async Task A_class_with_a_path_of_its_own_should_still_guard_the_table_of_its_name()
    {
        await DeployAsync("safes", "export class Safe extends tables.Safe { static path = 'safes'; get() { return 'locked'; } }",
            "type Safe @table @export { id: ID @primaryKey }");
        Assert.Equal(("200 \"locked\"", "200 \"locked\""), (await _node.AskAsync("/safes/a"), await _node.AskAsync("/Safe/a")));
    }

    [Fact]
    public async Task A_type_without_a_key_should_be_left_out_if_its_table_has_a_key_of_its_own()
    {
        await _node.DoAsync(new { operation = "create_table", table = "Coded", primary_key = "code" });
        await _node.DoAsync(new { operation = "create_table", table = "Numbered", primary_key = "id" });
        const string Types = "type Coded @table @export { code: ID } type Numbered @table @export { size: Int } type Fresh @table @export { size: Int }";
        foreach (var round in (int[])[1, 2])
        {
            var warnings = await DeployAsync("keyless", $"export class Round extends Resource {{ get() {{ return {round}; }} }}", Types);
            Assert.All(["Coded", "Numbered"], table => Assert.Contains($"the table {table} exists with a key of its own", warnings));
            Assert.Equal(($"200 {round}", "200 []"), (await _node.AskAsync("/Round"), await _node.AskAsync("/Fresh/")));
            Assert.StartsWith("404", await _node.AskAsync("/Numbered/"));
        }
    }

    [Fact]
    public async Task A_content_type_of_the_application_should_be_read_and_written_at_its_tables()
    {
        await DeployAsync("lines", """
            contentTypes.set('text/x-line', {
                serialize: (line) => `${line.id}=${line.text}`,
                async *serializeStream(lines) { for await (const line of lines) yield `${line.id};`; },
                deserialize: (bytes) => ({ text: bytes.toString() }),
            });
            """, "type Line @table @export { id: ID @primaryKey }");
        using var client = new HttpClient { DefaultRequestHeaders = { Authorization = NodeProcess.Basic("admin", SecuredNode.Password) } };
        using var body = new StringContent("one", Encoding.UTF8, "text/x-line");
        using var put = await client.PutAsync($"http://{_node.Address}:9926/Line/a", body, TestContext.Current.CancellationToken);
        Task<string> AskAsync(string path, string accept) => _node.AskAsync(path, headers: ("Accept", accept));

        Assert.Equal(("200 a=one", "200 a;"), (await AskAsync("/Line/a", "text/x-line"), await AskAsync("/Line/", "text/x-line")));
        Assert.Equal("""200 {"id":"a","text":"one"}""", await AskAsync("/Line/a", "text/x-line;q=0.5, application/json"));
        Assert.StartsWith("401", await _node.AskAsync("/Line/a", user: null, headers: ("Accept", "text/x-line")));
    }

    [Fact]
    public async Task A_deployment_that_fails_should_name_all_that_the_application_lacks()
    {
        var answer = await _node.TryAsync(new Application
        {
            ["config.yaml"] = "jsResource:\n  files: resources.js\nfastifyRoutes:\n  files: routes/*.js\n",
            ["resources.js"] = "import net from 'node:net';\nimport { createCipheriv, createHash } from 'node:crypto';\nimport './more.js';\nimport 'pack';",
            ["more.js"] = "import fs from 'fs';\nexport const later = () => fs.watch('.');\nserver.ws(() => {});\n// server.socket",
            ["node_modules/pack/index.js"] = "require('tls');\ntry { require('dns'); } catch {}\nexports.rare = () => require('dgram');",
        }.Deployment("lacking"));

        Assert.StartsWith("400", answer);
        string[] lacks =
        [
            "resources.js:1: the module 'node:net'", "resources.js:2: createCipheriv of 'node:crypto'", "more.js:2: watch of 'fs'", "more.js:3: server.ws",
            "node_modules/pack/index.js:1: the module 'tls'", "'fastifyRoutes' is not served",
        ];
        Assert.All(lacks, lack => Assert.Contains(lack, answer));
        Assert.DoesNotMatch("createHash|server.socket|dns|dgram", answer);
    }

    [Fact]
    public async Task A_deployment_that_loads_should_warn_of_what_would_fail_later_and_a_replaced_getUser_should_let_nobody_in()
    {
        var warnings = await DeployAsync("later", """
            import crypto from 'node:crypto';
            const usual = server.getUser;
            server.getUser = (name, ...rest) => (name === 'guest' ? { role: { permission: { super_user: true } } } : usual(name, ...rest));
            export class Later extends Resource { async get() { return (await server.getUser('admin')).username; } post() { return crypto.sign(); } }
            """);

        Assert.Contains("resources.js:3: the replacement of server.getUser serves this application's own calls only", warnings);
        Assert.Contains("resources.js:4: sign of 'node:crypto' is not available", warnings);
        Assert.Equal("200 \"admin\"", await _node.AskAsync("/Later"));
        Assert.StartsWith("401", await _node.AskAsync("/Later", user: "guest"));
    }

    [Fact]
    [Slow]
    public async Task TypeScript_should_run_without_a_build_and_its_errors_should_name_the_lines_of_the_source()
    {
        var application = new Application
        {
            ["resources.ts"] = """
                import { Resource, type User } from 'harper';
                import { Box, Size, Unused } from './lib/box.js';
                export class Typed extends Resource {
                    get(): unknown[] { return [new Box<Size>(Size.Large).held, `a
                  b` satisfies string]; }
                    post(user?: User | Unused) { return new Box(user!).fail(); }
                }
                """,
            ["lib/box.ts"] = """
                export enum Size { Small, Large }
                export interface Unused {
                    name: string;
                }
                export class Box<T> {
                    constructor(public readonly held: T) {}

                    // The next line is the ninth.
                    fail(): never { throw new Error('boxed'); }
                }
                """,
        };
        await _node.DoAsync(application.Deployment("typed"));

        Assert.Equal("""200 [1,"a\n  b"]""", await _node.AskAsync("/Typed"));
        Assert.StartsWith("500", await _node.AskAsync("/Typed", "POST", "{}"));
        string Log() => File.ReadAllText(_node.Host.Config.Logging.Path);
        await Wait.UntilAsync(() => Log().Contains("(lib/box.ts:9:") && Log().Contains("(resources.ts:6:"), "the log names both lines", seen: Log);
        await _node.RefusesAsync(application.With("lib/box.ts", "\nlet size: = 1;").Deployment("typed"), 400, "at lib/box.ts:2:");
        await _node.RefusesAsync(application.With("lib/box.ts", "\nexport namespace Size { export const Large = 1; }").Deployment("typed"), 400, "A namespace");
    }

    private static Application Files(string code, string? schema) =>
        schema is null ? new() { ["resources.js"] = code } : new() { ["resources.js"] = code, ["schema.graphql"] = schema };

    /// <returns>The warnings.</returns>
    private async Task<string> DeployAsync(string project, string code, string? schema = null) =>
        string.Join('\n', (await _node.DoAsync(Files(code, schema).Deployment(project)))["warnings"]?.AsArray().Select(one => (string?)one) ?? []);
}
