using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using Harper.Host.Components.Parts;

namespace Harper.Host.CommandLine;

/// <summary><c>harper sql</c>: runs statements one after the other, up to the first that fails, and shows their answers as tables.</summary>
internal sealed class SqlCommand(NodeClient node, TextWriter output)
{
    /// <summary>More rows than these help nobody on a terminal.</summary>
    private const int MaxRowsOnTerminal = 1000;

    public bool Json { get; init; }

    public bool Csv { get; init; }

    /// <summary>Gives the width of the terminal; null: the output is none.</summary>
    public Func<int?> Width { get; init; } = () => null;

    public static Command Create()
    {
        var text = new Argument<string?>("STATEMENTS")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "In quotes, with ; between them. @FILE reads a file. Without them, standard input, or on a terminal a shell",
        };
        var csv = new Option<bool>("--csv") { Description = "Answer in CSV" };
        var values = new Option<string?>("--parameters") { Description = "The values of the placeholders ?, as a JSON list" };
        var command = new Command("sql", "Run SQL on a node, or open a shell for it.") { text, csv, values };
        command.SetAction((parsed, cancellation) => CommandFailure.GuardAsync(
            async () =>
            {
                using var node = NodeClient.Connect((string?)null);
                var sql = new SqlCommand(node, Console.Out) { Json = parsed.WantsJson(), Csv = parsed.GetValue(csv), Width = () => Terminal.Width };
                if (sql.Json && sql.Csv) throw new CommandFailure("give either --json or --csv");
                var given = parsed.GetValue(text);
                if (given is null && Terminal.CanAsk) return await new SqlShell(node, sql).RunAsync().ConfigureAwait(false);
                var script = given is null or "-" or ['@', ..] ? OperationArguments.ReadText(given?.TrimStart('@') ?? "-", Console.OpenStandardInput) : given;
                var parameters = parsed.GetValue(values) is { } list ? OperationArguments.ValueOf("parameters", "list", list) : (JsonElement?)null;
                await sql.RunAsync(script, parameters, cancellation).ConfigureAwait(false);
                return 0;
            },
            Console.Error));
        return command;
    }

    /// <exception cref="CommandFailure">A statement failed. Those before it were carried out.</exception>
    public async Task RunAsync(string script, JsonElement? parameters, CancellationToken cancellation)
    {
        var statements = SqlScript.Split(script).Statements;
        if (statements.Count == 0) throw new CommandFailure("there is no statement, such as: harper sql \"SELECT * FROM dog\"");
        if (statements.Count > 1 && parameters is not null) throw new CommandFailure("--parameters serves one statement");
        foreach (var (index, statement) in statements.Index())
        {
            var call = new Dictionary<string, object> { ["operation"] = "sql", ["sql"] = statement };
            if (parameters is not null) call["parameters"] = parameters;
            try
            {
                await RunAsync(call, cancellation).ConfigureAwait(false);
            }
            catch (CommandFailure failure) when (statements.Count > 1)
            {
                throw new CommandFailure($"statement {index + 1} of {statements.Count} failed, and those after it were not run: {failure.Message}");
            }
        }
    }

    private async Task RunAsync(Dictionary<string, object> call, CancellationToken cancellation)
    {
        if (Csv)
        {
            using var bytes = new MemoryStream();
            await node.DownloadAsync(call, bytes, cancellation, "text/csv").ConfigureAwait(false);
            var lines = System.Text.Encoding.UTF8.GetString(bytes.ToArray()).TrimEnd('\r', '\n');
            output.WriteLine(Width() is null ? lines : string.Join('\n', lines.Split(["\r\n", "\n"], StringSplitOptions.None).Select(Terminal.Printable)));
            return;
        }
        var began = Stopwatch.GetTimestamp();
        var answer = await node.RunAsync(call, cancellation).ConfigureAwait(false);
        var width = Width();
        var time = width is null ? "" : $" in {Stopwatch.GetElapsedTime(began).TotalMilliseconds:0} ms";
        if (Json) output.WriteLine(Terminal.Json(answer));
        else if (answer.ValueKind != JsonValueKind.Array)
            output.WriteLine(answer.Member("message").Text() is { } message ? Terminal.Printable(message) : OperationCommand.ToYaml(answer));
        else
        {
            var (count, most) = (answer.GetArrayLength(), width is null ? int.MaxValue : MaxRowsOnTerminal);
            TextTable.Write([.. answer.EnumerateArray().Take(most)], output, width);
            output.WriteLine($"({Terminal.Counted(count, "row")}{time}{(count > most ? $"; the first {most} are shown, and harper export saves all" : "")})");
        }
    }
}
