using System.Globalization;
using System.Text;
using Harper.Bench.Measure;
using Harper.Bench.Results;
using Harper.Bench.Rows;

namespace Harper.Bench.Report;

/// <summary>Writes the details below the main table: the plots, the machine, and the spread between rounds.</summary>
internal static class Detail
{
    /// <summary>When other programs use more cores than this, rates say little.</summary>
    private const double Quiet = 0.2;

    public static void Write(StringBuilder text, Summary summary)
    {
        text.Append("![Replicated records per second](benchmarks/throughput.svg)\n\n![CPU per record](benchmarks/cpu.svg)\n\n");
        text.Append("### Variation between rounds\n\nRecords per second in the slowest and the fastest round. ");
        text.Append("In parentheses is the CPU time per record in µs, on the writing node and on its peer.\n\n");
        text.Append("| Workload | Harper | Harper for .NET |\n|---|---|---|\n");
        foreach (var row in summary.ThroughputRows)
            text.Append(CultureInfo.InvariantCulture, $"| {row.Name} | {Rounds(summary, row, "original")} | {Rounds(summary, row, "ours")} |\n");
    }

    public static void WriteSetup(StringBuilder text, Summary summary)
    {
        if (!summary.Facts.Any()) return;
        text.Append("\n## Hardware and versions\n\n");
        var runs = summary.Facts.DistinctBy(result => result.Row is Commands.RivalsCommand.Name or Kinds.Scale ? result.Run : result.Row).Reverse()
            .Select(result => (Command: result.Row, Facts: result.Facts!));
        foreach (var alike in runs.GroupBy(run => (Machine: Describe(run.Facts.Machine), Ours: run.Facts.Versions.GetValueOrDefault("ours"))))
        {
            var versions = alike.SelectMany(run => run.Facts.Versions).Distinct().Select(pair => $"{Summary.TitleOf(pair.Key)} {pair.Value}");
            var setting = $"{alike.Key.Machine}: {string.Join("; ", versions)}".TrimEnd(':', ' ');
            text.Append(CultureInfo.InvariantCulture, $"Measured at {alike.First().Facts.Machine.Time} on {setting}.\n\n");
            foreach (var (command, facts) in alike.DistinctBy(run => (run.Command, run.Facts.Options)))
                text.Append(CultureInfo.InvariantCulture, $"- `{command}`: {string.Join(". ", facts.Remarks.Prepend(facts.Options))}\n");
            text.Append('\n');
        }

        foreach (var failure in summary.Failures) text.Append("- ").Append(failure).Append('\n');
        if (summary.OthersCores > Quiet)
            text.Append(CultureInfo.InvariantCulture, $"- **Other programs used a median of {summary.OthersCores:0.0} cores, so compare CPU time rather than throughput.**\n");
    }

    private static string Describe(MachineFacts machine) => string.Create(CultureInfo.InvariantCulture,
        $"{machine.Cores} cores of {machine.Processor}, {machine.MemoryGigabytes} GB, {machine.Kernel}, {machine.FileSystem}, {machine.Runtime}");

    private static string Rounds(Summary summary, RowSpec row, string system)
    {
        if (summary.Range(system, row.Name) is not { } range) return "–";
        var taking = MainTable.Number(summary.Of(system, row.Name, figures => figures.CpuA), "");
        var receiving = MainTable.Number(summary.Of(system, row.Name, figures => figures.CpuB), "");
        return string.Create(CultureInfo.InvariantCulture, $"{range.Low:n0}–{range.High:n0} ({taking} + {receiving})");
    }
}
