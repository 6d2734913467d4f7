using System.Text;
using Harper.Bench.Results;
using Harper.Bench.Rows;

namespace Harper.Bench.Report;

/// <summary>
/// Writes <c>docs/reference/benchmarks.md</c> and its plots from all results. Only the text between the markers is replaced. The rest is written by hand.
/// </summary>
internal static class BenchmarkReport
{
    public static void Write(string docs, IReadOnlyList<Result> all)
    {
        var plots = Path.Combine(docs, "benchmarks");
        Directory.CreateDirectory(plots);
        var summary = new Summary(RivalsPart.WithoutOutdated(all));
        var text = new StringBuilder();
        if (all.Any(result => result.Kind == Kinds.Row))
        {
            text.Append("## Comparison with Harper\n\n");
            MainTable.Write(text, summary);
        }

        if (summary.ThroughputRows.Any())
        {
            Detail.Write(text, summary);
            Bars("throughput", "Replication throughput, with two nodes and the client on one machine", "records per second, logarithmic", summary.Replicated);
            Bars("cpu", "CPU time of both nodes", "microseconds per record, logarithmic", summary.Cpu);
        }

        RivalsPart.Write(text, summary);
        RestPart.Write(text, summary);
        ScriptPart.Write(text, summary);
        LatencyPart.Write(text, summary, plots);
        GrowthPart.Write(text, summary, plots);
        ScalePart.Write(text, summary);
        GatePart.Write(text, summary);
        Detail.WriteSetup(text, summary);
        ManagedSection.Write(Path.Combine(docs, "benchmarks.md"), "results", text.ToString().TrimStart());

        void Bars(string name, string title, string unit, Func<string, string, double?> figure) => File.WriteAllText(
            Path.Combine(plots, name + ".svg"),
            Svg.Bars(
                title, [.. Summary.Systems.Select(Summary.TitleOf)],
                [.. summary.ThroughputRows.Select(row => (row.Title, Summary.Systems.Select(system => figure(system, row.Name)).ToArray()))],
                unit, logarithmic: true));
    }
}
