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
        if (summary.All.All(result => result is { Rival: null, Delay: null })) return;
        var others = Measured(summary, Others);
        text.Append($"""

            ## Beside other databases

            Replicated records, or reads, per second, after a warm-up; in brackets the microseconds of CPU that both nodes and the load took for each. All tables are
            typed. The first node of each pair syncs before it answers; PostgreSQL's second node, fed by logical replication, does not wait for its disk. SQL servers
            get single rows as prepared statements. Harper gets `insert` and `search_by_id`.
            With pglogical both servers take writes. MongoDB's replica set gets `w:1, j:true` through its own driver.

            {Head(["Work", .. others.Select(TitleOf), TitleOf("ours"), "Factor to the fastest other", "Limit of the machine"])}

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

        if (summary.All.Any(result => result.Delay is not null)) WriteDelays(text, summary);
    }

    private static void WriteDelays(StringBuilder text, Summary summary)
    {
        var systems = Measured(summary, [.. Others, "ours", BarePair.System.Id]);
        text.Append($"""

            Delays in milliseconds: p50 / p99 / p99.9. The bare pair only syncs each request and passes it on to a second sync, so it shows the machine's own part.

            {Head(["Delay", .. systems.Select(TitleOf)])}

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

    private static string TitleOf(string system) =>
        system switch { "original" => "Original", "Galera" => "MariaDB Galera", "ours" => "This system", "bare" => "Bare pair", _ => system };

    private static string N(double? value) => MainTable.Number(value, "");
}
