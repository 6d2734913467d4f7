using System.Globalization;
using System.Text.Json;
using Harper.Bench.Queries;

namespace Harper.Bench.Joins;

/// <param name="First">Milliseconds of CPU for the first run after the start, which follows the first runs of the queries before it.</param>
/// <param name="Later">The median of the later runs.</param>
internal sealed record TradeFigure(double First, double Later, string[][] Rows)
{
    /// <summary>What the nodes sent to each other in the last run.</summary>
    public long Bytes { get; init; }

    /// <summary>Sums of fractions depend on the order of their rows, so numbers need to agree in only ten digits.</summary>
    public bool AgreesWith(TradeFigure other) => Rows.Length == other.Rows.Length
        && Rows.Zip(other.Rows).All(pair => pair.First.Length == pair.Second.Length && pair.First.Zip(pair.Second, AreSame).All(same => same));

    private static bool AreSame(string one, string other) => one == other || (double.TryParse(one, CultureInfo.InvariantCulture, out var first)
        && double.TryParse(other, CultureInfo.InvariantCulture, out var second) && Math.Abs(first - second) <= 1e-10 * Math.Abs(second));
}

/// <summary>The folder of one system at one scale: its loaded tables, and the figures that were last measured on them.</summary>
internal sealed class TradeRun(string folder)
{
    private readonly string _file = Path.Combine(folder, "figures.json");

    /// <summary>By statement.</summary>
    public Dictionary<string, TradeFigure> Figures =>
        field ??= File.Exists(_file) ? JsonSerializer.Deserialize<Dictionary<string, TradeFigure>>(File.ReadAllText(_file))! : [];

    public void Measure(Func<string, ITradeSide> start, TradeTable[] tables, string[] statements, int rounds)
    {
        if (!File.Exists(_file)) Load(start, tables, statements);
        using var side = start(folder);
        var starting = QueryCost.Used(side.ProcessIds, () => Array.ForEach(side.ProcessIds, QueryCost.AwaitRest));
        Console.WriteLine($"{Path.GetFileName(folder)} used {starting / 1000:0.0} s of CPU between startup and idle");
        var (runs, rows) = (Array.ConvertAll(statements, _ => new List<double>()), new string[statements.Length][][]);
        var bytes = new long[statements.Length];
        for (var round = 0; round <= rounds; round++)
        {
            foreach (var (place, statement) in statements.Index())
            {
                var before = round == rounds ? side.BytesBetween : 0;
                runs[place].Add(QueryCost.Used(side.ProcessIds, () => rows[place] = side.Rows(statement)));
                if (round == rounds) bytes[place] = side.BytesBetween - before;
            }
        }

        foreach (var (place, statement) in statements.Index())
            Figures[statement] = new TradeFigure(runs[place][0], runs[place].Skip(1).Order().ElementAt(rounds / 2), rows[place]) { Bytes = bytes[place] };
        File.WriteAllText(_file, JsonSerializer.Serialize(Figures));
        var peak = File.ReadLines($"/proc/{side.ProcessId}/status").First(line => line.StartsWith("VmHWM:", StringComparison.Ordinal));
        Console.WriteLine($"{Path.GetFileName(folder)} had a peak memory of {long.Parse(peak[6..^2], CultureInfo.InvariantCulture) >> 10} MB");
    }

    private void Load(Func<string, ITradeSide> start, TradeTable[] tables, string[] statements)
    {
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        using var side = start(folder);
        var loading = QueryCost.Used(side.ProcessIds, () => Array.ForEach(tables, side.Load));
        Console.WriteLine($"{Path.GetFileName(folder)} loaded in {loading / 1000:0.0} s of CPU");

        // The measured start is that of a system which was in use.
        foreach (var statement in statements.Concat(statements)) side.Rows(statement);
        File.WriteAllText(_file, "{}");
    }
}
