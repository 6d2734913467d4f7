using System.CommandLine;
using System.CommandLine.Parsing;
using Harper.Host.CommandLine.Completion;
using Harper.Host.Configuration;
using Harper.Host.Demo;
using Spectre.Console;

namespace Harper.Host.CommandLine;

/// <summary>The commands of the program <c>harper</c>. Any other name is run as an operation on a running node.</summary>
internal static class HarperCommands
{
    /// <summary>These commands answer <c>--json</c> in a form of their own.</summary>
    private static readonly string[] WithOwnJson = ["status", "top", "actors", "verify", "import", "export", "sql", "logs", "token", "help", "version"];

    public static Task<int> RunAsync(string[] args) => CommandFailure.GuardAsync(() => RouteAsync(args), Console.Error);

    private static Task<int> RouteAsync(string[] args)
    {
        var root = Create();
        // The original accepts the operation's name anywhere among the arguments: "harper target=http://one:9925 describe_all".
        if (CommonOptions.PlaceOfCommand(args) is > 0 and var place) args = [args[place], .. args[..place], .. args[(place + 1)..]];
        var wantsHelp = args.Any(argument => argument is "--help" or "-h" or "-?");
        if (args is [] or [['-', ..], ..]) return wantsHelp ? Task.FromResult(HelpCommand.Run(root, [], false, Console.Out)) : root.Parse(args).InvokeAsync();
        if (OperationIn(args, root) is [var name, .. var fields])
        {
            if (wantsHelp) return Task.FromResult(HelpCommand.Run(root, [name], args.Contains(CommonOptions.JsonFlag), Console.Out));
            var given = CommonOptions.Take(fields, command: null);
            given.Apply();
            var (target, hint) = (given.Variables.GetValueOrDefault(CommandTarget.UrlVariable),
                HelpCommand.PageOf(name) is null ? HelpCommand.Suggestion(root, name) : null);
            return OperationCommand.RunAsync(name, given.Json ? [.. given.Rest, "json=true"] : given.Rest, target, hint, Console.Out, Console.Error, default);
        }
        if (wantsHelp || args[0] == "complete") return root.Parse(args, Plain).InvokeAsync();
        var options = CommonOptions.Take(args, root.Parse(args[..1], Plain).CommandResult.Command);
        if (options.HasTarget && args[0] is "run" or "start" or "service" or "stop" or "restore" or "repair" or "config")
            throw new CommandFailure($"harper {args[0]} works on a folder of this machine: give --ROOTPATH and not --target");
        options.Apply();
        if (!options.Json) return RunCommandAsync(root, args, options.Rest);
        if (WithOwnJson.Contains(args[0])) return RunCommandAsync(root, args, [args[0], CommonOptions.JsonFlag, .. options.Rest[1..]]);
        return args[0] is "run" or "service" or "demo" or "dev" or "completion" || args is ["backup", ..] && args.Contains("-")
            ? throw new CommandFailure($"harper {args[0]} has no JSON form: leave {CommonOptions.JsonFlag} out")
            : JsonForm.OfLinesAsync(() => RunCommandAsync(root, [.. args.Where(argument => argument != CommonOptions.JsonFlag)], options.Rest));
    }

    /// <summary>An argument that begins with @ names a file of data, and not one of more arguments.</summary>
    private static ParserConfiguration Plain => new() { ResponseFileTokenReplacer = null };

    /// <summary>The name and the arguments of the operation that is called: "harper insert table=dog ...". Empty: a command is called.</summary>
    private static string[] OperationIn(string[] args, Command root) => args switch
    {
        ["operation", .. var rest] => CommonOptions.PlaceOfCommand(rest) is >= 0 and var place ? [rest[place], .. rest[..place], .. rest[(place + 1)..]] : [],
        ["sql", ..] => args.Any(argument => argument.StartsWith("sql=", StringComparison.Ordinal)) ? args : [],
        _ => root.Subcommands.Any(command => command.Name == args[0] || command.Aliases.Contains(args[0])) ? [] : args,
    };

