using System.Globalization;
using System.Text;
using Harper.Bench.Results;

namespace Harper.Bench.Report;

/// <summary>Writes the table of the <c>scale</c> command, whose first round has a tenth of the size of its second.</summary>
internal static class ScalePart
{
    public static void Write(StringBuilder text, Summary summary)
    {
        var scenarios = summary.All.Where(result => result.Scale is not null).Select(result => result.Row).Distinct().Order(StringComparer.Ordinal).ToList();
        if (scenarios is []) return;
        text.Append("""

            ## Large tables

            `Harper.Bench -- scale` measures each operation once, on one node. Meanwhile another session updates a row of another table every 50 ms, and
            *stall* is its longest wait. CPU times include those updates and JIT compilation. Each cell shows Harper for .NET / PostgreSQL.

            | Operation | CPU, ms | CPU at a tenth of the size, ms | Elapsed, ms | Peak memory, MiB | Stall, ms |
            |---|---|---|---|---|---|

            """);
        foreach (var scenario in scenarios)
        {
            for (var place = 0; Figures(scenario, "ours", 2).ElementAtOrDefault(place) is { } ours; place++)
            {
                var name = ours.Operation + (ours.Disk is null ? "" : $" ({Both(2, one => one.Disk)})");
                var cpu = $"{Both(2, one => Time(one.CpuMs))} | {Both(1, one => Time(one.CpuMs))}";
                var rest = $"{Both(2, one => Time(one.ElapsedMs))} | {Both(2, one => $"{one.PeakBytes >> 20:n0}")} | {Both(2, StallOf)}";
                text.Append(CultureInfo.InvariantCulture, $"| {name} | {cpu} | {rest} |\n");

                string Both(int round, Func<ScaleFigures, string?> show) => string.Join(" / ",
                    from system in (string[])["ours", "PostgreSQL"]
                    let figures = Figures(scenario, system, round).ElementAtOrDefault(place)
                    select figures is null ? "-" : show(figures));
            }
        }

        IEnumerable<ScaleFigures> Figures(string scenario, string system, int round) =>
            summary.Last(Kinds.Scale, scenario, system).Where(result => result.Round == round).Select(result => result.Scale).OfType<ScaleFigures>();
    }

    public static string StallOf(ScaleFigures figures) => $"{figures.StallMs:n0}" + (figures.Failures > 0 ? $" ({figures.Failures} failed)" : "");

    private static string Time(double milliseconds) => milliseconds.ToString(milliseconds < 10 ? "n2" : "n0", CultureInfo.InvariantCulture);
}
