using System.CommandLine;
using Harper.Bench.Scale;
using Harper.Bench.Systems;
using static Harper.Bench.Scale.LargeTableStep;

namespace Harper.Bench.Commands;

internal static class LargeTableCommand
{
    private static readonly Option<int> Rows = new("--rows") { Description = "The size of the table", DefaultValueFactory = _ => 100_000_000 };

    private static readonly Option<double> LoadMinutes = new("--load-minutes")
    {
        Description = "Stops loading after this time, and measures the rows that are there",
        DefaultValueFactory = _ => 600,
    };

    private static readonly Option<LargeTableStep[]> Steps = new("--steps")
    {
        Description = "What is measured, in this order",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => [LargeTableStep.Load, Keys, Restart, Keys, Dump, Join],
    };

    private static readonly Option<bool> Keep = new("--keep") { Description = "Keeps the loaded table, so that the next run continues with it" };

    public static Command Create() =>
        new("large-table", "Key access, a restart, a dump and a joining node on one very large table") { Rows, LoadMinutes, Steps, Keep };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var ours = settings.Build(Console.WriteLine);
        var folder = Path.Combine(settings.Folder, "large-table");
        Console.WriteLine(ScaleMeter.Header);
        try
        {
            using var target = new HarperTarget(ours, folder, LargeTable.Schema);
            ScaleMeter meter;
            using (var sql = new ScaleConnection(target))
            {
                sql.Execute("DROP TABLE IF EXISTS bystander");
                meter = new ScaleMeter(target, sql) { PauseFactor = 10 };
            }

            var (rows, loadTime) = ((long)(parse.GetValue(Rows) * settings.Trial), TimeSpan.FromMinutes(parse.GetValue(LoadMinutes)));
            new LargeTable(ours, target, meter, folder).Run(parse.GetValue(Steps)!, rows, loadTime);
            return 0;
        }
        finally
        {
            RunningNodes.KillAll();
            if (!parse.GetValue(Keep) && Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }
    }
}
