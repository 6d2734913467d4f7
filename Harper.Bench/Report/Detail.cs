using System.Globalization;
using System.Text;
using Harper.Bench.Measure;
using Harper.Bench.Rows;

namespace Harper.Bench.Report;

/// <summary>Writes the details below the main table: the plots, the machine, and the spread between rounds.</summary>
internal static class Detail
{
    /// <summary>When other programs use more cores than this, rates say little.</summary>
    private const double Quiet = 0.2;

    public static void Write(StringBuilder text, Summary summary)
    {
        text.Append("The limit is what one part does alone on both cores. A replicated pair does every part twice. Syncs are counted with strace.\n\n");
        text.Append("![Replicated records per second](benchmarks/throughput.svg)\n\n![CPU per record](benchmarks/cpu.svg)\n\n");
        Measured(text, summary);
        foreach (var failure in summary.Failures) text.Append("- ").Append(failure).Append('\n');
        if (summary.OthersCores > Quiet || summary.Failures.Any()) text.Append('\n');
        text.Append("### By row\n\nThe rate of the slowest and of the fastest round. In brackets, the microseconds of CPU per record on the node that takes it and on the other.\n\n");
        text.Append("| Row | Original | This system |\n|---|---|---|\n");
        foreach (var row in RowSpec.All)
            text.Append(CultureInfo.InvariantCulture, $"| {row.Name} | {Rounds(summary, row, "original")} | {Rounds(summary, row, "ours")} |\n");
    }

    private static void Measured(StringBuilder text, Summary summary)
    {
        var runs = summary.Facts.DistinctBy(result => result.Row == Commands.RivalsCommand.Name ? result.Run : result.Row).Reverse()
            .Select(result => (Command: result.Row, Facts: result.Facts!));
        foreach (var alike in runs.GroupBy(run => (Machine: Describe(run.Facts.Machine), Ours: run.Facts.Versions.GetValueOrDefault("ours"))))
        {
            var versions = alike.SelectMany(run => run.Facts.Versions).Distinct().Select(pair => $"{pair.Key} {pair.Value}");
            var setting = $"{alike.Key.Machine}: {string.Join("; ", versions)}".TrimEnd(':', ' ');
            text.Append(CultureInfo.InvariantCulture, $"**Measured** from {alike.First().Facts.Machine.Time} on {setting}.\n\n");
            foreach (var (command, facts) in alike.DistinctBy(run => (run.Command, run.Facts.Options)))
                text.Append(CultureInfo.InvariantCulture, $"- `{command}`: {string.Join(". ", facts.Remarks.Prepend(facts.Options))}\n");
            text.Append('\n');
        }

        if (summary.OthersCores > Quiet)
            text.Append(CultureInfo.InvariantCulture, $"- **Not a quiet machine: other programs used {summary.OthersCores:0.0} cores in the median row. Compare CPU per record, not rates.**\n");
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
