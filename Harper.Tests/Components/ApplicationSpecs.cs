using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Components;

/// <summary>The application of docs/guides/applications.md as it stands there, the template, and resources in C#.</summary>
[Slow]
public sealed partial class ApplicationSpecs(OneNode fixture) : IClassFixture<OneNode>
{
    private const string Probe = """
        using Harper.Client;
        using Microsoft.Extensions.DependencyInjection;
        [Resource] public class Broken { public int Get() => throw new InvalidOperationException("secret"); }
        public record Cat(string Id, int Lives);
        public record Word(string Text);
        public class Setup : IApplicationSetup
        {
            public void Configure(IServiceCollection services, ApplicationInfo application) => services.AddSingleton(new Word(application.Variables["WORD"]));
        }
        [Resource("my/cats")] public class Cats(ITable<Cat> cats)
        {
            public IQuery<Cat> Get(int least, DayOfWeek? day = DayOfWeek.Monday) => cats.Where(cat => cat.Lives >= least);
            public async ValueTask<Cat?> GetAsync(string id, CancellationToken cancellation) => await cats.GetAsync(id, cancellation);
            public Task PutAsync(string id, Cat cat) => cats.UpsertAsync(cat with { Id = id });
        }
        [Resource(AllowAnonymous = true, AsSuperUser = true)] public class Open(ITable<Cat> cats, Word word, ResourceCall call)
        {
            public async Task<string> Get() { call.Status = 202; return $"{word.Text} {call.User ?? "nobody"} {await cats.CountAsync()}"; }
            public WeakReference? Delete() { AppContext.SetData("probe", new WeakReference(GetType().Assembly)); return null; }
            public async Task<string> Post()
            {
                await ((Func<Task>)AppContext.GetData("probe")!)();
                return await Get();
            }
        }
        [Resource] public class Mine(ITable<Cat> cats, ResourceCall call)
        {
            public async Task<string> Get() => $"{call.Claims?.GetProperty("lives")} {await cats.CountAsync()}";
        }
        """;

