using System.CommandLine;
using Harper.Bench.Rivals;
using Harper.Bench.Systems;
using Harper.Bench.Transfers;

namespace Harper.Bench.Commands;

internal static class MigrateCommand
{
    private static readonly Option<int> Scale = new("--scale") { Description = "Branches of 100,000 accounts", DefaultValueFactory = _ => 20 };
    private static readonly Option<int> Nodes = new("--nodes") { Description = "The size of the target: 1 or 3", DefaultValueFactory = _ => 3 };
    private static readonly Option<int> Seconds = new("--seconds") { Description = "How long pgbench writes the backlog", DefaultValueFactory = _ => 20 };

    public static Command Create() => new("migrate", "harper migrate against PostgreSQL's own subscriber") { Scale, Nodes, Seconds };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var postgres = PostgresPair.Find() ?? throw new BenchFailure("PostgreSQL is missing: install the package postgresql");
        var nodes = parse.GetValue(Nodes);
        if (nodes is not (1 or 3)) throw new BenchFailure("--nodes is 1 or 3");
        var (build, folder) = (settings.Build(Console.WriteLine), Path.Combine(settings.Folder, "migrate"));
        try
        {
            using var source = new PostgresBank(postgres, Path.Combine(folder, "source"), nodes: 1, first: 51, walLevel: "logical");
            using var theirs = new PostgresBank(postgres, Path.Combine(folder, "postgres"), nodes);
            using var ours = new HarperBank(build, Path.Combine(folder, "ours"), nodes);
            Console.WriteLine($"| Target of {nodes} | `harper migrate` | PostgreSQL {postgres.Version} | Ratio |\n|---|---|---|---|");
            new MigrationRun(build, Path.GetDirectoryName(postgres.Program)!, folder, source, ours, theirs).Run(Scaled(Scale), Scaled(Seconds));
            return 0;
        }
        finally
        {
            RunningNodes.KillAll();
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }

        int Scaled(Option<int> option) => Math.Max(1, (int)(parse.GetValue(option) * settings.Trial));
    }
}
