using System.CommandLine;
using Harper.Bench.Results;
using Harper.Bench.Rivals;
using Harper.Bench.Scale;
using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

/// <summary>Measures what operations cost at one size and at ten times that, on one node and on PostgreSQL.</summary>
internal static class ScaleCommand
{
    private static readonly IScaleScenario[] Scenarios =
    [
        new SchemaChanges(), new TableDump(), new LockWaiters(), new LargeWrites(),
        new KeyAccess(), new QueueHead(), new SpaceAfterDeletes(), new FileUploads(), new ManyTables(), new IndexBuild(), new AddedColumn(),
        new IndexedQueries(), new TypedScans(),
    ];

    private static readonly Option<int> Size = new("--size")
    {
        Description = "The smaller size, in rows. Each scenario derives its own from it",
        DefaultValueFactory = _ => 1_000_000,
    };

    private static readonly Option<string[]> Chosen = new Option<string[]>("--scenario")
    {
        Description = "Runs only these",
        AllowMultipleArgumentsPerToken = true,
    }.AcceptOnlyFromAmong([.. Scenarios.Select(scenario => scenario.Name)]);

    public static Command Create() =>
        new("scale", "CPU, memory and stalls at one size and at ten times that, beside PostgreSQL") { Size, Chosen };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var size = (long)(parse.GetValue(Size) * settings.Trial);
        if (size < 1) throw new BenchFailure("--size must be at least 1");
        var postgres = PostgresPair.Find() ?? throw new BenchFailure("PostgreSQL is missing: install the package postgresql");
        var ours = settings.Build(Console.WriteLine);
        var folder = Path.Combine(settings.Folder, "scale");
        var chosen = parse.GetValue(Chosen) ?? [];
        var recorder = Recording.Begin(settings, "scale", $"{size:n0} and {10 * size:n0} rows", [ours, postgres], [], steps: 0);
        Console.WriteLine(ScaleMeter.Header);
        foreach (var scenario in Scenarios.Where(each => chosen.Length == 0 || chosen.Contains(each.Name)))
        {
            foreach (var (round, rows) in new[] { (1, size), (2, 10 * size) })
            {
                Run(scenario, rows, folder, () => new HarperTarget(ours, folder), RecorderOf(ours));
                Run(scenario, rows, folder, () => new PostgresTarget(postgres, folder), RecorderOf(postgres));

                Action<ScaleFigures> RecorderOf(SystemUnderTest system) => figures =>
                    recorder.Log.Add(new Result(recorder.RunName, Kinds.Scale, scenario.Name, system.Id, round) { Version = system.Version, Scale = figures });
            }
        }

        return Recording.End(recorder, settings);
    }

    /// <summary>Each run has a new server, so that it inherits no memory and no files.</summary>
    private static void Run(IScaleScenario scenario, long size, string folder, Func<IScaleTarget> start, Action<ScaleFigures> record)
    {
        try
        {
            using var target = start();
            using var sql = new ScaleConnection(target);
            scenario.Run(new ScaleMeter(target, sql) { Record = record }, sql, size);
        }
        finally
        {
            RunningNodes.KillAll();
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }
    }
}
