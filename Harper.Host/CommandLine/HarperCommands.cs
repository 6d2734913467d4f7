using System.CommandLine;
using Harper.Host.CommandLine.Completion;
using Harper.Host.Configuration;
using Harper.Host.Demo;
using Spectre.Console;

namespace Harper.Host.CommandLine;

/// <summary>The commands of the program <c>harper</c>. Any other name is run as an operation on a running node.</summary>
internal static class HarperCommands
{
    public static Task<int> RunAsync(string[] args)
    {
        string? hint = null;
        var root = Create(() => hint);
        // The original accepts the operation's name anywhere among the arguments: "harper target=http://one:9925 describe_all".
        if (args.Length > 1 && args[0].IndexOf('=') > 0 && Array.Find(args, argument => !argument.Contains('=') && !argument.StartsWith('-')) is { } named) args = [named, .. args.Where(argument => argument != named)];
        // "harper describe_all", "harper insert table=dog ...": an operation by its name.
        if (args.Length > 0 && !args[0].StartsWith('-') && root.Subcommands.All(command => command.Name != args[0] && !command.Aliases.Contains(args[0])))
        {
            if (NearestName.Find(args[0], root.Subcommands.Select(command => command.Name)) is { } near) hint = $" (If a command was meant: harper {near}.)";
            args = ["operation", .. args];
        }
        // Flags are keys of the configuration, which the parser does not know.
        if (args is ["config", "check", .. var rest] && !rest.Any(argument => argument is "--help" or "-h" or "-?")) return Task.FromResult(ConfigCheck.Run(rest, Console.Out));
        // Lines for a pipe or a file must not be wrapped.
        if (Console.IsOutputRedirected) AnsiConsole.Profile.Width = 1000;
        return root.Parse(args).InvokeAsync();
    }

    internal static RootCommand Create(Func<string?> hint)
    {
        var root = new RootCommand("Harper, a distributed document database. Without a command a node is run in the foreground.")
        {
            Run(), Stop(), Config(), Operation(hint), Actors(), Status(), Top(), Verify(), Resync(), Repair(), Backup(), Restore(), Certificates(), RenewCerts(), Version(), Demo(),
        };
        root.SetAction((_, _) => RunCommand.RunAsync([], Console.Out, Console.Error));
        root.Add(Development.DevelopmentCommands.New());
        root.Add(Development.DevelopmentCommands.Dev());
        root.Add(CompletionCommands.Script());
        root.Add(CompletionCommands.Complete());
        return root;
    }

    private static Command Run()
    {
        var flags = new Argument<string[]>("flags") { Description = "--KEY value: any configuration key, for example --ROOTPATH /data --REPLICATION_PORT 9933" };
        var command = new Command("run", "Run a node in the foreground; it stops on SIGTERM or Ctrl-C.") { flags };
        command.SetAction((parsed, _) => RunCommand.RunAsync(parsed.GetValue(flags) ?? [], Console.Out, Console.Error));
        return command;
    }

    private static Command Stop()
    {
        var command = new Command("stop", "Stop the node that runs on the root folder (ROOTPATH).");
        command.SetAction((_, cancellation) => StopCommand.RunAsync(Console.Out, Console.Error, cancellation));
        return command;
    }

    private static Command Config()
    {
        var arguments = new Argument<string[]>("[FILE] [--KEY value ...]") { Arity = ArgumentArity.ZeroOrMore, Description = "A configuration file; without one, that of the root folder. Flags count as for 'run'" };
        var check = new Command("check", "Say what the configuration means: effective values, where each comes from, warnings, errors. Starts nothing.") { arguments };
        check.SetAction(parsed => ConfigCheck.Run(parsed.GetValue(arguments) ?? [], Console.Out));
        var word = new Argument<string?>("WORD") { Arity = ArgumentArity.ZeroOrOne, Description = "Only keys that have to do with it" };
        var keys = new Command("keys", "Print every key: what it does, what it may hold, its default, its variable.") { word };
        keys.SetAction(parsed => ConfigDocument.Write(parsed.GetValue(word), Console.Out));
        return new Command("config", "About the configuration.") { check, keys };
    }

