using System.CommandLine;
using Harper.Bench.Scale;
using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

internal static class LargeTableCommand
{
    private static readonly Option<int> Rows = new("--rows") { Description = "The size of the table", DefaultValueFactory = _ => 100_000_000 };

    private static readonly Option<double> LoadMinutes = new("--load-minutes")
    {
        Description = "Stops loading after this time, and measures the rows that are there",
        DefaultValueFactory = _ => 600,
    };

    public static Command Create() => new("large-table", "Key access, a restart, a dump and a joining node on one very large table") { Rows, LoadMinutes };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var ours = settings.Build(Console.WriteLine);
        var folder = Path.Combine(settings.Folder, "large-table");
        Console.WriteLine(ScaleMeter.Header);
        try
        {
            using var target = new HarperTarget(ours, folder, LargeTable.Schema);
            ScaleMeter meter;
            using (var sql = new ScaleConnection(target)) meter = new ScaleMeter(target, sql);
            new LargeTable(ours, target, meter, folder).Run((long)(parse.GetValue(Rows) * settings.Trial), TimeSpan.FromMinutes(parse.GetValue(LoadMinutes)));
            return 0;
        }
        finally
        {
            RunningNodes.KillAll();
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }
    }
}
