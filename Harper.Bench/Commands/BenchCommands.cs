using System.CommandLine;
using Harper.Bench.Report;
using Harper.Bench.Results;

namespace Harper.Bench.Commands;

/// <summary>The command line of this program.</summary>
internal static class BenchCommands
{
    private static readonly Option<string> Folder = new("--folder")
    {
        Description = "Where nodes keep their data while they are measured: on the disk to be measured",
        DefaultValueFactory = _ => Path.Combine(Path.GetTempPath(), "harper-bench"),
        Recursive = true,
    };

    private static readonly Option<string?> Docs = new("--docs") { Description = "Where benchmarks.md and the folder of results and plots are written: docs/reference of this checkout", Recursive = true };
    private static readonly Option<string?> Ours = new("--ours") { Description = "A folder with the harper.dll to be measured; without it this checkout is published, compiled ahead of time", Recursive = true };
    private static readonly Option<bool> Resume = new("--resume") { Description = "Resume the last run of this command, skipping its completed measurements", Recursive = true };

    private static readonly Option<double> Trial = new("--trial")
    {
        Description = "Multiplies the record counts; use 0.01 for a smoke test", DefaultValueFactory = _ => 1, Recursive = true,
    };

    public static Command Create()
    {
        var root = new RootCommand("Measures Harper for .NET and Harper side by side. Without a command: run.") { Folder, Docs, Ours, Resume, Trial };
        root.Subcommands.Add(Runs(AllCommand.Create(), AllCommand.Execute));
        root.Subcommands.Add(Run());
        root.Subcommands.Add(Simple("ceilings", "Baselines of this machine: fsync, RocksDB, WebSockets and HTTP", CeilingsCommand.Execute));
        root.Subcommands.Add(Simple("sockets", "The baseline for small requests over plain sockets", CeilingsCommand.ExecuteSockets));
        root.Subcommands.Add(Simple("report", "Regenerates the page and its charts from the stored results", Remake));
        root.Subcommands.Add(Loop("commit-loop", "The committer over the store, nothing else", CommitLoop.Execute));
        root.Subcommands.Add(Loop("copy-loop", "A copy and a catch-up without sockets and actors, stage by stage", CopyLoop.Execute));
        root.Subcommands.Add(Rivals());
        root.Subcommands.Add(Runs(QueriesCommand.Create(), QueriesCommand.Execute));
        root.Subcommands.Add(Runs(JoinsCommand.Create(), JoinsCommand.Execute));
        root.Subcommands.Add(Runs(MqttCommand.Create(), MqttCommand.Execute));
        root.Subcommands.Add(Runs(AgreedCommand.Create(), AgreedCommand.Execute));
        root.Subcommands.Add(Runs(RegionsCommand.Create(), RegionsCommand.Execute));
        root.Subcommands.Add(Runs(PgbenchCommand.Create(), PgbenchCommand.Execute));
        root.Subcommands.Add(Runs(MigrateCommand.Create(), MigrateCommand.Execute));
        root.Subcommands.Add(Runs(ActiveActiveCommand.Create(), ActiveActiveCommand.Execute));
        root.Subcommands.Add(Runs(HandoverCommand.Create(), HandoverCommand.Execute));
        root.Subcommands.Add(Runs(ScaleCommand.Create(), ScaleCommand.Execute));
        root.Subcommands.Add(Runs(LargeTableCommand.Create(), LargeTableCommand.Execute));
        root.Subcommands.Add(Runs(VectorsCommand.Create(), VectorsCommand.Execute));
        root.Subcommands.Add(Runs(RecoveryCommand.Create(), RecoveryCommand.Execute));
        root.Subcommands.Add(Micro());
        root.Subcommands.Add(Runs(LinkCommand.Create(), LinkCommand.Execute));
        root.Subcommands.Add(Gate());
        root.Subcommands.Add(Latency());
        root.Subcommands.Add(Growth());
        root.Subcommands.Add(Runs(ClusterCommand.Create(), ClusterCommand.Execute));
        root.Subcommands.Add(Runs(TopologyCommand.Create(), TopologyCommand.Execute));
        root.Subcommands.Add(Runs(ShardingCommand.Create(), ShardingCommand.Execute));
        root.Subcommands.Add(Runs(YoungCommand.Create(), YoungCommand.Execute));
        root.Subcommands.Add(Rest());
        root.Subcommands.Add(Tls());
        root.Subcommands.Add(Runs(BucketCommand.Create(), BucketCommand.Execute));
        root.Subcommands.Add(Simple("rules", "Reads by key and a thousand subscribers with row-level security", RulesCommand.Execute));
        return Runs(root, parse => RunCommand.Execute(new RunOptions(Settings(parse), [], false, 3, false)));
    }

