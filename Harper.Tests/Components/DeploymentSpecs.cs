using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json.Nodes;
using Harper.Tests.Interop;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Components;

/// <summary>Proves R-CMP-02 and R-CMP-03: the parts of a component, and that a deployment is whole or nothing.</summary>
[Slow]
public sealed class DeploymentSpecs(OneNode fixture) : IClassFixture<OneNode>
{
    private const string AllParts = "static: {files: web/**}\nroles: {files: roles.yaml}\ndataLoader: {files: 'data/*.{json,yaml}'}\ndotnetResource: {files: '*.dll'}\n";

    private readonly ComponentNode _node = fixture.Node;

    [Fact]
    public async Task The_next_version_should_patch_exactly_the_records_whose_loaded_values_no_user_has_touched()
    {
        const string Schema = "type Sown @table @export { id: ID @primaryKey  v: Int  born: Date  days: [Date]  made: Float @createdTime }";
        Task<System.Text.Json.Nodes.JsonNode> DeployAsync(string records) => _node.DoAsync(new Application
        {
            ["config.yaml"] = "dataLoader: {files: d.yaml}", ["s.graphql"] = Schema, ["d.yaml"] = $"table: Sown\nrecords: [{records}]",
        }.Deployment("sown"));
        const string Typed = "born: 1700000000000, days: ['2020-01-01'], made: 5, code: !!str 12, big: 12345678901234567890, debt: -12345678901234567890";
        await DeployAsync($"{{id: a, v: 1, {Typed}}}, {{id: b, v: 1}}, {{id: c, v: 1, zip: '1.1'}}, {{id: 7, v: 1}}, {{x: 1, v: 0}}");
        await _node.AskAsync("/Sown/b", "PATCH", """{"age":9}""");
        await _node.AskAsync("/Sown/c", "PATCH", """{"zip":"1.01"}""");
        await _node.AskAsync("/Sown/7", "DELETE");

        var next = await DeployAsync(
            $"{{id: a, v: 2, {Typed}}}, {{id: a, v: 3}}, {{id: b, v: 2, age: 3}}, {{id: c, v: 2, zip: '1.1'}}, {{id: '7', v: 1}}, {{v: 0, x: 1}}");

        Assert.Matches("(?s)repeat an earlier key.*replace stored ones", $"{next["warnings"]}");
        Assert.Equal("""200 [{"id":"a","v":2},{"id":"b","v":2},{"id":"c","v":1}]""", await _node.AskAsync("/Sown/?v=gt=0&select(id,v)"));
        Assert.Equal("""200 {"code":"12","big":12345678901234567890,"debt":-12345678901234567890}""", await _node.AskAsync("/Sown/a?select(code,big,debt)"));
        Assert.Equal("200 [0]", await _node.AskAsync("/Sown/?v=0&select(v)"));
    }

    [Fact]
    public async Task The_last_definition_of_a_role_should_hold_at_every_load_and_a_hidden_file_be_named()
    {
        var application = new Application
        {
            ["config.yaml"] = "roles: {files: '*.yml'}\nstatic: {files: 'web/{en,de}/**'}", ["s.graphql"] = "type Twice @table { id: ID @primaryKey }",
            ["a.yml"] = "twice: {data: {Twice: {delete: true, read: true}}}", ["b.yml"] = "twice: {data: {Twice: {read: true}}}",
            ["web/en/twice.txt"] = "", ["web/de/twice.txt"] = "",
        };
        for (var load = 0; load < 2; load++)
        {
            Assert.Matches("(?s)hides another file.*replaces an earlier", $"{(await _node.DoAsync(application.Deployment("twice")))["warnings"]}");
            var role = (await _node.DoAsync(new { operation = "list_roles" })).AsArray().Single(each => $"{each!["role"]}" == "twice");
            Assert.False((bool)role!["permission"]!["data"]!["tables"]!["Twice"]!["delete"]!);
        }
    }

