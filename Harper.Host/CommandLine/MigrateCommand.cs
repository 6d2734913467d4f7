using System.CommandLine;
using Harper.Migrate;

namespace Harper.Host.CommandLine;

/// <summary><c>harper migrate</c>: moves a database from a running PostgreSQL.</summary>
internal sealed class MigrateCommand
{
    private readonly Option<string?> _from = new("--from") { Description = "The source, a PostgreSQL database: postgres://user@host:5432/database" };
    private readonly Option<string?> _to = new("--to") { Description = "The target, an empty database: postgres://user@node1:5432,node2:5432/database" };
    private readonly Option<bool> _check = new("--check") { Description = "Only list what would be refused or would behave differently" };
    private readonly Option<bool> _cutover = new("--cutover") { Description = "Wait for the last change, set the sequences, compare all rows, and finish" };
    private readonly Option<bool> _noCompare = new("--no-compare") { Description = "With --cutover: skip the comparison" };
    private readonly Option<bool> _reverse = new("--reverse") { Description = "With --cutover: make the source follow the target, to allow --fallback" };
    private readonly Option<string?> _reverseUrl = new("--reverse-url") { Description = "With --reverse: how the source reaches the target; default: --to" };
    private readonly Option<bool> _fallback = new("--fallback") { Description = "Return to the source after --cutover --reverse" };
    private readonly Option<bool> _abort = new("--abort") { Description = "Remove the migration's slot, publication and subscription from the source" };
    private readonly Option<string[]> _exclude = new("--exclude") { Description = "An object to leave out, such as public.cache. Can be repeated" };
    private readonly Option<string> _pgDump = new("--pg-dump") { Description = "The program that dumps the schema", DefaultValueFactory = _ => "pg_dump" };

    public Command Create()
    {
        var command = new Command("migrate", "Copy a database from a running PostgreSQL, follow its changes, and cut over.")
        {
            _from, _to, _check, _cutover, _noCompare, _reverse, _reverseUrl, _fallback, _abort, _exclude, _pgDump,
        };

        // The parser's error would quote a misplaced URL with its password.
        command.TreatUnmatchedTokensAsErrors = false;
        command.SetAction((parsed, cancellation) => CommandFailure.GuardAsync(() => RunAsync(parsed, cancellation), Console.Error));
        return command;
    }

    private static void Print(string text) => Console.Out.WriteLine(string.Join(Environment.NewLine, text.Split('\n').Select(Terminal.Printable)));

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        if (ProblemOf(parsed) is { } problem) throw new CommandFailure($"{problem} harper help migrate explains the command.");
        try
        {
            await StartAsync(parsed, cancellation).ConfigureAwait(false);
            return 0;
        }
        catch (Exception failure) when (Failures.IsExpected(failure))
        {
            throw new CommandFailure(Failures.Describe(failure));
        }
    }

    private string? ProblemOf(ParseResult parsed)
    {
        if (parsed.UnmatchedTokens is [['-', ..] flag, ..]) return $"There is no option {flag.Split('=', ':')[0]}.";
        if (parsed.UnmatchedTokens.Count > 0) return "Each value needs an option before it, such as --from or --to.";
        Option<bool>[] actions = [_check, _cutover, _fallback, _abort];
        if (actions.Count(action => parsed.GetValue(action)) > 1) return "Choose one of --check, --cutover, --fallback and --abort.";
        if ((parsed.GetValue(_reverse) || parsed.GetValue(_noCompare)) && !parsed.GetValue(_cutover)) return "--reverse and --no-compare need --cutover.";
        return parsed.GetValue(_reverseUrl) is not null && !parsed.GetValue(_reverse) ? "--reverse-url needs --reverse." : null;
    }

    private Task StartAsync(ParseResult parsed, CancellationToken cancellation)
    {
        if (parsed.GetValue(_abort) && parsed.GetValue(_to) is null) return Migration.AbortAsync(UrlOf(_from), Print, cancellation);
        var migration = new Migration(UrlOf(_from), UrlOf(_to), Print) { Excluded = parsed.GetValue(_exclude) ?? [], PgDump = parsed.GetValue(_pgDump)! };
        if (parsed.GetValue(_check)) return migration.CheckAsync(cancellation);
        if (parsed.GetValue(_abort)) return migration.AbortAsync(cancellation);
        if (parsed.GetValue(_fallback)) return migration.FallBackAsync(cancellation);
        if (!parsed.GetValue(_cutover)) return migration.RunAsync(cancellation);
        var reverse = parsed.GetValue(_reverse) ? UrlOf(parsed.GetValue(_reverseUrl) is null ? _to : _reverseUrl) : null;
        return migration.CutOverAsync(compares: !parsed.GetValue(_noCompare), reverse, cancellation);

        ServerUrl UrlOf(Option<string?> option) => new(parsed.GetValue(option) ?? "", option.Name);
    }
}