    /// <param name="all">For the commands whose flags are keys of the configuration, which the parser does not know.</param>
    /// <param name="own">The arguments without the common options.</param>
    private static Task<int> RunCommandAsync(Command root, string[] all, string[] own)
    {
        if (all is ["config", "check", .. var rest]) return Task.FromResult(ConfigCheck.Run(rest, Console.Out));
        if (all is ["start", .. var flags]) return StartCommand.RunAsync(flags, Console.Out, Console.Error);
        if (all is ["service", .. var settings]) return Task.FromResult(ServiceCommand.Run(settings));
        if (all is ["run", .. var keys]) return RunCommand.RunAsync(keys, Console.Out, Console.Error);
        // Lines for a pipe or a file must not be wrapped.
        if (Console.IsOutputRedirected) AnsiConsole.Profile.Width = 1000;
        var parsed = root.Parse(own, Plain);
        if (ProblemOf(parsed, own) is { } problem) throw new CommandFailure($"{problem} {Advice(parsed, own)}");
        // The SQL shell ends a statement on Ctrl-C, and an import needs a moment to end its job.
        return parsed.InvokeAsync(
            new InvocationConfiguration { ProcessTerminationTimeout = own[0] == "sql" ? null : TimeSpan.FromSeconds(own[0] == "import" ? 10 : 2) });
    }

    /// <summary>The parser would take a misspelt option for an argument, such as the name of a table to make.</summary>
    internal static string? ProblemOf(ParseResult parsed, string[] args) =>
        parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(argument => argument.Tokens).Select(token => token.Value)
            .Intersect(args.TakeWhile(word => word != "--")).FirstOrDefault(word => word is ['-', _, ..] && !word.Any(char.IsWhiteSpace)) is { } flag
            ? $"There is no option {flag}."
            : parsed.Errors is [var error, ..] ? error.Message : null;

    private static string Advice(ParseResult parsed, string[] args)
    {
        var command = parsed.CommandResult.Command;
        var names = command.Options.Concat(CommonOptions.Declared).Select(option => option.Name).Concat(command.Subcommands.Select(one => one.Name)).ToList();
        var near = args.Skip(1).Where(word => word.StartsWith("--", StringComparison.Ordinal) || parsed.UnmatchedTokens.Contains(word)).Except(names)
            .Select(word => NearestName.Find(word, names)).OfType<string>().FirstOrDefault();
        return $"{(near is null ? "" : $"Did you mean {near}? ")}harper help {args[0]} explains the command.";
    }

    internal static RootCommand Create()
    {
        var root = new RootCommand("Harper, a distributed database with HTTP and PostgreSQL APIs. Without a command, runs a node in the foreground.\n"
            + "To find slow SQL, query pg_stat_statements or open the console's Statements page. If EXPLAIN ANALYZE reads the whole table, add an index.")
        {
            Run(), StartCommand.Create(), Stop(), TokenCommand.Create(), ImportCommand.Create(), ExportCommand.Create(), SqlCommand.Create(),
            LogsCommand.Create(), ServiceCommand.Create(), new MigrateCommand().Create(),
            Config(), Operation(), Actors(), Status(), Top(), Verify(), Resync(), Repair(), Backup(),
            new RestoreOptions().Create(), UndoCommand.Create(), Certificates(), RenewCerts(), Version(),
            Demo(),
            HelpCommand.Create(),
        };
        foreach (var option in CommonOptions.Declared) root.Add(option);
        root.SetAction((_, _) => RunCommand.RunAsync([], Console.Out, Console.Error));
        root.Add(Development.DevelopmentCommands.New());
        root.Add(Development.DevelopmentCommands.Dev());
        root.Add(Development.TypesCommand.Create());
        root.Add(CompletionCommands.Script());
        root.Add(CompletionCommands.Complete());
        return root;
    }

    private static Command Run()
    {
        var flags = new Argument<string[]>("flags") { Description = RunCommand.Flags };
        var command = new Command("run", "Run a node in the foreground; it stops on SIGTERM or Ctrl-C.") { flags };
        command.SetAction((parsed, _) => RunCommand.RunAsync(parsed.GetValue(flags) ?? [], Console.Out, Console.Error));
        return command;
    }