    [Theory]
    [InlineData("config.yaml", "static: [\n", "config.yaml: line")]
    [InlineData("config.yaml", "static: {files: ../../**}", "leads out of the component")]
    [InlineData("more.graphql", "type {", "more.graphql: line 1")]
    [InlineData("z.graphql", "type Item @table { other: ID @primaryKey }", "cannot become 'other'")]
    [InlineData("code.dll", "no library", "code.dll: ")]
    [InlineData("roles.yaml", "clerk: {data: {Missing: {read: true}}}", "roles.yaml: role 'clerk'")]
    [InlineData("roles.yaml", "super_user: {super_user: false}", "only alter_role changes")]
    [InlineData("data/b.json", """{"table":"Item","records":[{"id":"b","price":"much"}]}""", "data/b.json: ")]
    [InlineData("../outside.txt", "x", "no path within a component")]
    public async Task A_version_that_fails_in_any_part_should_change_nothing_for_clients(string file, string text, string reason)
    {
        var good = Application.Saying("shop", "one").With("schema.graphql", "type Item @table @export { id: ID @primaryKey }");
        var version = (string?)(await _node.DoAsync(good.Deployment("shop")))["version"];
        var next = Application.Saying("shop", "two").With("config.yaml", AllParts).With("roles.yaml", "clerk: {data: {Item: {read: true}}}")
            .With("schema.graphql", "type Item @table @sealed @export(name: \"Ware\") { id: ID @primaryKey price: Int! } type Cart @table @export { id: ID @primaryKey }")
            .With("data/a.json", """{"table":"Item","records":[{"id":"a","price":1}]}""");

        await _node.RefusesAsync(next.With(file, text).Deployment("shop"), 400, reason);

        Assert.Equal("200 one", await _node.AskAsync("/shop.txt"));
        Assert.Equal("204", await _node.AskAsync("/Item/x", "PUT", """{"colour":"red"}"""));
        foreach (var path in (string[])["/Item/a", "/Ware/", "/Cart/"]) Assert.StartsWith("404", await _node.AskAsync(path));
        Assert.DoesNotContain("clerk", await _node.TryAsync(new { operation = "list_roles" }));
        Assert.Equal(version, (string?)(await _node.StatusAsync("shop"))["nodes"]![0]!["version"]);
        Assert.Equal("one", await File.ReadAllTextAsync(_node.Folder.Below("hdb/components/shop/web/shop.txt")));
        await Wait.UntilAsync(() => Directory.GetDirectories(_node.Folder.Below("hdb/deployments/shop")).Length == 1, "one copy is left");
    }

    [Fact]
    public async Task A_start_should_run_the_last_version_that_worked_and_finish_a_deployment_that_was_cut_off()
    {
        var reload = new { operation = "restart_service", service = "http" };
        foreach (var name in (string[])["edited", "cut"]) await _node.DoAsync(Application.Saying(name, "one").Deployment(name));
        await _node.DoAsync(new { operation = "set_component_file", project = "edited", file = "web/edited.txt", payload = "two" });
        await _node.DoAsync(new { operation = "set_component_file", project = "edited", file = "a.graphql", payload = "type {" });
        Assert.True((bool)(await _node.DoAsync(new { operation = "get_status" }))["restartRequired"]!);
        Assert.Matches("^ERROR .*edited: a.graphql: line 1", await _node.JobAsync(reload));

        await _node.StopAsync();
        var state = JsonNode.Parse(await File.ReadAllTextAsync(_node.Folder.Below("hdb/deployments/cut/state.json")))!;
        state["IsPublishing"] = true;
        await File.WriteAllTextAsync(_node.Folder.Below("hdb/deployments/cut/state.json"), state.ToJsonString());
        Directory.Delete(_node.Folder.Below("hdb/components/cut/web"), recursive: true);
        await _node.StartAsync();

        Assert.Equal(("200 one", "200 one"), (await _node.AskAsync("/edited.txt"), await _node.AskAsync("/cut.txt")));
        Assert.True(File.Exists(_node.Folder.Below("hdb/components/cut/web/cut.txt")));
        Assert.Equal("error", (string?)(await _node.StatusAsync("edited"))["nodes"]![0]!["status"]);
        await _node.DoAsync(new { operation = "drop_component", project = "edited", file = "a.graphql" });
        Assert.StartsWith("COMPLETE", await _node.JobAsync(reload));
        Assert.Equal("200 two", await _node.AskAsync("/edited.txt"));
        Assert.False((bool)(await _node.DoAsync(new { operation = "get_status" }))["restartRequired"]!);
    }

