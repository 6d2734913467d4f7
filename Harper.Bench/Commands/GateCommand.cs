using System.Globalization;
using Harper.Bench.Measure;
using Harper.Bench.Results;
using Harper.Bench.Rivals;
using Harper.Bench.Rows;
using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

/// <summary>
/// Compares two builds of this system in alternation and says which figures moved by more than noise. The exit code is 1 if one became worse.
/// </summary>
internal static class GateCommand
{
    public static readonly string[] Usual =
    [
        "dynamic-1000", "typed-1000", "single-4", "single-64", "read-64",
        RowNames.Visible, RowNames.Start, RowNames.MemoryIdle, RowNames.Memory200K, RowNames.Copy,
    ];

    /// <summary>The loads that the main table lacks, such as reads and many connections.</summary>
    private static readonly RivalRow[] Further = [.. RivalRow.All.ExceptBy(RowNames.All, row => row.Name)];

    public static int Execute(BenchSettings settings, string before, string after, IReadOnlyList<string> names, int rounds)
    {
        if (rounds < 2) throw new BenchFailure("one round tells nothing about noise: --rounds 2 at least, 5 is usual");
        var rows = names.Count > 0 ? names : Usual;
        string[] known = [.. RowNames.All, .. Further.Select(row => row.Name)];
        if (rows.Except(known).FirstOrDefault() is { } unknown) throw new BenchFailure($"there is no row '{unknown}': {string.Join(", ", known)}");
        SystemUnderTest[] builds =
            [Revision.Build("before", before, settings.Folder, Console.WriteLine), Revision.Build("after", after, settings.Folder, Console.WriteLine)];
        var options = new RunOptions(settings, rows, Quick: true, rounds, OursOnly: true);
        var recorder = Recording.Begin(settings, "gate", $"{builds[0].Version} against {builds[1].Version}, {rounds} rounds{settings}", builds, [], rounds * 2 * rows.Count);
        for (var round = 1; round <= rounds; round++)
            foreach (var build in round % 2 == 1 ? builds : [.. builds.Reverse()])
            {
                RunCommand.RatesOf(recorder, options, build, round, Kinds.GateRow);
                RunFurther(recorder, options, build, round);
                RunCommand.VolumeOf(recorder, options, build, round, Kinds.GateRow);
            }

        var movements = Movements([.. recorder.Log.All.Where(result => result.Run == recorder.RunName && result.Kind == Kinds.GateRow)]).ToList();
        foreach (var movement in movements)
        {
            recorder.Add(new Result(recorder.RunName, Kinds.Gate, movement.Figure, "", 0) { Movement = movement });
            Console.WriteLine(Describe(movement));
        }

        Recording.End(recorder, settings);
        Console.WriteLine(movements.Any(movement => movement.Worse) ? "WORSE" : recorder.Failures > 0 ? "INCOMPLETE" : "no regressions");
        return movements.Any(movement => movement.Worse) || recorder.Failures > 0 ? 1 : 0;
    }

    private static void RunFurther(RunRecorder recorder, RunOptions options, SystemUnderTest build, int round)
    {
        using var holder = new PairHolder(
            build, options.Shared.Folder, pair => Array.ForEach(RivalRow.WarmUp, row => row.Run(new HarperContender(pair), options.Scale)));
        foreach (var row in Further.Where(row => options.Includes(row.Name)))
        {
            var title = $"{build.Id}, round {round}: {row.Name}";
            if (recorder.Log.Has(recorder.RunName, Kinds.GateRow, row.Name, build.Id, round)) recorder.Skip(title);
            else recorder.Step(title, Kinds.GateRow, row.Name, build, round, TimeSpan.FromMinutes(6), holder.Break, add => Run(row, add));
        }

        string Run(RivalRow row, Action<Result> add)
        {
            var figures = row.Run(new HarperContender(holder.Pair), options.Scale);
            add(new Result("", "", row.Name, "", 0) { Rival = figures });
            return RivalRow.Describe(figures);
        }
    }

    private static IEnumerable<Movement> Movements(IReadOnlyList<Result> measured)
    {
        foreach (var row in RowSpec.All.Select(row => row.Name))
        {
            if (Of($"{row} replicated records/s", true, row, result => result.Throughput?.Replicated) is { } rate) yield return rate;
            if (Of($"{row} CPU of both nodes, µs/record", false, row, result => result.Throughput is { } figures ? figures.CpuA + figures.CpuB : null) is { } cpu) yield return cpu;
        }

        foreach (var row in Further.Select(row => row.Name))
        {
            if (Of($"{row} records/s", true, row, result => result.Rival?.PerSecond) is { } rate) yield return rate;
            if (Of($"{row} CPU of both nodes, µs/record", false, row, result => result.Rival?.CpuMicroseconds) is { } cpu) yield return cpu;
        }

        if (Of("insert latency p50, ms", false, RowNames.Visible, result => result.Others?.Acknowledged?.P50) is { } acknowledged) yield return acknowledged;
        if (Of("replication lag p50, ms", false, RowNames.Visible, result => result.Others?.Visible?.P50) is { } visible) yield return visible;
        if (Of("replication lag p99, ms", false, RowNames.Visible, result => result.Others?.Visible?.P99) is { } tail) yield return tail;
        if (Of("first start, s", false, RowNames.Start, result => result.Others?.FirstStartSeconds) is { } start) yield return start;
        if (Of("memory when idle, MB", false, RowNames.MemoryIdle, result => result.Others?.IdleMegabytes) is { } idle) yield return idle;
        if (Of("memory after 200,000 records, MB", false, RowNames.Memory200K, result => result.Others?.MegabytesAfter200K) is { } used) yield return used;
        if (Of("copied records/s", true, RowNames.Copy, result => result.Others?.CopyRate) is { } copy) yield return copy;

        Movement? Of(string figure, bool moreIsBetter, string row, Func<Result, double?> pick)
        {
            double[] All(string build) => [.. measured.Where(result => result.System == build && result.Row == row).Select(pick).OfType<double>()];
            var (before, after) = (All("before"), All("after"));
            return before.Length == 0 || after.Length == 0 ? null : Movement.Of(figure, before, after, moreIsBetter);
        }
    }

    private static string Describe(Movement movement) => string.Create(CultureInfo.InvariantCulture,
        $"{movement.Figure,-44} {movement.Before,12:n1} -> {movement.After,12:n1}  {movement.Change,8:+0.0%;-0.0%}  noise {movement.Noise:0.0%}  {movement.Verdict}");
}
