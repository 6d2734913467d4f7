using System.Globalization;
using System.Text;
using Harper.Bench.Results;
using Harper.Bench.Rows;

namespace Harper.Bench.Report;

/// <summary>Writes the main table: how much faster and how much smaller this system is than the original.</summary>
internal static class MainTable
{
    public static void Write(StringBuilder text, Summary summary)
    {
        text.Append("| Workload | Harper | Harper for .NET | Factor | Baseline |\n|---|---|---|---|---|\n");
        foreach (var row in RowSpec.All)
            Line(text, row.Title, summary.Replicated("original", row.Name), summary.Replicated("ours", row.Name), "rec/s", false, Limits.Of(summary, row.Name));
        Line(text, "CPU per replicated record, dynamic, both nodes together", summary.Cpu("original", "dynamic-1000"), summary.Cpu("ours", "dynamic-1000"), "µs", true, null);
        Others(text, summary, RowNames.Visible, "replication lag, p50", figures => figures.Visible?.P50, "ms", true);
        Others(text, summary, RowNames.Visible, "replication lag, p99", figures => figures.Visible?.P99, "ms", true);
        Others(text, summary, RowNames.Copy, "full copy to a joining node, dynamic, 200,000 records", figures => figures.CopyRate, "rec/s", false);
        Others(text, summary, RowNames.CatchUp, "catch-up of 100,000 missed records, excluding startup", figures => figures.CatchUpRate, "rec/s", false);
        Others(text, summary, RowNames.Copy, "maximum latency on a node that is receiving a full copy", figures => figures.WorstAnswerDuringCopyMs, "ms", true, limit: false);
        Line(text, "unnecessary full copies after a restart", null, null, "", true, null, Copies(summary, "original"), Copies(summary, "ours"));
        Others(text, summary, RowNames.MemoryIdle, "memory per node, idle", figures => figures.IdleMegabytes, "MB", true);
        Others(text, summary, RowNames.Memory200K, "memory per node, 10 s after 200,000 records", figures => figures.MegabytesAfter200K, "MB", true);
        Others(text, summary, RowNames.Memory1M, "memory per node, 10 s after 1,000,000 records", figures => figures.MegabytesAfter1M, "MB", true);
        Others(text, summary, RowNames.Start, "startup time, empty node", figures => figures.FirstStartSeconds, "s", true);
        Others(text, summary, RowNames.Restarts, "startup time, with data", figures => figures.RestartSeconds, "s", true);
        Others(text, summary, RowNames.BuildStart, "startup time without precompilation", figures => figures.BuildOutputFirstStartSeconds, "s", true);
        Others(text, summary, RowNames.BuildStart, "restart time without precompilation", figures => figures.BuildOutputRestartSeconds, "s", true);
        Others(text, summary, RowNames.Disk, "disk, 400,000 dynamic records with their log", figures => figures.DiskMegabytesAt400K, "MB", true);
        Others(text, summary, RowNames.Syncs, "fsyncs per single insert, on the writing node", figures => figures.SyncsPerWrite, "", true);
        Others(text, summary, RowNames.Syncs, "fsyncs per single insert, on its peer", figures => figures.SyncsPerAppliedWrite, "", true);
        text.Append("\nThe baseline is what one component achieves alone on all cores. A replicated pair does that work twice.\n\n");
    }

    private static string? Copies(Summary summary, string system) =>
        summary.Last(Kinds.Row, RowNames.Restarts, system).LastOrDefault(result => result.Others?.Restarts is not null)?.Others is { } found
            ? string.Create(CultureInfo.InvariantCulture, $"{found.NeedlessCopies} of {found.Restarts}") : null;

    private static void Others(
        StringBuilder text, Summary summary, string row, string title, Func<RoundFigures, double?> figure, string unit, bool less, bool limit = true) =>
        Line(text, title, summary.Other("original", row, figure), summary.Other("ours", row, figure), unit, less, limit ? Limits.Of(summary, row) : null);

    private static void Line(
        StringBuilder text, string title, double? original, double? ours, string unit, bool less, (double Value, string Name)? limit,
        string? originalWords = null, string? oursWords = null)
    {
        if (original is null && ours is null && originalWords is null && oursWords is null) return;
        var factor = original is > 0 && ours is > 0 ? (less ? original / ours : ours / original) : null;
        text.Append(CultureInfo.InvariantCulture, $"| {title} | {originalWords ?? Number(original, unit)} | {oursWords ?? Number(ours, unit)} | ");
        text.Append(CultureInfo.InvariantCulture, $"{(factor is { } times ? times.ToString("0.0", CultureInfo.InvariantCulture) : "–")} | ");
        text.Append(CultureInfo.InvariantCulture, $"{(limit is { } named ? $"{Number(named.Value, unit)} ({named.Name})" : "–")} |\n");
    }

    public static string Number(double? value, string unit) => value is not { } number ? "–"
        : (Math.Abs(number) switch
        {
            0 => "0",
            >= 100 => number.ToString("n0", CultureInfo.InvariantCulture),
            >= 10 => number.ToString("0.0", CultureInfo.InvariantCulture),
            _ => number.ToString("0.##", CultureInfo.InvariantCulture),
        } + (unit.Length > 0 ? " " + unit : "")).TrimEnd();
}