    [Fact]
    public async Task A_table_should_lose_its_path_with_its_component_and_keep_its_records()
    {
        var app = new Application { ["s.graphql"] = "type Kept @table @export { id: ID @primaryKey }" };
        await _node.DoAsync(app.Deployment("kept"));
        await _node.AskAsync("/Kept/a", "PUT", "{}");
        foreach (var change in (object[])
            [app.With("config.yaml", "rest: false").Deployment("kept"), Application.Saying("kept", "").Deployment("kept"), new { operation = "drop_component", project = "kept" }])
        {
            await _node.DoAsync(change);
            Assert.Equal("404 Not found", await _node.AskAsync("/Kept/a"));
            await _node.DoAsync(app.Deployment("kept"));
            Assert.Equal("""200 {"id":"a"}""", await _node.AskAsync("/Kept/a"));
        }
    }

    [Theory]
    [InlineData("roles.yaml", "roles: {files: roles.yaml}")]
    [InlineData("web/usual.txt", "static: {files: web/**}")]
    [InlineData(".env", "loadEnv: {files: .env}")]
    public async Task A_well_known_file_that_no_part_names_should_get_a_warning_with_the_line_that_it_lacks(string file, string line)
    {
        var app = new Application { ["s.graphql"] = "type Usual @table { id: ID @primaryKey }", [file] = "usual: {super_user: false}" };
        Assert.Contains($"is not used: add '{line}' to config.yaml", await WarningsAsync("rest: true"));
        Assert.Equal("", await WarningsAsync(line));
        Assert.Equal("", await WarningsAsync($"{line.Split(':')[0]}: false"));

        async Task<string> WarningsAsync(string config) =>
            string.Concat((await _node.DoAsync(app.With("config.yaml", config).Deployment("usual")))["warnings"]?.AsArray().Select(one => (string?)one) ?? []);
    }

    [Fact]
    public async Task A_first_page_that_another_component_hides_should_be_named_with_the_way_to_show_it()
    {
        static Application Site(string text, string place) => new()
        {
            ["config.yaml"] = $"static:\n  files: web/**\n  urlPath: {place}", ["web/index.html"] = text,
            ["web/harper/LICENSE"] = "", ["web/harper/auth.d.ts"] = "", ["web/harper/error.d.ts"] = "",
        };
        await _node.DoAsync(Site("one", "both").Deployment("site1"));
        var warning = (string?)Assert.Single((await _node.DoAsync(Site("two", "both").Deployment("site2")))["warnings"]!.AsArray());
        Assert.Matches("'site1' serves /both, /both/, /both/index.html and 3 more too.* hides what 'site2' has.*'urlPath: site2'", warning);

        Assert.Null((await _node.DoAsync(Site("two", "site2").Deployment("site2")))["warnings"]);
        Assert.Equal(("200 one", "200 two"), (await _node.AskAsync("/both/"), await _node.AskAsync("/site2/")));
    }

