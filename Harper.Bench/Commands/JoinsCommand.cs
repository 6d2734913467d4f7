using System.CommandLine;
using Harper.Bench.Joins;
using Harper.Bench.Measure;
using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

/// <summary>Prints what 22 queries that are derived from TPC-H cost here, in PostgreSQL and in DuckDB.</summary>
internal static class JoinsCommand
{
    private static readonly string[] AllSides = ["ours", "postgres", "duckdb"];

    private static readonly Argument<string[]> Names = new("queries")
    {
        Description = "Numbers of queries, or whole SELECT statements with an order; all by default",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Option<double[]> Scales =
        new("--scale") { Description = "1 is six million lines of orders, or 200,000 credits; may be repeated; by default 0.05 and 0.5, or else 1" };
    private static readonly Option<bool> Films = new("--films") { Description = "Instead 30 joins over films, people and credits, through PostgreSQL's port" };
    private static readonly Option<bool> Shop = new("--shop") { Description = "Instead 20 typical ORM queries, over strongly consistent tables" };
    private static readonly Option<string[]> Sides = new Option<string[]>("--side")
    {
        Description = "Measure only the named system, and show the saved results of the others; may be repeated",
        DefaultValueFactory = _ => AllSides,
    }.AcceptOnlyFromAmong(AllSides);
    private static readonly Option<int> Rounds = new("--rounds") { Description = "Runs of each query after its first", DefaultValueFactory = _ => 5 };
    private static readonly Option<bool> Keep = new("--keep") { Description = "Leave the loaded tables and the figures in the folder, for the next run" };
    private static readonly Option<bool> Spread = new("--spread") { Description = "Shard each large table across three nodes, with two replicas" };

    public static Command Create() =>
        new("joins", "The CPU of 22 queries derived from TPC-H against PostgreSQL and DuckDB, checking that the results match")
        { Names, Scales, Films, Shop, Sides, Rounds, Keep, Spread };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var ours = new Lazy<SystemUnderTest>(() => settings.Build(Console.WriteLine));
        try
        {
            var name = parse.GetValue(Films) ? "films" : parse.GetValue(Shop) ? "shop" : "joins";
            var scales = parse.GetValue(Scales) is [_, ..] given ? given : name == "joins" ? [0.05, 0.5] : [1];
            return scales.Sum(scale => Run(scale, Path.Combine(settings.Folder, $"{name}-{scale}"), ours, parse)) == 0 ? 0 : 1;
        }
        finally
        {
            RunningNodes.KillAll();
        }
    }

    /// <returns>How many answers differed.</returns>
    private static int Run(double scale, string folder, Lazy<SystemUnderTest> ours, ParseResult parse)
    {
        if (scale is not (>= 0.001 and <= 30)) throw new BenchFailure("a scale lies between 0.001 and 30");
        var set = parse.GetValue(Films) ? TradeSet.Films(scale) : parse.GetValue(Shop) ? TradeSet.Shop(scale) : TradeSet.Trade(scale);
        var (all, tables) = (set.Queries, set.Tables);
        var names = parse.GetValue(Names) is [_, ..] given ? given : [.. all.Select((_, place) => $"{place + 1}")];
        var statements = Array.ConvertAll(names, name => name.Contains(' ') ? name
            : all.ElementAtOrDefault(int.TryParse(name, out var number) ? number - 1 : -1)
            ?? throw new BenchFailure($"there is no query '{name}': take 1 to {all.Length}"));
        var isSpread = parse.GetValue(Spread);
        if (isSpread && set.IsMadeBySql) throw new BenchFailure("this suite's tables cannot be sharded: leave out --spread");
        var runs = Array.ConvertAll(AllSides, side => new TradeRun(Path.Combine(folder, isSpread && side == "ours" ? "spread" : side)));
        Func<string, ITradeSide>[] starts =
        [
            own => isSpread ? new SpreadSide(ours.Value, own, set) : new OurSide(ours.Value, own, set),
            own => new PostgresSide(own, set), own => new DuckSide(own),
        ];
        foreach (var (side, run, start) in AllSides.Zip(runs, starts).Where(each => parse.GetValue(Sides)!.Contains(each.First)))
        {
            if (side == "duckdb" && set.IsThroughPort) continue;
            if (side == "duckdb" && Tool.Run("duckdb", "-version") is null) Console.WriteLine("DuckDB is skipped: put its program duckdb on the PATH");
            else run.Measure(start, tables, statements, Math.Max(1, parse.GetValue(Rounds)));
        }

        var wrong = Print(scale, names.Zip(statements, (name, text) => (name, Array.ConvertAll(runs, run => run.Figures.GetValueOrDefault(text)))));
        if (!parse.GetValue(Keep) && Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        return wrong;
    }

    private static int Print(double scale, IEnumerable<(string Name, TradeFigure?[] Sides)> queries)
    {
        Console.WriteLine($"\n| CPU time in ms, scale {scale} | rows | first run | Harper for .NET | PostgreSQL | DuckDB | ratio | kB between nodes |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|");
        var (ratios, wrong) = (new List<(double? Postgres, double? Duck)>(), 0);
        foreach (var (name, sides) in queries)
        {
            var (ours, postgres, duck) = (sides[0], sides[1], sides[2]);
            var differs = Array.Exists(sides, other => other is not null && ours?.AgreesWith(other) == false);
            ratios.Add((ours?.Later / postgres?.Later, ours?.Later / duck?.Later));
            wrong += differs ? 1 : 0;
            Console.WriteLine($"| {name} | {ours?.Rows.Length} | {ours?.First:0} | {ours?.Later:0.0} | {postgres?.Later:0.0} | {duck?.Later:0.0} | "
                + $"{ratios[^1].Postgres:0.00}{(differs ? ", DIFFERENT RESULT" : "")} | {ours?.Bytes / 1000} |");
        }

        Console.WriteLine($"\nGeometric mean {Mean(ratios.Select(one => one.Postgres)):0.00} of PostgreSQL's, worst {ratios.Max(one => one.Postgres):0.00}; "
            + $"{Mean(ratios.Select(one => one.Duck)):0.00} of DuckDB's; {wrong} with a different result.");
        return wrong;
    }

    private static double Mean(IEnumerable<double?> ratios) => Math.Exp(ratios.Average(ratio => Math.Log(ratio ?? double.NaN)));
}