    private static Command Stop()
    {
        var command = new Command("stop", "Stop the local node (ROOTPATH).");
        command.SetAction((_, cancellation) => StopCommand.RunAsync(Console.Out, Console.Error, cancellation));
        return command;
    }

    private static Command Config()
    {
        var arguments = new Argument<string[]>("[FILE] [--KEY value ...]") { Arity = ArgumentArity.ZeroOrMore, Description = "A configuration file, by default the one in ROOTPATH. Flags work as for 'run'" };
        var check = new Command("check", "Validate the configuration, and show each effective value with its source.") { arguments };
        check.SetAction(parsed => ConfigCheck.Run(parsed.GetValue(arguments) ?? [], Console.Out));
        var word = new Argument<string?>("WORD") { Arity = ArgumentArity.ZeroOrOne, Description = "Show only the keys that match" };
        var keys = new Command("keys", "List all keys with their meaning, values, default and environment variable.") { word };
        keys.SetAction(parsed => ConfigDocument.Write(parsed.GetValue(word), Console.Out));
        return new Command("config", "Check the configuration, or list its keys.") { check, keys };
    }

    /// <summary>The command for help and completion. <see cref="OperationArguments"/> reads its arguments, since the parser does not know the fields.</summary>
    private static Command Operation() => new("operation", "Run an operation on a node. The word 'operation' may be left out: harper describe_table table=dog")
    {
        new Argument<string>("operation") { Description = "For example describe_all" },
        new Argument<string[]>("key=value") { Arity = ArgumentArity.ZeroOrMore, Description = "Its fields. JSON is understood, and @FILE reads a file" },
    };

    private static Command Actors()
    {
        var node = new Option<string>("--node") { Description = "Inspect another member through the target node" };
        var command = new Command("actors", "Show the tree of actors of a running node and what each is doing.") { node };
        command.SetAction((parsed, cancellation) => parsed.WantsJson()
            ? JsonForm.AskAsync(client => client.GetAsync(ActorsCommand.PathOf(parsed.GetValue(node)), cancellation), repeats: false, cancellation)
            : ActorsCommand.RunAsync(null, parsed.GetValue(node), Console.Error, cancellation));
        return command;
    }

    private static Command Status()
    {
        var watch = new Option<bool>("--watch") { Description = "Refresh every second until Ctrl-C" };
        var command = new Command("status", "Show a node's state, alarms, replication and quorum.") { watch };
        command.SetAction((parsed, cancellation) => parsed.WantsJson()
            ? JsonForm.AskAsync(client => client.RunAsync(new { operation = "cluster_status" }, cancellation), parsed.GetValue(watch), cancellation)
            : StatusCommand.RunAsync(null, parsed.GetValue(watch), Console.Error, cancellation));
        return command;
    }

    private static Command Top()
    {
        var command = new Command("top", "Show what a node is busy with: requests, tables and peers, every second until Ctrl-C.");
        command.SetAction((parsed, cancellation) => parsed.WantsJson()
            ? JsonForm.AskAsync(client => client.RunAsync(new { operation = "get_metrics" }, cancellation), repeats: false, cancellation)
            : TopCommand.RunAsync(null, Console.Error, cancellation));
        return command;
    }

    private static Command Verify()
    {
        var command = new Command("verify", "Compare the rows of every table on all nodes of the cluster.");
        command.SetAction((parsed, cancellation) => VerifyCommand.RunAsync(null, parsed.WantsJson(), Console.Out, Console.Error, cancellation));
        return command;
    }