    [Fact]
    public async Task What_is_not_served_should_be_named()
    {
        var app = Application.Saying("named", "x").With("config.yaml", "static: {files: web, maxAge: 3}\nfastifyRoutes: {files: r/*}\njsResources: {files: a.js}\nroles: {files: none}");
        var link = new UstarTarEntry(TarEntryType.SymbolicLink, "web/link.txt") { LinkName = Application.Saying("s", "x").WriteTo(_node.Folder.Below("private")) + "/web/s.txt" };
        var answer = await _node.DoAsync(new { operation = "deploy_component", project = "named", payload = app.Pack(link) });
        Assert.Equal(
        [
            "web/link.txt: links and devices are left out", "config.yaml: 'static.maxAge' is not served by this node", "config.yaml: 'fastifyRoutes' is not served by this node",
            "config.yaml: 'jsResources' is not served by this node; did you mean jsResource?", "config.yaml: 'roles.files' matches no file",
        ], answer["warnings"]!.AsArray().Select(warning => (string?)warning));
        Assert.StartsWith("404", await _node.AskAsync("/link.txt"));
        Assert.Contains("'named' serves /named.txt too", await _node.TryAsync(Application.Saying("named", "y").Deployment("named2")));
        await _node.RefusesAsync(new Application { ["readme"] = "x" }.Deployment("named"), 400, "is this a valid component?");
        Assert.Equal("200 x", await _node.AskAsync("/named.txt"));
    }

    [Fact]
    public async Task An_archive_that_is_cut_anywhere_should_be_refused()
    {
        var whole = Application.Saying("whole", "x").With("web/more.txt", "y").Pack();
        foreach (var length in Enumerable.Range(1, (whole.Length - 1024) / 256).Select(part => part * 256))
            await _node.RefusesAsync(new { operation = "deploy_component", project = "whole", payload = whole[..length] }, 400, "not a whole tar");
    }

    [Fact]
    public async Task Loaded_records_should_follow_their_file_unless_a_user_has_touched_them()
    {
        static object Seeds(string word, params string[] ids) => new Application
        {
            ["config.yaml"] = AllParts, ["s.graphql"] = "type Seed @table @export { id: ID @primaryKey password: String sown: Date }",
            ["data/seeds.yaml"] = "table: Seed\nrecords:\n" + string.Concat(ids.Select(id => $"- {{id: {id}, password: {word}, sown: 2020-03-01}}\n")),
            ["roles.yaml"] = "gardener: {data: {Seed: {read: true, attributes: {password: {read: true}}}}}",
        }.Deployment("seeds");

        await _node.DoAsync(Seeds("one", "a", "b", "c"));
        await _node.AskAsync("/Seed/b", "PATCH", """{"password":"mine"}""");
        await _node.AskAsync("/Seed/c", "DELETE");
        await _node.AskAsync("/Seed/d", "PUT", """{"password":"mine"}""");
        await _node.DoAsync(Seeds("one", "a", "b", "c"));
        await _node.DoAsync(Seeds("two", "a", "b", "c", "d", "e"));

        await _node.DoAsync(new { operation = "add_user", role = "gardener", username = "gardener", password = SecuredNode.Password, active = true });
        Assert.Equal(
            """200 [{"id":"a","password":"two"},{"id":"b","password":"mine"},{"id":"d","password":"mine"},{"id":"e","password":"two"}]""", await _node.AskAsync("/Seed/", user: "gardener"));
        Assert.StartsWith("403", await _node.AskAsync("/Seed/a", "DELETE", user: "gardener"));
    }

