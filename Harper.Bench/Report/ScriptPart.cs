using System.Globalization;
using System.Text;
using Harper.Bench.Results;
using Harper.Bench.Rows;

namespace Harper.Bench.Report;

/// <summary>Writes the table on resources in JavaScript.</summary>
internal static class ScriptPart
{
    public static void Write(StringBuilder text, Summary summary)
    {
        if (summary.Last(Kinds.Rest, ScriptRows.All[0].Name, "ours").Count == 0) return;
        text.Append("\n## JavaScript\n\nCalls per second of the same `resources.js` on one node of a pair, and that node's resident memory after each row. Harper has one worker thread.\n\n");
        text.Append("| Resource | Harper | Harper for .NET | Factor | CPU, µs: Harper, Harper for .NET ");
        text.Append("| Memory, MB: Harper, Harper for .NET |\n|---|---|---|---|---|---|\n");
        foreach (var row in ScriptRows.All)
        {
            double? Of(string system, Func<RestFigures, double?> figure) => RestPart.Median(summary, row, system, figure);
            string Both(Func<RestFigures, double?> figure, string between) => MainTable.Number(Of("original", figure), "") + between + MainTable.Number(Of("ours", figure), "");
            var factor = Of("ours", figures => figures.PerSecond) / Of("original", figures => figures.PerSecond);
            text.Append(CultureInfo.InvariantCulture, $"| {row.Title} | {Both(figures => figures.PerSecond, " | ")} | {factor:0.0} | ");
            text.Append(CultureInfo.InvariantCulture, $"{Both(figures => figures.CpuMicroseconds, ", ")} | {Both(figures => figures.ResidentBytes / 1e6, ", ")} |\n");
        }
    }
}