    private static BenchSettings Settings(ParseResult parse) => new(
        parse.GetValue(Folder)!, parse.GetValue(Docs) is { } docs ? Path.GetFullPath(docs) : Repository.Find().Docs, parse.GetValue(Ours), parse.GetValue(Trial), parse.GetValue(Resume));

    /// <summary>The page shows one build, so a comparison of two is kept with the nodes' data, unless a folder is named.</summary>
    private static BenchSettings AsideFromPage(ParseResult parse) =>
        parse.GetValue(Docs) is null ? Settings(parse) with { Docs = Path.Combine(parse.GetValue(Folder)!, "gate") } : Settings(parse);

    private static Command Run()
    {
        var names = new Argument<string[]>("rows") { Description = $"Rows to run, all by default: {string.Join(", ", Rows.RowNames.All)}", Arity = ArgumentArity.ZeroOrMore };
        var quick = new Option<bool>("--quick") { Description = "Half the records, two rounds: about 20 minutes for everything" };
        var rounds = new Option<int?>("--rounds") { Description = "How often both systems are measured, in turn (3, quick 2)" };
        var ours = new Option<bool>("--ours-only") { Description = "Skip Harper" };
        var restarts = new Option<int?>("--restarts") { Description = "Restarts of each system; by default 100 of Harper for .NET and 12 of Harper" };
        var command = new Command("run", "Compares throughput, memory and startup with Harper; writes docs/reference/benchmarks.md after every row") { names, quick, rounds, ours, restarts };
        return Runs(command, parse => RunCommand.Execute(new RunOptions(
            Settings(parse), parse.GetValue(names) ?? [], parse.GetValue(quick), parse.GetValue(rounds) ?? (parse.GetValue(quick) ? 2 : 3),
            parse.GetValue(ours), parse.GetValue(restarts))));
    }

    private static Command Rivals()
    {
        var names = new Argument<string[]>("names") { Description = "Rows and systems to measure, such as single-4 or PostgreSQL; all by default", Arity = ArgumentArity.ZeroOrMore };
        var rounds = new Option<int>("--rounds") { Description = "How often each system is measured, in turn", DefaultValueFactory = _ => 3 };
        var rate = new Option<double?>("--rate") { Description = "Inserts per second that stand for PostgreSQL's highest rate in visible-10 to visible-60" };
        var command = new Command("rivals", "Single inserts, reads and batches against Harper and other replicated databases") { names, rounds, rate };
        return Runs(command, parse =>
            RivalsCommand.Execute(Settings(parse), parse.GetValue(names) ?? [], parse.GetValue(rounds), parse.GetValue(rate)));
    }

    private static Command Micro()
    {
        var quick = new Option<bool>("--quick") { Description = "A short run: a minute instead of several" };
        var command = new Command("micro", "BenchmarkDotNet over codecs, keys, conflict resolution and the commit path") { quick };
        return Runs(command, parse => MicroCommand.Execute(parse.GetValue(quick)));
    }

    private static Command Gate()
    {
        var before = new Argument<string>("before") { Description = "Folder with the harper.dll of one build, or a revision of this repository" };
        var after = new Argument<string>("after") { Description = "The same of the other" };
        var rows = new Option<string[]>("--rows") { Description = $"Rows to compare; by default {string.Join(", ", GateCommand.Usual)}", AllowMultipleArgumentsPerToken = true };
        var rounds = new Option<int>("--rounds") { Description = "How often each build is measured", DefaultValueFactory = _ => 5 };
        var command = new Command("gate", "Compares two builds in turn and reports significant changes; exits with 1 on a regression") { before, after, rows, rounds };
        return Runs(command, parse => GateCommand.Execute(
            AsideFromPage(parse), parse.GetValue(before)!, parse.GetValue(after)!, parse.GetValue(rows) ?? [], parse.GetValue(rounds)));
    }

