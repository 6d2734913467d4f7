using System.Globalization;
using System.Text;
using Harper.Bench.Results;
using Harper.Bench.Rows;

namespace Harper.Bench.Report;

/// <summary>Writes the table on requests to the data port.</summary>
internal static class RestPart
{
    public static double? Median(Summary summary, RestRow row, string system, Func<RestFigures, double?> figure) =>
        Summary.Median(summary.Last(Kinds.Rest, row.Name, system).Select(result => result.Rest is { } rest ? figure(rest) : null).OfType<double>());

    public static void Write(StringBuilder text, Summary summary)
    {
        if (RestRow.All.All(row => summary.Last(Kinds.Rest, row.Name, "ours").Count == 0)) return;
        text.Append("\n## REST\n\nRequests per second to one node of a pair. Latency is p50 / p99 in ms, at half of each system's peak throughput.\n\n");
        text.Append("| Request | Harper | Harper for .NET | Factor | CPU, µs: Harper, Harper for .NET ");
        text.Append("| Latency: Harper | Latency: Harper for .NET |\n|---|---|---|---|---|---|---|\n");
        foreach (var row in RestRow.All)
        {
            double? Of(string system, Func<RestFigures, double?> figure) => Median(summary, row, system, figure);
            string N(double? value) => MainTable.Number(value, "");
            string Half(string system) => $"{N(Of(system, figures => figures.HalfLoad?.P50))} / {N(Of(system, figures => figures.HalfLoad?.P99))}";
            var (original, ours) = (Of("original", figures => figures.PerSecond), Of("ours", figures => figures.PerSecond));
            text.Append(CultureInfo.InvariantCulture, $"| {row.Title} | {N(original)} | {N(ours)} | {(ours / original is { } factor ? factor.ToString("0.0", CultureInfo.InvariantCulture) : "–")} | ");
            text.Append(CultureInfo.InvariantCulture, $"{N(Of("original", figures => figures.CpuMicroseconds))}, {N(Of("ours", figures => figures.CpuMicroseconds))} | {Half("original")} | {Half("ours")} |\n");
        }
    }
}
