using System.Text.Json;
using Harper.Actors.Operations.Logs;
using Harper.Core.Membership;
using Harper.Host;
using Harper.Host.CommandLine;
using Harper.Host.Composition;
using Harper.Host.Configuration;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.CommandLine;

/// <summary><c>harper sql</c>, <c>harper logs</c>, and the questions of a first start.</summary>
public sealed class TerminalCommandSpecs(CommandNode fixture) : IClassFixture<CommandNode>
{
    [Theory]
    [InlineData("a; b", "a|b", false)]
    [InlineData("a ';' `;` [;] \";\"; -- c; d\n/* ; */", "a ';' `;` [;] \";\"", true)]
    [InlineData("a 'it''s;'; b 'it\\'s;';", "a 'it''s;'|b 'it\\'s;'", true)]
    [InlineData("a 'C:\\'; b;", "a 'C:\\'|b", true)]
    [InlineData("a 'open;", "a 'open;", false)]
    public void A_script_should_be_cut_only_at_the_semicolons_between_statements(string script, string statements, bool isClosed) =>
        Assert.Equal((statements, isClosed), (string.Join('|', SqlScript.Split(script).Statements), SqlScript.Split(script).IsClosed));

    [Fact]
    public async Task Statements_should_run_up_to_the_first_that_fails_and_answer_in_tables_that_steer_no_terminal()
    {
        await fixture.Node.DoAsync("""{"operation": "create_table", "table": "cat", "primary_key": "id"}""");
        var (code, said) = await SqlAsync(
            "INSERT INTO cat (id, name) VALUES (1, '猫\e[2J'), (20, NULL); SELECT id, name FROM cat; SELECT nope(); DELETE FROM cat", width: null);
        Assert.Equal(1, code);
        Assert.StartsWith(
            "inserted 2 of 2 records\nid │ name\n───┼────────────\n 1 │ 猫\\u001b[2J\n20 │ null\n(2 rows)\n"
            + "harper: statement 3 of 4 failed",
            said,
            StringComparison.Ordinal);
        Assert.Contains("id   │ 20\nname │ null\n", (await SqlAsync("SELECT id, name FROM cat", width: 10)).Said, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("select * from ", "dog `my dogs` shop.item")]
    [InlineData("select * from shop.i", "item")]
    [InlineData("select * from dog where na", "name")]
    [InlineData("select * from dog d where d.", "id name `order`")]
    [InlineData("sel", "SELECT")]
    public void The_shell_should_complete_what_fits_the_place(string text, string words)
    {
        var known = new SqlWords(JsonElement.Parse("""
            {"data": {"dog": {"attributes": [{"attribute": "id"}, {"attribute": "name"}, {"attribute": "order"}, {"attribute": "a\u001b"}]}, "my dogs": {}},
             "shop": {"item": {"attributes": [{"attribute": "nature"}]}}}
            """));
        Assert.Equal(words, string.Join(' ', known.Matching(text, text.Length).Words));
    }

    [Theory]
    [InlineData("create table bird (id int primary key)", true)]
    [InlineData("SELECT 1; DROP TABLE bird", true)]
    [InlineData("SELECT created FROM", false)]
    public async Task A_statement_that_needs_the_PostgreSQL_dialect_should_name_its_option(string script, bool isNamed)
    {
        var (code, said) = await SqlAsync(script, width: null);
        Assert.Equal((1, isNamed), (code, said.Contains("Add --dialect postgres", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_refusal_should_be_the_same_sentence_when_csv_is_asked_for()
    {
        const string Wrong = "SELECT \"no, pe\"() FROM";
        var asCsv = await fixture.RunAsync(async (node, said) =>
        {
            await new SqlCommand(node, said) { Csv = true }.RunAsync(Wrong, null, default);
            return 0;
        });
        Assert.Equal((1, (await SqlAsync(Wrong, width: null)).Said), asCsv);
    }

    [Fact]
    public async Task Logs_should_follow_and_show_each_entry_once()
    {
        var path = fixture.Folder.Below("hdb.log");
        Task AddAsync(string message) => File.AppendAllTextAsync(path, $"2090-01-01T00:00:00.000Z [main/0] [warn] [Spec]: followed {message}\n");
        await AddAsync("one");
        await AddAsync("two");
        using var end = new CancellationTokenSource();
        using var said = new StringWriter();
        var output = TextWriter.Synchronized(said);
        string Said()
        {
            lock (output) return said.ToString();
        }
        var (read, wanted) = (LogsCommand.FromFile(path), new ReadLogArguments(null, null, null, null, 0, 1, Descending: true));
        var following = LogsCommand.FollowAsync(read, wanted, await LogsCommand.ShowAsync(read, wanted, false, output), false, output, output, end.Token);
        await AddAsync("three");
        await Wait.UntilAsync(() => Said().Contains("three", StringComparison.Ordinal), "the next entry");
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => following);
        Assert.Equal("2090-01-01T00:00:00.000Z warn   [Spec] followed two\n2090-01-01T00:00:00.000Z warn   [Spec] followed three\n", Said());
    }

    [Fact]
    public async Task Logs_should_read_the_log_of_a_node_elsewhere()
    {
        using var node = NodeClient.Connect(fixture.Target);
        var wanted = new ReadLogArguments("notify", null, null, "is running", 0, 5, Descending: true);
        await Wait.UntilAsync(async () =>
            await LogsCommand.ShowAsync(LogsCommand.FromNode(node, default), wanted, true, TextWriter.Null) is not null, "the greeting");
    }

    [Fact]
    public async Task A_first_start_without_an_administrator_should_leave_no_folder_and_ask_until_the_answers_serve()
    {
        var root = fixture.Folder.Below("new");
        var loader = new HarperConfigLoader(new Dictionary<string, string> { ["ROOTPATH"] = root }, []);
        var failure = await Assert.ThrowsAsync<HostStartException>(() => HarperHost.StartAsync(loader, TextWriter.Null, TextWriter.Null, default));
        Assert.Equal((HostStartException.NoAdministrator, false), (failure.ExitCode, Directory.Exists(root)));

        var token = new JoinToken(new Uri("wss://one:9933"), null, new string('0', 32)).Text;
        var typed = new Queue<string>(["junk", token, "", "two", "", "", "a", "b", " pass", " pass"]);
        var questions = new FirstQuestions(TextWriter.Null, _ => typed.TryDequeue(out var answer) ? answer : null);
        var answers = questions.Ask(loader, loader.Load().Config!);
        var answered = new HarperConfigLoader(new Dictionary<string, string> { ["ROOTPATH"] = root }, [.. answers.Select(one => $"--{one.Key}={one.Value}")]);
        Assert.Equal(("two", token, ("admin", " pass")), (answered.Load().Config!.NodeName, answered.JoinToken, answered.FirstAdministrator));
        Assert.Throws<HostStartException>(() => questions.Ask(loader, loader.Load().Config!));
    }

    private Task<(int Code, string Said)> SqlAsync(string script, int? width) => fixture.RunAsync(async (node, said) =>
    {
        await new SqlCommand(node, said) { Width = () => width }.RunAsync(script, null, default);
        return 0;
    });
}
