using System.Globalization;
using System.Text;
using Harper.Bench.Results;

namespace Harper.Bench.Report;

/// <summary>Writes the result of the last <c>gate</c> command.</summary>
internal static class GatePart
{
    public static void Write(StringBuilder text, Summary summary)
    {
        if (summary.All.LastOrDefault(result => result.Kind == Kinds.Gate)?.Run is not { } run) return;
        var facts = summary.All.First(result => result.Kind == Kinds.Facts && result.Run == run).Facts!;
        text.Append(CultureInfo.InvariantCulture, $"\n## Comparison of two builds\n\n`gate` measures two builds in turn ({facts.Options}).\n");
        text.Append("A change is significant if the medians differ by more than twice their standard error (*noise*), and by at least 3%.\n\n");
        text.Append("| Measurement | Before | After | Change | Noise | Significant change |\n|---|---|---|---|---|---|\n");
        foreach (var movement in summary.All.Where(result => result.Run == run).Select(result => result.Movement).OfType<Measure.Movement>())
            text.Append(CultureInfo.InvariantCulture,
                $"| {movement.Figure} | {MainTable.Number(movement.Before, "")} | {MainTable.Number(movement.After, "")} | {movement.Change * 100:+0.0;-0.0} % | {movement.Noise * 100:0.0} % | {movement.Verdict} |\n");
    }
}