    /// <param name="hint">The command that may have been meant instead, shown if the operation fails.</param>
    private static Command Operation(Func<string?> hint)
    {
        var name = new Argument<string>("operation") { Description = "For example describe_all" };
        var values = new Argument<string[]>("key=value") { Arity = ArgumentArity.ZeroOrMore, Description = "Arguments; JSON values are understood. json=true answers JSON instead of YAML" };
        var target = Target();
        var command = new Command("operation", "Run an operation on a node: harper describe_table table=dog. harper deploy sends the current folder as a component") { name, values, target };
        command.SetAction((parsed, cancellation) => OperationCommand.RunAsync(
            parsed.GetRequiredValue(name), parsed.GetValue(values) ?? [], parsed.GetValue(target), hint(), Console.Out, Console.Error, cancellation));
        return command;
    }

    private static Command Actors()
    {
        var target = Target();
        var node = new Option<string>("--node") { Description = "Another node of the cluster to look into, by way of the one that is asked" };
        var command = new Command("actors", "Show the tree of actors of a running node and what each is doing.") { target, node };
        command.SetAction((parsed, cancellation) => ActorsCommand.RunAsync(parsed.GetValue(target), parsed.GetValue(node), Console.Error, cancellation));
        return command;
    }

    private static Command Status()
    {
        var target = Target();
        var watch = new Option<bool>("--watch") { Description = "Refresh every second until Ctrl-C" };
        var command = new Command("status", "Show a node and its connections to the others.") { target, watch };
        command.SetAction((parsed, cancellation) => StatusCommand.RunAsync(parsed.GetValue(target), parsed.GetValue(watch), Console.Error, cancellation));
        return command;
    }

    private static Command Top()
    {
        var target = Target();
        var command = new Command("top", "Show what a node is busy with: requests, tables and peers, every second until Ctrl-C.") { target };
        command.SetAction((parsed, cancellation) => TopCommand.RunAsync(parsed.GetValue(target), Console.Error, cancellation));
        return command;
    }

    private static Command Verify()
    {
        var target = Target();
        var command = new Command("verify", "Compare the rows of every table on all nodes of the cluster.") { target };
        command.SetAction((parsed, cancellation) => VerifyCommand.RunAsync(parsed.GetValue(target), Console.Out, Console.Error, cancellation));
        return command;
    }

    private static Command Certificates()
    {
        var list = new Command("list", "What the node has: each certificate, who signed it, when it ends.") { Target() };
        list.SetAction((parsed, cancellation) => CertificatesCommand.ListAsync(parsed.GetValue<string?>("--target"), DateTimeOffset.UtcNow, Console.Out, Console.Error, cancellation));
        var trust = new Command("trust", "The authorities that the node trusts, and why.") { Target() };
        trust.SetAction((parsed, cancellation) => CertificatesCommand.TrustAsync(parsed.GetValue<string?>("--target"), DateTimeOffset.UtcNow, Console.Out, Console.Error, cancellation));
        var renew = new Command("renew", "Make the node's own certificates anew.") { Target() };
        renew.SetAction((parsed, cancellation) => CertificatesCommand.RenewAsync(parsed.GetValue<string?>("--target"), Console.Out, Console.Error, cancellation));
        var command = new Command("certificates", "The certificates of a running node; without more, their list.") { list, trust, renew, Target() };
        command.SetAction((parsed, cancellation) => CertificatesCommand.ListAsync(parsed.GetValue<string?>("--target"), DateTimeOffset.UtcNow, Console.Out, Console.Error, cancellation));
        return command;
    }

    /// <summary>The original's name for <c>harper certificates renew</c>.</summary>
    private static Command RenewCerts()
    {
        var command = new Command("renew-certs", "Make the node's own certificates anew (harper certificates renew).") { Target() };
        command.SetAction((parsed, cancellation) => CertificatesCommand.RenewAsync(parsed.GetValue<string?>("--target"), Console.Out, Console.Error, cancellation));
        return command;
    }