    private static readonly string Page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "guides", "applications.md"));

    private readonly ComponentNode _node = fixture.Node;

    [Theory]
    [InlineData("js")]
    [InlineData("csharp")]
    public async Task The_application_of_the_page_should_answer_as_the_page_says(string language)
    {
        static string Block(string kind) => Documents.Example.On("guides/applications.md").First(example => example.Language == kind).Text;
        var code = language == "js" ? new Application { ["resources.js"] = Block("js") } : Application.InCSharp(Block("csharp")).With("config.yaml", Block("yaml"));
        Assert.Null((await _node.DoAsync(code.With("schema.graphql", Block("graphql")).Deployment("kennel")))["warnings"]);

        var rows = Exchange().Matches(Page).Select(row => row.Groups).ToList();
        Assert.NotEmpty(rows);
        foreach (var row in rows) Assert.Equal(row[4].Value, await _node.AskAsync(row[2].Value, row[1].Value, row[3].Success ? row[3].Value : null));

        var each = LongRun.Scale(3, 25);
        await Task.WhenAll(Enumerable.Range(0, 20).Select(async _ =>
        {
            for (var i = 0; i < each; i++) Assert.StartsWith("200", await _node.AskAsync("/Birthday/rex", "POST", """{"gift":"a bone"}"""));
        }));
        Assert.Equal($"200 {2 + (20 * each)}", await _node.AskAsync("/Pet/rex.age"));
    }

    [Fact]
    public async Task The_template_should_run()
    {
        await _node.DoAsync(new { operation = "add_component", project = "notes" });
        Assert.StartsWith("COMPLETE", await _node.JobAsync(new { operation = "restart_service", service = "http_workers" }));
        await _node.AskAsync("/Note/", "POST", """{"topic":"work","text":"call"}""");
        Assert.Equal("""200 ["call"]""", await _node.AskAsync("/Topic/work"));
    }

    [Fact]
    public async Task An_application_should_find_and_call_the_classes_of_another()
    {
        await _node.DoAsync(new Application
        {
            ["schema.graphql"] = "type Book @table { isbn: ID @primaryKey }",
            ["resources.js"] = """
                class Shelf extends tables.Book {
                  async put(book) {
                    await super.put({ ...book, by: this.getCurrentUser().username });
                    if (book.torn) throw Object.assign(new Error('Torn'), { statusCode: 422 });
                  }
                }
                export const library = { shelf: Shelf };
                """,
        }.Deployment("library"));
        await _node.DoAsync(new Application
        {
            ["resources.js"] = """
                export class Reader extends Resource {
                  async get(target) {
                    const Shelf = server.resources.getMatch('library/shelf/a')?.Resource;
                    if (!Shelf) return 'closed';
                    delete target.select;
                    await Shelf.put('a', { at: new Date(5) }, this);
                    const refused = await Shelf.put('b', { torn: true }).catch((error) => error.statusCode);
                    return [Shelf.name, Shelf.primaryKey, refused, (await Shelf.get(target)).at.getTime(), await Shelf.search({}).map((book) => book.by).toArray()];
                  }
                }
                """,
        }.Deployment("reader"));
        Assert.Equal("""200 ["Shelf","isbn",422,5,["admin"]]""", await _node.AskAsync("/Reader/a?select(isbn)"));
        await _node.DoAsync(new { operation = "drop_component", project = "library" });
        Assert.Equal("200 \"closed\"", await _node.AskAsync("/Reader/a"));
    }

    [Fact, StartsProcesses]
    public async Task Dependencies_should_be_installed_except_the_original_itself()
    {
        const string description = """{"dependencies": {"harperdb": "file:absent.tgz", "word": "file:word"}}""";
        await _node.DoAsync(new Application
        {
            ["package.json"] = description, ["word/package.json"] = """{"name":"word","version":"1.0.0"}""", ["word/index.js"] = "module.exports = 'installed';",
            ["resources.js"] = "import { Resource } from 'harperdb'; import word from 'word'; export class Installed extends Resource { get() { return word; } }",
        }.Deployment("needy"));
        Assert.Equal("200 \"installed\"", await _node.AskAsync("/Installed"));
        Assert.Equal(description, (string?)(await _node.DoAsync(new { operation = "get_component_file", project = "needy", file = "package.json" }))["message"]);
    }

    [Fact]
    public async Task A_class_should_get_a_new_key_for_each_record_that_it_upserts_without_one()
    {
        const string source = """
            using Harper.Client;

            public sealed class Entry { public long Id { get; set; } }

            [Resource]
            public sealed class Diary(ITable<Entry> entries)
            {
                public async Task<int> GetAsync()
                {
                    await entries.UpsertAsync(new Entry());
                    await entries.UpsertAsync(new Entry());
                    return await entries.CountAsync();
                }
            }
            """;
        await _node.DoAsync(Application.InCSharp(source).With("s.graphql", "type Entry @table { id: Long @primaryKey }").Deployment("diary"));
        Assert.Equal("200 2", await _node.AskAsync("/Diary"));
    }

    [Fact]
    public async Task A_class_should_get_its_arguments_and_rights_finish_its_requests_and_leave_memory_when_it_is_replaced()
    {
        var app = Application.InCSharp(Probe).With("config.yaml", "dotnetResource: {files: bin/*.dll}\nloadEnv: {files: [.env.local, .env]}\nroles: {files: roles.yaml}")
            .With(".env", "WORD=one").With("roles.yaml", "guest: {super_user: false}\nvet: {data: {Cat: {read: true, insert: true, update: true}}}")
            .With("s.graphql", """type Cat @table @rows(read: "lives = $claims.lives") { id: ID @primaryKey lives: Int }""");
        await _node.DoAsync(app.Deployment("probe"));
        await _node.DoAsync(new { operation = "add_user", role = "guest", username = "guest", password = SecuredNode.Password, active = true });
        foreach (var (method, path, body, user, answer) in ((string, string, string?, string?, string)[])
        [
            ("PUT", "/my/cats/tom", """{"id":"x","lives":9}""", "admin", "204"), ("PUT", "/my/cats/tom", """{"lives":"many"}""", "admin", "400"), ("PUT", "/my/cats/tom", null, "admin", "400"),
            ("GET", "/my/cats/tom", null, "admin", """200 {"id":"tom","lives":9}"""), ("GET", "/my/cats/?least=9", null, "admin", """200 [{"id":"tom","lives":9}]"""),
            ("GET", "/my/cats/felix", null, "admin", "404"), ("GET", "/my/cats/", null, "admin", "400"), ("GET", "/my/cats/?least=1&day=never", null, "admin", "400"),
            ("DELETE", "/my/cats/tom", null, "admin", "405"), ("GET", "/my/cats/tom", null, null, "401"), ("GET", "/my/cats/tom", null, "guest", "403"),
            ("GET", "/Open", null, null, "202 \"one nobody 1\""), ("GET", "/Broken", null, "admin", "500 \"Error: secret (Kennel.cs:3)\""),
            ("GET", "/Broken", null, "guest", "500 \"Error: The application failed"), ("DELETE", "/Open", null, null, "404"),
        ])
            Assert.StartsWith(answer, await _node.AskAsync(path, method, body, user));

        await KeepsTheRuleUnlessItIsSuperUserAsync();
        var library = (WeakReference)AppContext.GetData("probe")!;
        AppContext.SetData("probe", new Func<Task>(() => _node.DoAsync(app.With(".env.local", "WORD=two").Deployment("probe"))));
        Assert.Equal("202 \"one admin 1\"", await _node.AskAsync("/Open", "POST"));
        await _node.RefusesAsync(app.With(".env", "").Deployment("probe"), 400, "(Kennel.cs:8)");
        await _node.RefusesAsync(Application.InCSharp("[Harper.Client.Resource] public class A(Uri uri) { public Uri Get() => uri; }").Deployment("probe"), 400, "System.Uri");
        Assert.Equal("202 \"two admin 1\"", await _node.AskAsync("/Open"));
        await Wait.UntilAsync(() =>
        {
            GC.Collect();
            return !library.IsAlive;
        }, "the first version is unloaded");
    }

    private async Task KeepsTheRuleUnlessItIsSuperUserAsync()
    {
        var key = (await _node.DoAsync(new { operation = "create_api_key", name = "vet", role = "vet", claims = new { lives = 7 } }))["key"];
        foreach (var (path, body, answer) in ((string, string?, string)[])
        [
            ("/my/cats/kit", """{"id":"x","lives":7}""", "^204"), ("/my/cats/tom", """{"id":"x","lives":7}""", "^403"), ("/my/cats/tom", null, "^404"),
            ("/my/cats/?least=0", null, """^200 .{"id":"kit","lives":7}.$"""), ("/Mine", null, "^200 \"7 1\""), ("/Open", null, "^202 .*vet 2\""),
        ])
            Assert.Matches(answer, await _node.AskAsync(path, body is null ? "GET" : "PUT", body, user: null, headers: ("Authorization", $"Bearer {key}")));
        await _node.DoAsync(new { operation = "sql", sql = "DELETE FROM data.Cat WHERE id = 'kit'" });
    }

    [GeneratedRegex(@"^\| `([A-Z]+) (/\S+)` \| (?:`(.+?)` )?\| `(.+)` \|$", RegexOptions.Multiline)]
    private static partial Regex Exchange();
}
