using Harper.Bench.Growth;
using Harper.Bench.Results;
using Harper.Bench.Rows;

namespace Harper.Bench.Report;

/// <summary>Picks figures from all results. For each figure the run that measured it last counts, with the median over its rounds.</summary>
internal sealed class Summary(IReadOnlyList<Result> all)
{
    public static readonly string[] Systems = ["original", "ours"];

    public IReadOnlyList<Result> All => all;

    /// <summary>The throughput rows that have a result.</summary>
    public IEnumerable<RowSpec> ThroughputRows => RowSpec.All.Where(row => Systems.Any(system => Throughput(system, row.Name).Any()));

    /// <summary>The display name for a system's key in the results file.</summary>
    public static string TitleOf(string system) => system switch
    {
        "original" => "Harper",
        "ours" => "Harper for .NET",
        "Galera" => "MariaDB Galera",
        "bare" => "Baseline",
        _ => system,
    };

    /// <summary>The facts of the runs that have results, the newest run first.</summary>
    public IEnumerable<Result> Facts => all.Where(result => result.Kind == Kinds.Facts && all.Any(other => other.Run == result.Run && other.Kind != Kinds.Facts)).Reverse();

    /// <summary>All rounds of one row in the run that tried it last.</summary>
    public IReadOnlyList<Result> Last(string kind, string row, string system)
    {
        var tried = all.Where(result => result.Kind == kind && result.Row == row && result.System == system).ToList();
        return tried.Count == 0 ? [] : [.. tried.Where(result => result.Run == tried[^1].Run)];
    }

    public double? Replicated(string system, string row) => Of(system, row, figures => figures.Replicated);

    public double? Cpu(string system, string row) => Of(system, row, figures => figures.CpuA + figures.CpuB);

    public double? Of(string system, string row, Func<ThroughputFigures, double> figure) =>
        Median(Throughput(system, row).Select(figure));

    public double? Other(string system, string row, Func<RoundFigures, double?> figure) =>
        Median(Last(Kinds.Row, row, system).Select(result => result.Others is { } others ? figure(others) : null).OfType<double>());

    public double? Ceiling(string name) => Last(Kinds.Ceiling, name, "").LastOrDefault(result => result.Ceiling is > 0)?.Ceiling;

    /// <summary>The lowest and the highest rate of all rounds.</summary>
    public (double Low, double High)? Range(string system, string row)
    {
        var rates = Throughput(system, row).Select(figures => figures.Replicated).ToList();
        return rates.Count == 0 ? null : (rates.Min(), rates.Max());
    }

    public double OthersCores => Median(all.Where(result => result.Throughput is not null && result.Kind == Kinds.Row).GroupBy(result => (result.Row, result.System))
        .SelectMany(rows => Throughput(rows.Key.System, rows.Key.Row)).Select(figures => figures.OthersCores)) ?? 0;

    /// <summary>The points of a growth curve. For each size the last measurement counts.</summary>
    public IReadOnlyList<GrowthPoint> Curve(string name) =>
        [.. all.Where(result => result.Kind == Kinds.Growth && result.Row == name).Select(result => result.Point).OfType<GrowthPoint>()
            .GroupBy(point => point.Size).Select(points => points.Last()).OrderBy(point => point.Size)];

    /// <summary>
    /// Rows without a figure, with the reason. A row is listed when the last run that tried it got no figure at all, and a growth curve also when its last
    /// point failed.
    /// </summary>
    public IEnumerable<string> Failures => all.Where(result => result.Kind is Kinds.Row or Kinds.Growth or Kinds.Latency or Kinds.Ceiling)
        .GroupBy(result => (result.Kind, result.Row, result.System))
        .Select(rows => Last(rows.Key.Kind, rows.Key.Row, rows.Key.System))
        .Where(last => last.All(result => result.Failure is not null) || (last[0].Kind == Kinds.Growth && last[^1].Failure is not null))
        .Select(last => $"{TitleOf(last[^1].System)} `{last[^1].Row}` failed: {last[^1].Failure}".Trim());

    public static double? Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToArray();
        return sorted.Length == 0 ? null : sorted.Length % 2 == 1 ? sorted[sorted.Length / 2] : (sorted[sorted.Length / 2 - 1] + sorted[sorted.Length / 2]) / 2;
    }

    private IEnumerable<ThroughputFigures> Throughput(string system, string row) => Last(Kinds.Row, row, system).Select(result => result.Throughput).OfType<ThroughputFigures>();
}
