using System.CommandLine;
using Harper.Bench.Queries;
using Harper.Bench.Rivals;
using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

/// <summary>Prints what everyday queries cost here and in PostgreSQL.</summary>
internal static class QueriesCommand
{
    private static readonly Argument<string[]> Names = new("names")
    {
        Description = "Beginnings of the names of queries, or whole SELECT statements; all queries without any",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private static readonly Option<int[]> Rows =
        new("--rows") { Description = "Rows of the larger table; may be repeated", DefaultValueFactory = _ => [50_000, 500_000] };
    private static readonly Option<bool> Keep = new("--keep") { Description = "Leave the loaded tables in the folder, for the next run" };
    private static readonly Option<bool> Cold = new("--cold") { Description = "Send no requests to warm the node up" };

    public static Command Create() => new("queries", "CPU time and results of common queries, against PostgreSQL") { Names, Rows, Keep, Cold };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var postgres = PostgresPair.Find() ?? throw new BenchFailure("PostgreSQL is missing: install the package postgresql");
        var (ours, wrong) = (settings.Build(Console.WriteLine), 0);
        try
        {
            foreach (var rows in parse.GetValue(Rows)!)
            {
                var (queries, folder) = (Chosen(BenchQuery.All(rows), parse.GetValue(Names) ?? []), Path.Combine(settings.Folder, $"queries-{rows}"));
                using (var run = new QueryRun(ours, postgres, folder, rows)) wrong += Print(run, rows, run.Measure(queries, warmUp: !parse.GetValue(Cold)));
                if (!parse.GetValue(Keep)) Directory.Delete(folder, recursive: true);
            }
        }
        finally
        {
            RunningNodes.KillAll();
        }

        return wrong == 0 ? 0 : 1;
    }

    private static BenchQuery[] Chosen(BenchQuery[] all, string[] names) => names.Length == 0 ? all :
    [
        .. names.SelectMany(name => name.Contains(' ') ? [BenchQuery.Sql(name, name)]
            : Array.FindAll(all, query => query.Name.StartsWith(name, StringComparison.Ordinal)) is { Length: > 0 } named ? named
            : throw new BenchFailure($"there is no query '{name}': there are {string.Join(", ", all.Select(query => query.Name))}")),
    ];

    /// <returns>How many answers differed.</returns>
    private static int Print(QueryRun run, int rows, IEnumerable<QueryFigures> measured)
    {
        Console.WriteLine($"\n| CPU time in ms, {rows:n0} rows | first run | PostgreSQL's first | Harper for .NET | PostgreSQL | ratio |");
        Console.WriteLine("|---|---|---|---|---|---|");
        List<QueryFigures> all = [];
        foreach (var one in measured)
        {
            all.Add(one);
            var remark = one.IsRight ? "" : ", DIFFERENT RESULT";
            Console.WriteLine($"| {one.Name} | {one.First:0.0} | {one.FirstOfPostgres:0.0} "
                + $"| {one.Ours:0.00} | {one.Postgres:0.00} | {one.Ratio:0.00}{remark} |");
        }

        var (worst, wrong) = (all.MaxBy(one => one.Ratio)!, all.Count(one => !one.IsRight));
        Console.WriteLine($"\nGeometric mean {Math.Exp(all.Average(one => Math.Log(one.Ratio))):0.00}, worst {worst.Ratio:0.0} ({worst.Name}), "
            + $"{all.Count(one => one.Ratio > 3)} of {all.Count} above 3, {wrong} with a different result. The node holds {run.ResidentBytes >> 20} MB.");
        return wrong;
    }
}
