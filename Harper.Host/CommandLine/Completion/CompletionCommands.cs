using System.CommandLine;
using System.Text.Json;
using Harper.Core.Configuration;
using Harper.Core.Operations.Manual;

namespace Harper.Host.CommandLine.Completion;

/// <summary><c>harper completion SHELL</c> prints a script, which calls <c>harper complete LINE</c> when the tab key is pressed.</summary>
internal static class CompletionCommands
{
    private static readonly TimeSpan NodeDeadline = TimeSpan.FromSeconds(2);

    public static Command Script()
    {
        var shell = new Argument<string>("shell").AcceptOnlyFromAmong("bash", "zsh", "fish");
        var command = new Command("completion", "Print the script for tab completion: source <(harper completion bash)") { shell };
        command.SetAction(parsed =>
        {
            using var script = new StreamReader(typeof(CompletionCommands).Assembly.GetManifestResourceStream("harper." + parsed.GetValue(shell))!);
            Console.Out.Write(script.ReadToEnd());
        });
        return command;
    }

    public static Command Complete()
    {
        var line = new Argument<string>("line");
        var command = new Command("complete") { Hidden = true, Arguments = { line } };
        command.SetAction(async (parsed, cancellation) =>
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            deadline.CancelAfter(NodeDeadline);
            foreach (var word in await FindAsync(parsed.RootCommandResult.Command, parsed.GetRequiredValue(line), target: null, deadline.Token).ConfigureAwait(false))
                Console.Out.WriteLine(word);
        });
        return command;
    }

    /// <summary>The words that can end a line. Names that a shell would have to quote are left out, because a table's name must not become a command.</summary>
    /// <param name="target">The node that knows databases and tables; null: the one that commands call by default.</param>
    internal static async Task<IEnumerable<string>> FindAsync(Command root, string line, string? target, CancellationToken cancellation)
    {
        var word = line[(line.LastIndexOf(' ') + 1)..];
        string[] before = [.. line[..^word.Length].Split(' ', StringSplitOptions.RemoveEmptyEntries).Skip(1)];
        var database = Array.Find(before, given => given.StartsWith("database=", StringComparison.Ordinal))?["database=".Length..] ?? "data";
        var keys = ConfigCatalogue.Keys.Where(key => !key.HasWildcard && key.Says.Length > 0);
        var operations = OperationManual.Pages.Select(page => page.Name);
        var found = (before, word.Split('=')) switch
        {
            ([] or ["run" or "start", ..] or [['-', ..], ..] or ["config", "check", ..], [['-', ..]]) =>
                keys.Select(key => "--" + key.FlatName).Append("--help").Append("--join"),
            ([['-', ..], ..], _) => [],
            ([], _) => OfParser().Concat(operations).Append("deploy"),
            (["help"], _) => root.Subcommands.Where(command => !command.Hidden).Select(command => command.Name).Concat(operations),
            (["operation"], _) => operations,
            (["export"] or ["import", _], [not ['-', ..]]) => await AskAsync(Tables).ConfigureAwait(false),
            (["config", "keys"], _) => keys.Select(key => key.Path),
            (["set_configuration", ..], [var name, _]) => ConfigCatalogue.ByFlatName.GetValueOrDefault(name)?.Choices.Select(choice => $"{name}={choice}") ?? [],
            (["set_configuration", ..], _) => keys.Select(key => key.Path.Replace('.', '_') + "="),
            ([.., "--database"] or ["resync"], [not ['-', ..]]) => await AskAsync(Databases).ConfigureAwait(false),
            (_, ["database", _]) => (await AskAsync(Databases).ConfigureAwait(false)).Select(name => "database=" + name),
            (_, ["table", _]) => (await AskAsync(Tables).ConfigureAwait(false)).Select(name => "table=" + name),
            _ when root.Subcommands.Any(command => command.Name == before[0]) => OfParser(),
            _ => (HelpCommand.PageOf(before[0])?.Fields.Select(field => field.Name + "=") ?? []).Concat(["target=", "json=true"]),
        };
        return found
            .Where(one => one.StartsWith(word, StringComparison.OrdinalIgnoreCase) && one.All(letter => char.IsLetterOrDigit(letter) || "-_.=".Contains(letter)))
            .Distinct().Order(StringComparer.Ordinal);

        // Options are offered only after a dash, so that the shell offers files otherwise.
        IEnumerable<string> OfParser() => root.Parse($"{string.Join(' ', before)} {word}").GetCompletions()
            .Select(item => item.Label).Where(label => label.StartsWith('-') == word.StartsWith('-'));

        Task<JsonElement> Databases(NodeClient node) => node.RunAsync(new { operation = "describe_all" }, cancellation);

        Task<JsonElement> Tables(NodeClient node) => node.RunAsync(new { operation = "describe_database", database }, cancellation);

        async Task<IEnumerable<string>> AskAsync(Func<NodeClient, Task<JsonElement>> ask)
        {
            try
            {
                using var node = NodeClient.Connect(target);
                var names = await ask(node).ConfigureAwait(false);
                return names.EnumerateObject().Select(field => field.Name);
            }
            catch (Exception failure) when (failure is CommandFailure or OperationCanceledException)
            {
                // Without a node, commands and keys are still completed.
                return [];
            }
        }
    }
}
