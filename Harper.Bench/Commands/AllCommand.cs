using System.CommandLine;
using Harper.Bench.Results;

namespace Harper.Bench.Commands;

/// <summary>Measures every table of the page anew with one build, so that all its figures can be compared with each other.</summary>
internal static class AllCommand
{
    private static readonly Option<bool> Quick = new("--quick")
    {
        Description = "Half the records and two rounds in the main table, one round in the others, and growth to 3,000,000 rows: about an hour",
    };

    public static Command Create() => new("all", "Every table of docs/reference/benchmarks.md, with one build; earlier results are dropped") { Quick };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var isQuick = parse.GetValue(Quick);
        var rounds = isQuick ? 1 : 3;
        settings = settings with { Built = settings.Build(Console.WriteLine) };
        if (!settings.Resume) ResultLog.Clear(Path.Combine(settings.Docs, "benchmarks"));
        int[] codes =
        [
            RivalsCommand.Execute(settings, [], rounds),
            RestCommand.Execute(settings, rounds, oursOnly: false, scripts: false),
            RestCommand.Execute(settings, rounds, oursOnly: false, scripts: true),
            LatencyCommand.Execute(settings, LatencyCommand.DefaultSeconds),
            GrowthCommand.Execute(settings, [], isQuick ? 3_000_000 : long.MaxValue),
            RunCommand.Execute(new RunOptions(settings, [], isQuick, isQuick ? 2 : 3, OursOnly: false)),
        ];
        return codes.Max();
    }
}