    private static Command Certificates()
    {
        var list = new Command("list", "List the node's certificates with their issuer and expiry.");
        list.SetAction((parsed, cancellation) => CertificatesCommand.ListAsync(null, DateTimeOffset.UtcNow, Console.Out, Console.Error, cancellation));
        var trust = new Command("trust", "List the certificate authorities that the node trusts.");
        trust.SetAction((parsed, cancellation) => CertificatesCommand.TrustAsync(null, DateTimeOffset.UtcNow, Console.Out, Console.Error, cancellation));
        var renew = new Command("renew", "Renew the certificates that the node has issued to itself.");
        renew.SetAction((parsed, cancellation) => CertificatesCommand.RenewAsync(null, Console.Out, Console.Error, cancellation));
        var command = new Command("certificates", "List or renew the certificates of a running node.") { list, trust, renew };
        command.SetAction((parsed, cancellation) => CertificatesCommand.ListAsync(null, DateTimeOffset.UtcNow, Console.Out, Console.Error, cancellation));
        return command;
    }

    /// <summary>The original's name for <c>harper certificates renew</c>.</summary>
    private static Command RenewCerts()
    {
        var command = new Command("renew-certs", "Renew the certificates that the node has issued to itself (harper certificates renew).");
        command.SetAction((parsed, cancellation) => CertificatesCommand.RenewAsync(null, Console.Out, Console.Error, cancellation));
        return command;
    }

    private static Command Resync()
    {
        var database = new Argument<string>("database") { Description = "The database to copy" };
        var from = new Option<string?>("--from") { Description = "The name of the node to copy from" };
        var to = new Option<string?>("--to") { Description = "The Harper (Node.js) node to copy to, which cannot request a copy itself" };
        var command = new Command("resync",
            "Merge a full copy of a database from a peer, or into a Harper (Node.js) node, without downtime.") { database, from, to };
        command.SetAction((parsed, cancellation) => ResyncCommand.RunAsync(
            null, parsed.GetValue(database)!, parsed.GetValue(from), parsed.GetValue(to), Console.Out, Console.Error, cancellation));
        return command;
    }

    private static Command Backup()
    {
        var to = new Argument<string?>("TO") { Arity = ArgumentArity.ZeroOrOne, Description = "A file, a folder, or - for standard output; default: the folder of storage.backupPath" };
        var database = new Option<string?>("--database") { Description = "One database; default: all" };
        var command = new Command("backup", "Back up the databases of a running node, without downtime.") { to, database };
        command.SetAction((parsed, cancellation) => BackupCommand.RunAsync(
            parsed.GetValue(to), parsed.GetValue(database), null, Console.Out, Console.Error, cancellation));
        return command;
    }

    private static Command Repair()
    {
        var database = new Argument<string?>("DATABASE") { Arity = ArgumentArity.ZeroOrOne, Description = "One database; default: all" };
        var accept = new Option<bool>("--accept-loss") { Description = "Discard the data that cannot be recovered" };
        var command = new Command("repair", "Find and repair corrupt files of a stopped node, and report any lost data.") { database, accept };
        command.SetAction((parsed, _) => RepairCommand.RunAsync(parsed.GetValue(database), parsed.GetValue(accept), Console.Out, Console.Error));
        return command;
    }

    private static Command Version()
    {
        var command = new Command("version", "Print the version.");
        command.SetAction(parsed => Console.Out.WriteLine(parsed.WantsJson() ? Terminal.Json(new { version = Host.Version.Text }) : Host.Version.Text));
        return command;
    }

    private static Command Demo()
    {
        var exit = new Option<bool>("--exit") { Description = "Stop when the checks are done" };
        var network = new Option<string>("--network") { Description = "The nodes listen on its addresses 2 to 4; default: on free ports of 127.0.0.1" };
        var command = new Command("demo", "Run a local three-node cluster that demonstrates replication, crash recovery and conflicts.")
        {
            exit, network,
        };
        network.Validators.Add(given =>
        {
            if (given.Tokens.Any(token => !IsLoopback(token.Value)))
                given.AddError("--network takes the first three numbers of a loopback address, such as 127.0.1.");
        });
        command.SetAction((parsed, cancellation) => DemoCommand.RunAsync(parsed.GetValue(exit), parsed.GetValue(network), cancellation));
        return command;

        static bool IsLoopback(string text) => text.Split('.') is ["127", var second, var third] && byte.TryParse(second, out _) && byte.TryParse(third, out _);
    }
}
