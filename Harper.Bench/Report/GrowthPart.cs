using System.Globalization;
using System.Text;
using Harper.Bench.Growth;

namespace Harper.Bench.Report;

/// <summary>Writes the growth curves: for each a table, plots of rate and memory, and its explanation.</summary>
internal static class GrowthPart
{
    public static void Write(StringBuilder text, Summary summary, string plots)
    {
        var drawn = GrowthCurve.All.Select(curve => (Curve: curve, Points: summary.Curve(curve.Name))).Where(curve => curve.Points.Count > 0).ToList();
        if (drawn.Count > 0) text.Append("\n## Growth\n");
        foreach (var (curve, points) in drawn)
        {
            var name = "growth-" + curve.Name;
            text.Append(CultureInfo.InvariantCulture, $"\n### {curve.Title}\n\n| {curve.Unit} | Replicated, records/s | Memory of the largest node, MB |\n|---|---|---|\n");
            foreach (var point in points)
                text.Append(CultureInfo.InvariantCulture, $"| {point.Size:n0} | {MainTable.Number(point.Rate, "")} | {point.Megabytes:n0} |\n");
            text.Append(CultureInfo.InvariantCulture, $"\n![Rate](benchmarks/{name}.svg)\n\n![Memory](benchmarks/{name}-memory.svg)\n\n");
            text.Append(Explanation.Of(plots, name));
            var logarithmic = points.All(point => point.Size > 50);
            File.WriteAllText(Path.Combine(plots, name + ".svg"), Svg.Lines(
                curve.Title, curve.Unit, "replicated records per second", [("records per second", [.. points.Select(point => (point.Size, point.Rate))])], logarithmic));
            File.WriteAllText(Path.Combine(plots, name + "-memory.svg"), Svg.Lines(
                curve.Title, curve.Unit, "memory of the largest node, MB", [("megabytes", [.. points.Select(point => (point.Size, point.Megabytes ?? 0))])], logarithmic));
        }
    }
}
