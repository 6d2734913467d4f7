using System.Text;
using Harper.Bench.Commands;
using Harper.Bench.Results;
using Harper.Bench.Rivals;

namespace Harper.Bench.Report;

/// <summary>Writes the table that sets this system beside other replicated databases.</summary>
internal static class RivalsPart
{
    private static readonly string[] Others = ["original", "Galera", "PostgreSQL", "pglogical", "MongoDB"];

    /// <summary>Several runs may fill the table, but only those with the machine and the versions of all later ones.</summary>
    public static IReadOnlyList<Result> WithoutOutdated(IReadOnlyList<Result> all)
    {
        var runs = all.Where(result => result is { Kind: Kinds.Facts, Row: RivalsCommand.Name }).ToList();
        var outdated = runs.Where((run, place) => !runs.Skip(place).All(later => later.Facts!.IsLike(run.Facts!))).Select(run => run.Run).ToHashSet();
        return [.. all.Where(result => !outdated.Contains(result.Run))];
    }

    public static void Write(StringBuilder text, Summary summary)
    {
        if (summary.All.All(result => result.Kind != Kinds.Rival)) return;
        text.Append("""

            ## Replicated pair

            `rivals` runs two nodes of each system, with typed tables and asynchronous replication unless noted. The first node fsyncs each write
            before it responds. SQL servers receive single rows as prepared statements. Harper and Harper for .NET receive `insert` and
            `search_by_id` over HTTP.

            """);
        var others = Measured(summary, Others);
        foreach (var system in others) text.Append(SetupOf(system)).Append('\n');
        if (RivalRow.All.Any(row => Has(summary, row.Name))) WriteThroughput(text, summary, others);
        if (DelayRow.All.Any(row => Has(summary, row.Name))) WriteDelays(text, summary);
    }

    private static void WriteThroughput(StringBuilder text, Summary summary, List<string> others)
    {
        text.Append($"""

            The table shows records per second after a warm-up. An insert counts once the second node has it. In parentheses is the CPU time per
            record in µs: both nodes + the client. The baseline is what the named component achieves alone on this machine.

            {Head(["Workload", .. others.Append("ours").Select(Summary.TitleOf), "Ratio to the fastest other system", "Baseline"])}

            """);
        foreach (var row in RivalRow.All.Where(row => Has(summary, row.Name)))
        {
            double? Of(string system, Func<RivalFigures, double> figure) =>
                Summary.Median(summary.Last(Kinds.Rival, row.Name, system).Select(result => result.Rival).OfType<RivalFigures>().Select(figure));
            double? Rate(string system) => Of(system, figures => figures.PerSecond);
            string Cell(string system) => $"{N(Rate(system))} ({N(Of(system, figures => figures.CpuMicroseconds))} + {N(Of(system, figures => figures.CpuOfLoad))})";
            var (ours, limit) = (Rate("ours"), summary.Ceiling(row.LimitName));
            var cells = string.Join(" | ", others.Append("ours").Select(Cell));
            text.Append($"| {row.Title} | {cells} | {N(ours / others.Max(Rate))} | {N(limit)} ({row.LimitTitle}) |\n");
        }
    }

    private static void WriteDelays(StringBuilder text, Summary summary)
    {
        var systems = Measured(summary, [.. Others, "ours", BarePair.System.Id]);
        if (systems.Contains(BarePair.System.Id))
            text.Append("\nThe latency baseline is a pair of minimal servers that only fsync and forward each request.\n");
        text.Append($"""

            {Head(["Latency in ms: p50 / p99 / p99.9", .. systems.Select(Summary.TitleOf)])}

            """);
        foreach (var row in DelayRow.All.Where(row => Has(summary, row.Name)))
        {
            double? Of(string system, Func<DelayFigures, double?> figure) =>
                Summary.Median(summary.Last(Kinds.Rival, row.Name, system).Select(result => result.Delay).OfType<DelayFigures>().Select(figure).OfType<double>());
            double? Middle(string system) => Of(system, delay => delay.Times.P50);
            string Cell(string system) => $"{N(Middle(system))} / {N(Of(system, delay => delay.Times.P99))} / {N(Of(system, delay => delay.Times.P999))}"
                + (Of(system, delay => delay.PerSecond) is { } rate ? $" at {N(rate)}/s" : "");
            text.Append($"| {row.Title} | {string.Join(" | ", systems.Select(Cell))} |\n");
        }
    }

    private static List<string> Measured(Summary summary, string[] systems) =>
        [.. systems.Where(system => summary.All.Any(result => result.Kind == Kinds.Rival && result.System == system))];

    private static bool Has(Summary summary, string row) => summary.All.Any(result => result.Kind == Kinds.Rival && result.Row == row);

    private static string Head(string[] titles) => $"| {string.Join(" | ", titles)} |\n|{string.Concat(titles.Select(_ => "---|"))}";

    private static string SetupOf(string system) => system switch
    {
        "original" => "Harper receives fewer records than the others, so that its run takes about as long.",
        "Galera" => "Galera certifies each write on both nodes before it commits.",
        "PostgreSQL" => "PostgreSQL uses logical replication, and its subscriber does not wait for fsync.",
        "pglogical" => "With pglogical, both servers accept writes.",
        "MongoDB" => "MongoDB runs as a replica set with the write concern `w:1, j:true`.",
        _ => "",
    };

    private static string N(double? value) => MainTable.Number(value, "");
}
