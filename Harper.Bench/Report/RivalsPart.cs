using System.Text;
using Harper.Bench.Results;
using Harper.Bench.Rivals;

namespace Harper.Bench.Report;

/// <summary>Writes the table that sets this system beside other replicated databases.</summary>
internal static class RivalsPart
{
    private static readonly string[] Others = ["original", "Galera", "PostgreSQL", "pglogical", "MongoDB"];

    public static void Write(StringBuilder text, Summary summary)
    {
        if (summary.All.All(result => result is { Rival: null, Delay: null })) return;
        text.Append("""

            ## Beside other databases

            Replicated records, or reads, per second, after a warm-up; in brackets the microseconds of CPU that both nodes and the load took for each. All tables are
            typed. The first node of each pair syncs before it answers; PostgreSQL's second node, fed by logical replication, does not wait for its disk. SQL servers
            get single rows as prepared statements, through libpq and MySqlConnector. Harper gets `insert` and `search_by_id`.
            With pglogical both servers take writes. MongoDB's replica set gets `w:1, j:true` through its own driver.

            | Work | Original | MariaDB Galera | PostgreSQL | pglogical | MongoDB | This system | Factor to the fastest other | Limit of the machine |
            |---|---|---|---|---|---|---|---|---|

            """);
        foreach (var row in RivalRow.All)
        {
            double? Of(string system, Func<RivalFigures, double> figure) =>
                Summary.Median(summary.Last(Kinds.Rival, row.Name, system).Select(result => result.Rival).OfType<RivalFigures>().Select(figure));
            double? Rate(string system) => Of(system, figures => figures.PerSecond);
            string Cell(string system) => $"{N(Rate(system))} ({N(Of(system, figures => figures.CpuMicroseconds))} + {N(Of(system, figures => figures.CpuOfLoad))})";
            var (ours, limit) = (Rate("ours"), summary.Ceiling(row.LimitName));
            text.Append($"| {row.Title} | {string.Join(" | ", Others.Select(Cell))} | {Cell("ours")} | {N(ours / Others.Max(Rate))} | {N(limit)} ({row.LimitTitle}) |\n");
        }

        if (summary.All.Any(result => result.Delay is not null)) WriteDelays(text, summary);
    }

    private static void WriteDelays(StringBuilder text, Summary summary)
    {
        text.Append("""

            Delays in milliseconds: p50 / p99 / p99.9. The bare pair only syncs each request and passes it on to a second sync, so it shows the machine's own part.

            | Delay | Original | MariaDB Galera | PostgreSQL | pglogical | MongoDB | This system | Bare pair |
            |---|---|---|---|---|---|---|---|

            """);
        foreach (var row in DelayRow.All)
        {
            double? Of(string system, Func<DelayFigures, double?> figure) =>
                Summary.Median(summary.Last(Kinds.Rival, row.Name, system).Select(result => result.Delay).OfType<DelayFigures>().Select(figure).OfType<double>());
            double? Middle(string system) => Of(system, delay => delay.Times.P50);
            string Cell(string system) => $"{N(Middle(system))} / {N(Of(system, delay => delay.Times.P99))} / {N(Of(system, delay => delay.Times.P999))}"
                + (Of(system, delay => delay.PerSecond) is { } rate ? $" at {N(rate)}/s" : "");
            var bare = BarePair.System.Id;
            text.Append($"| {row.Title} | {string.Join(" | ", Others.Select(Cell))} | {Cell("ours")} | {Cell(bare)} |\n");
        }
    }

    private static string N(double? value) => MainTable.Number(value, "");
}