    [Fact]
    public async Task Static_files_should_be_served_as_browsers_expect()
    {
        var script = string.Concat(Enumerable.Repeat("0123456789", 200));
        await _node.DoAsync(new Application
        {
            ["config.yaml"] = "static: {files: {source: dist/**, ignore: '**/*.map'}, urlPath: ., extensions: [html], fallthrough: false, notFound: {file: dist/index.html, statusCode: 200}}",
            ["dist/index.html"] = "home", ["dist/über uns.html"] = "about", ["dist/a~1.js"] = script, ["dist/.env"] = "secret", ["dist/a.map"] = "secret",
        }.Deployment("spa"));
        Task<string> AskAsync(params (string, string)[] headers) => _node.AskAsync("/spa/a~1.js", user: null, headers: headers);

        using var head = await _node.SendAsync("HEAD", "/spa/a~1.js");
        Assert.Equal(("text/javascript", 2000), (head.Content.Headers.ContentType!.MediaType, head.Content.Headers.ContentLength));
        Assert.Equal("304", await AskAsync(("If-None-Match", head.Headers.ETag!.Tag)));
        Assert.Equal("412", await AskAsync(("If-Match", "\"other\"")));
        Assert.Equal("206 234", await AskAsync(("Range", "bytes=2-4"), ("Accept-Encoding", "gzip"), ("If-Range", head.Headers.ETag.Tag)));
        Assert.Equal("206 89", await AskAsync(("Range", "bytes=-2")));
        Assert.Equal("416", await AskAsync(("Range", "bytes=2000-")));
        Assert.Equal("200 " + script, await AskAsync(("Range", "bytes=2-4"), ("If-Range", "\"other\"")));
        foreach (var accepted in (string[])["gzip, br", "gzip, br;q=0"])
        {
            using var packed = await _node.SendAsync("GET", "/spa/a~1.js", headers: ("Accept-Encoding", accepted));
            var bytes = await packed.Content.ReadAsStreamAsync();
            using var text = new StreamReader(accepted == "gzip, br" ? new BrotliStream(bytes, CompressionMode.Decompress) : new GZipStream(bytes, CompressionMode.Decompress));
            Assert.Equal(script, await text.ReadToEndAsync());
            Assert.NotEqual(head.Headers.ETag, packed.Headers.ETag);
        }
        Assert.Equal("200 about", await _node.AskAsync("/spa/über uns"));
        foreach (var path in (string[])["", "some/route", ".env", "a.map", "..%2Fconfig.yaml"]) Assert.Equal("200 home", await _node.AskAsync("/spa/" + path));
    }

    [Fact, StartsProcesses]
    public async Task A_component_should_come_from_a_folder_a_repository_an_archive_or_bytes()
    {
        var folder = Application.Saying("source", "tagged").WriteTo(_node.Folder.Below("source"));
        const string commit = "git init -q && git add . && git -c user.name=spec -c user.email=spec@localhost commit -qm one && git tag v1";
        using (var git = Processes.Start(new ProcessStartInfo("sh", ["-c", commit]) { WorkingDirectory = folder })) await git.WaitForExitAsync();
        Application.Saying("source", "edited").WriteTo(folder);
        var packed = (string)(await _node.DoAsync(new { operation = "deploy_component", package = folder }))["version"]!;
        await File.WriteAllBytesAsync(folder + ".tgz", Convert.FromBase64String((string)(await _node.DoAsync(new { operation = "package_component", project = "source" }))["payload"]!));

        var history = Directory.CreateDirectory(_node.Folder.Below("hdb/components/source/.git")).FullName;
        await _node.DoAsync(new { operation = "deploy_component", package = $"git+file://{folder}#v1", install_command = "printf ', built' >> web/source.txt" });
        await _node.RefusesAsync(new { operation = "deploy_component", package = $"git+file://{folder}#v2" }, 400, "git fetch ended with");
        await _node.RefusesAsync(new { operation = "deploy_component", package = folder, install_command = "sleep 60", install_timeout = 50 }, 504, "install_timeout");
        Assert.Equal("200 tagged, built", await _node.AskAsync("/source.txt"));
        Assert.True(Directory.Exists(history));
        Assert.Equal(packed, (string?)(await _node.DoAsync(new { operation = "deploy_component", package = $"file:{folder}.tgz" }))["version"]);

        using var client = new HttpClient { DefaultRequestHeaders = { Authorization = NodeProcess.Basic("admin", SecuredNode.Password) } };
        var call = new Dictionary<string, object?> { ["operation"] = "deploy_component", ["project"] = "source", ["payload"] = Application.Saying("source", "bytes").Pack() };
        using var answer = await client.PostAsync($"http://{_node.Address}:9925/", new ByteArrayContent(CborValue.Encode(call)) { Headers = { ContentType = new("application/cbor") } });
        Assert.Equal("200 bytes", await _node.AskAsync("/source.txt"));
    }
}