    private static Command Resync()
    {
        var target = Target();
        var database = new Argument<string>("database") { Description = "The database to copy" };
        var from = new Option<string?>("--from") { Description = "The name of the node to copy from" };
        var to = new Option<string?>("--to") { Description = "The name of an original to copy to: it cannot ask for a copy itself" };
        var command = new Command("resync", "Copy a database from another node again, or to an original, by merging, and show the progress. Reads and writes go on.") { database, from, to, target };
        command.SetAction((parsed, cancellation) => ResyncCommand.RunAsync(
            parsed.GetValue(target), parsed.GetValue(database)!, parsed.GetValue(from), parsed.GetValue(to), Console.Out, Console.Error, cancellation));
        return command;
    }

    private static Command Backup()
    {
        var to = new Argument<string?>("TO") { Arity = ArgumentArity.ZeroOrOne, Description = "A file, a folder, or - for standard output; without it, the folder of storage.backupPath" };
        var database = new Option<string?>("--database") { Description = "One database; without it, all" };
        var target = Target();
        var command = new Command("backup", "Save the databases of a running node. Reads and writes go on.") { to, database, target };
        command.SetAction((parsed, cancellation) => BackupCommand.RunAsync(
            parsed.GetValue(to), parsed.GetValue(database), parsed.GetValue(target), Console.Out, Console.Error, cancellation));
        return command;
    }

    private static Command Restore()
    {
        var from = new Argument<string>("FROM") { Description = "The file of a backup, a folder of backups, or - for standard input" };
        var database = new Option<string?>("--database") { Description = "One database of it; without it, all" };
        var until = new Option<string?>("--until") { Description = "Bring the databases to this time, such as 2026-03-01T12:00:00Z" };
        var check = new Option<bool>("--check") { Description = "Only read all of the backup and say whether it is whole. The node may run" };
        var command = new Command("restore", "Put the databases of a backup into the root folder of a node that does not run.") { from, database, until, check };
        command.Validators.Add(parsed =>
        {
            if (parsed.GetValue(check) && (parsed.GetResult(until) ?? parsed.GetResult(database)) is not null) parsed.AddError("--check takes neither --until nor --database.");
        });
        command.SetAction((parsed, cancellation) => parsed.GetValue(check)
            ? RestoreCommand.CheckAsync(parsed.GetValue(from)!, Console.Out, Console.Error, cancellation)
            : RestoreCommand.RunAsync(parsed.GetValue(from)!, parsed.GetValue(database), parsed.GetValue(until), Console.Out, Console.Error, cancellation));
        return command;
    }

    private static Command Repair()
    {
        var database = new Argument<string?>("DATABASE") { Arity = ArgumentArity.ZeroOrOne, Description = "One database; without it, all" };
        var accept = new Option<bool>("--accept-loss") { Description = "Go on without what cannot be saved" };
        var command = new Command("repair", "Look for damaged files in the databases of a node that does not run, say what is lost, and mend them.") { database, accept };
        command.SetAction((parsed, _) => RepairCommand.RunAsync(parsed.GetValue(database), parsed.GetValue(accept), Console.Out, Console.Error));
        return command;
    }

    private static Command Version()
    {
        var command = new Command("version", "Print the version.");
        command.SetAction(_ => Console.Out.WriteLine(Host.Version.Text));
        return command;
    }

    private static Command Demo()
    {
        var exit = new Option<bool>("--exit") { Description = "Stop when the checks are done" };
        var command = new Command("demo", "Three nodes on this machine become one database: real data, a crash, conflicts, every claim checked.") { exit };
        command.SetAction((parsed, cancellation) => DemoCommand.RunAsync(parsed.GetValue(exit), cancellation));
        return command;
    }

    private static Option<string?> Target() => new("--target")
    {
        Description = "URL of the node's operations port, for example http://admin:password@127.0.0.2:9925; without it, the node of ROOTPATH through its domain socket",
    };
}
