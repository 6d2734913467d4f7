using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using CsvHelper;
using Harper.Host.Components.Parts;

namespace Harper.Host.CommandLine;

/// <summary><c>harper sql</c>: runs statements one after the other, up to the first that fails, and shows their answers as tables.</summary>
internal sealed partial class SqlCommand(NodeClient node, TextWriter output)
{
    /// <summary>More rows than these help nobody on a terminal.</summary>
    private const int MaxRowsOnTerminal = 1000;

    private DialectNote? _note;

    /// <summary>Null: the user has not chosen, and gets Harper's dialect.</summary>
    public string? Dialect { get; init; }

    public bool IsPostgres => Dialect is "postgres";

    public string? Database { get; init; }

    /// <summary>Takes what is no part of the result.</summary>
    public TextWriter Notes { get; init; } = TextWriter.Null;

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
        var values = new Option<string?>("--parameters") { Description = "The values of the placeholders ? or $1, as a JSON list" };
        var dialect = new Option<string?>("--dialect") { Description = "harper by default; postgres gives the same results as psql" };
        dialect.AcceptOnlyFromAmong("harper", "postgres");
        var database = new Option<string?>("--database") { Description = "The current database of the PostgreSQL dialect, by default data" };
        var command = new Command("sql", "Run SQL on a node, or open a shell for it.") { text, csv, values, dialect, database };
        command.SetAction((parsed, cancellation) => CommandFailure.GuardAsync(
            async () =>
            {
                using var node = NodeClient.Connect((string?)null);
                var sql = new SqlCommand(node, Console.Out)
                {
                    Json = parsed.WantsJson(),
                    Csv = parsed.GetValue(csv),
                    Width = () => Terminal.Width,
                    Dialect = parsed.GetValue(dialect),
                    Database = parsed.GetValue(database),
                    Notes = Console.Error,
                };
                if (sql is { Database: not null, IsPostgres: false })
                    throw new CommandFailure("--database needs --dialect postgres; otherwise write the table as database.table");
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

    /// <exception cref="CommandFailure">A statement failed. In Harper's dialect, those before it were carried out.</exception>
    public async Task RunAsync(string script, JsonElement? parameters, CancellationToken cancellation)
    {
        if (IsPostgres)
        {
            await RunPostgresAsync(script, parameters, cancellation).ConfigureAwait(false);
            return;
        }

        var statements = SqlScript.Split(script).Statements;
        if (statements.Count == 0) throw new CommandFailure("there is no statement, such as: harper sql \"SELECT * FROM dog\"");
        if (statements.Count > 1 && parameters is not null) throw new CommandFailure("--parameters serves one statement");
        foreach (var (index, statement) in statements.Index())
        {
            var call = new Dictionary<string, object> { ["operation"] = "sql", ["sql"] = statement };
            if (parameters is not null) call["parameters"] = parameters;
            try
            {
                if (Dialect is null) await (_note ??= new(node, Notes)).WriteIfDueAsync(call, cancellation).ConfigureAwait(false);
                await RunAsync(call, cancellation).ConfigureAwait(false);
            }
            catch (CommandFailure failure) when (statements.Count > 1 || NeedsPostgres(statement, failure))
            {
                var place = statements.Count > 1 ? $"statement {index + 1} of {statements.Count} failed, and those after it were not run: " : "";
                var hint = NeedsPostgres(statement, failure) ? "\n  Hint: Harper's dialect has no DDL or transactions. Add --dialect postgres." : "";
                throw new CommandFailure(place + failure.Message + hint);
            }
        }
    }

    private static bool NeedsPostgres(string statement, CommandFailure failure) => failure.Status == 400 && DdlOrTransaction().IsMatch(statement);

    [GeneratedRegex(@"^(\s|--.*\n)*(CREATE|ALTER|DROP|TRUNCATE|GRANT|REVOKE|BEGIN)\b", RegexOptions.IgnoreCase)]
    private static partial Regex DdlOrTransaction();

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
        if (Json) output.WriteLine(Terminal.Json(answer));
        else if (answer.ValueKind != JsonValueKind.Array)
            output.WriteLine(answer.Member("message").Text() is { } message ? Terminal.Printable(message) : OperationCommand.ToYaml(answer));
        else WriteTable(answer, Stopwatch.GetElapsedTime(began));
    }

    /// <summary>The script is one request, so that it can have transactions and settings.</summary>
    private async Task RunPostgresAsync(string script, JsonElement? parameters, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        JsonElement answer;
        try
        {
            var call = new { operation = "sql", postgres = script, database = Database ?? "data", parameters };
            answer = await node.RunAsync(call, cancellation).ConfigureAwait(false);
        }
        catch (CommandFailure failure) when (failure.Message.Contains("'sql' parameter is missing", StringComparison.Ordinal))
        {
            throw new CommandFailure("--dialect postgres needs a node of version 0.5.0 or later: upgrade the node, or use psql");
        }

        var elapsed = Stopwatch.GetElapsedTime(began);
        foreach (var notice in answer.Member("notices").Texts()) Notes.WriteLine(Terminal.Printable(notice));
        foreach (var result in answer.GetProperty("results").EnumerateArray())
        {
            var (columns, rows) = (result.GetProperty("columns"), result.GetProperty("rows"));
            if (columns.GetArrayLength() == 0) (Json || Csv ? Notes : output).WriteLine(result.Member("command").Text());
            else if (Json) output.WriteLine(Terminal.Json(rows));
            else if (Csv) WriteCsv(columns, rows);
            else WriteTable(rows, elapsed);
        }
    }

    private void WriteCsv(JsonElement columns, JsonElement rows)
    {
        var isTerminal = Width() is not null;
        var options = new CsvWriterOptions { Quoting = CsvQuoting.WhenNeededOrWhitespace, ValidateFieldCount = false };
        using var csv = CsvWriter.Create(output, options, leaveOpen: true);
        WriteLine(columns.EnumerateArray().Select(column => column.GetProperty("name")));
        foreach (var row in rows.EnumerateArray()) WriteLine(row.EnumerateObject().Select(column => column.Value));

        void WriteLine(IEnumerable<JsonElement> values)
        {
            foreach (var value in values)
            {
                var text = value.ValueKind is JsonValueKind.String or JsonValueKind.Null ? value.ToString() : value.GetRawText();
                csv.WriteField(isTerminal ? Terminal.Printable(text) : text);
            }

            csv.EndRecord();
        }
    }

    private void WriteTable(JsonElement rows, TimeSpan elapsed)
    {
        var width = Width();
        var time = width is null ? "" : $" in {elapsed.TotalMilliseconds:0} ms";
        var (count, most) = (rows.GetArrayLength(), width is null ? int.MaxValue : MaxRowsOnTerminal);
        var rest = count > most ? $"; the first {most} are shown, and {(IsPostgres ? "--csv prints" : "harper export saves")} all" : "";
        TextTable.Write([.. rows.EnumerateArray().Take(most)], output, width);
        output.WriteLine($"({Terminal.Counted(count, "row")}{time}{rest})");
    }
}