    private static Command Latency()
    {
        var seconds = new Option<int>("--seconds") { Description = "How long each load lasts", DefaultValueFactory = _ => LatencyCommand.DefaultSeconds };
        var command = new Command("latency", "Latency and replication lag at 10, 30, 60 and 90% of peak throughput") { seconds };
        return Runs(command, parse => LatencyCommand.Execute(Settings(parse), Math.Max(1, parse.GetValue(seconds))));
    }

    private static Command Growth()
    {
        var names = Bench.Growth.GrowthCurve.All.Select(curve => curve.Name);
        var curves = new Argument<string[]>("curves") { Description = $"Curves to draw, all by default: {string.Join(", ", names)}", Arity = ArgumentArity.ZeroOrMore };
        var rows = new Option<long>("--max-rows") { Description = "How far the table grows", DefaultValueFactory = _ => 20_000_000 };
        var command = new Command("growth", "What growing data, records, indexes, backlogs and clusters do to throughput and memory") { curves, rows };
        return Runs(command, parse => GrowthCommand.Execute(Settings(parse), parse.GetValue(curves) ?? [], parse.GetValue(rows)));
    }

    private static Command Rest()
    {
        var rounds = new Option<int>("--rounds") { Description = "How often both systems are measured, in turn", DefaultValueFactory = _ => 3 };
        var ours = new Option<bool>("--ours-only") { Description = "Skip Harper" };
        var scripts = new Option<bool>("--javascript") { Description = "Call a resources.js instead of tables" };
        var command = new Command("rest", "Reads, queries and writes over REST, compared with Harper") { rounds, ours, scripts };
        return Runs(command, parse => RestCommand.Execute(Settings(parse), parse.GetValue(rounds), parse.GetValue(ours), parse.GetValue(scripts)));
    }

    private static Command Tls()
    {
        var names = new Argument<string[]>("rows") { Description = "Rows to run; without any dynamic-1000, typed-1000, single-4", Arity = ArgumentArity.ZeroOrMore };
        var rounds = new Option<int>("--rounds") { Description = "How often each kind of socket is measured", DefaultValueFactory = _ => 3 };
        var built = new Option<bool>("--build-output") { Description = "Measure the build beside this program instead of publishing first" };
        var command = new Command("tls", "Replication throughput with and without TLS") { names, rounds, built };
        return Runs(command, parse => TlsCommand.Execute(parse.GetValue(names) ?? [], parse.GetValue(rounds), parse.GetValue(built), parse.GetValue(Folder)!));
    }

    private static Command Loop(string name, string description, Func<int, string, int> run)
    {
        var groups = new Argument<int>("groups") { DefaultValueFactory = _ => 100, Description = "Commit groups of a thousand records" };
        var command = new Command(name, description) { groups };
        return Runs(command, parse => run(parse.GetValue(groups), parse.GetValue(Folder)!));
    }

    private static Command Simple(string name, string description, Func<BenchSettings, int> run) =>
        Runs(new Command(name, description), parse => run(Settings(parse)));

    private static int Remake(BenchSettings settings)
    {
        var log = ResultLog.Open(Path.Combine(settings.Docs, "benchmarks"));
        if (log.All.Count == 0) throw new BenchFailure($"there are no results in {settings.Docs}/benchmarks/results.jsonl: measure something first");
        BenchmarkReport.Write(settings.Docs, log.All);
        Console.WriteLine($"written: {settings.Docs}/benchmarks.md, from {log.All.Count} results");
        return 0;
    }

    private static Command Runs(Command command, Func<BenchSettings, ParseResult, int> run) => Runs(command, parse => run(Settings(parse), parse));

    /// <summary>Gives a command its work. A failure ends it with its message and exit code 1.</summary>
    private static Command Runs(Command command, Func<ParseResult, int> run)
    {
        command.SetAction(parse =>
        {
            try
            {
                return run(parse);
            }
            catch (BenchFailure failure)
            {
                Console.Error.WriteLine(failure.Message);
                return 1;
            }
        });
        return command;
    }
}
