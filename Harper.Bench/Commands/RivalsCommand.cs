using Harper.Bench.Results;
using Harper.Bench.Rivals;
using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

/// <summary>Measures this system beside the original, PostgreSQL, pglogical, MongoDB and MariaDB Galera, in alternation.</summary>
internal static class RivalsCommand
{
    public const string Name = "rivals";

    /// <summary>The original is several times slower than the others, and gets fewer records.</summary>
    private const double ShareOfOriginal = 0.15;

    /// <param name="names">Rows and systems by name; where none of a kind is named, all of that kind.</param>
    /// <param name="perSecond">Stands in for PostgreSQL's highest rate; null: that is measured, or without PostgreSQL the first system's.</param>
    public static int Execute(BenchSettings settings, IReadOnlyList<string> names, int rounds, double? perSecond = null)
    {
        var (rivals, rate) = (Installed(settings).OrderBy(rival => rival.System.Id != "PostgreSQL").ToList(), new CommonRate(perSecond));
        List<string> rowNames = [.. RivalRow.All.Select(row => row.Name), .. DelayRow.All.Select(row => row.Name)];
        var known = rivals.Select(rival => rival.System.Id).Append(BarePair.System.Id).Concat(rowNames).ToList();
        if (names.Except(known).FirstOrDefault() is { } unknown) throw new BenchFailure($"'{unknown}' is neither a row nor an installed system: there are {string.Join(", ", known)}");
        var (chosen, wanted) = (Named(rivals, rival => rival.System.Id), Named(rowNames, name => name));
        var (rows, delays) = (Array.FindAll(RivalRow.All, row => wanted.Contains(row.Name)), Array.FindAll(DelayRow.All, row => wanted.Contains(row.Name)));
        var hasBare = names.Contains(BarePair.System.Id) || !rivals.Exists(rival => names.Contains(rival.System.Id));
        var steps = rows.Length + (rounds * (chosen.Count + (hasBare ? 1 : 0)));
        var recorder = Recording.Begin(settings, Name, $"--rounds {rounds}{settings}", [.. chosen.Select(rival => rival.System)], [], steps);
        foreach (var row in rows) recorder.Limit(row.LimitName, () => row.Limit(settings.Folder));
        for (var round = 1; round <= rounds; round++, chosen.Reverse())
        {
            foreach (var rival in chosen)
                Step(rival.System, round, (scale, add) =>
                {
                    using var contender = rival.Start();
                    DelayRow.WarmUp(() => contender.MakeTable(indexed: false), scale);
                    recorder.Say("  warmed up");
                    if (rows.Length > 0) RunLoads(contender, rows, scale, add, recorder.Say);
                    RunDelays(() => contender.MakeTable(indexed: false), delays, scale, rate, add, recorder.Say);
                    RunRows(contender, rows.Where(row => row.CatchesUp), scale, add, recorder.Say);
                });
            if (hasBare)
                Step(BarePair.System, round, (scale, add) =>
                {
                    using var pair = new BarePair(settings.Folder);
                    RunDelays(pair.MakeTable, delays, scale, rate, add, recorder.Say);
                });
        }

        return Recording.End(recorder, settings);

        List<T> Named<T>(IReadOnlyList<T> all, Func<T, string> name) => all.Where(each => names.Contains(name(each))).ToList() is { Count: > 0 } some ? some : [.. all];

        void Step(SystemUnderTest system, int round, Action<double, Action<Result>> run) =>
            recorder.Step($"{system.Id}, round {round}", Kinds.Rival, "all", system, round, TimeSpan.FromMinutes(10), RunningNodes.KillAll, add =>
            {
                run(settings.Trial * (system.IsOriginal ? ShareOfOriginal : 1), add);
                return null;
            });
    }

    private static void RunLoads(IContender contender, RivalRow[] rows, double scale, Action<Result> add, Action<string> say)
    {
        foreach (var row in RivalRow.WarmUp) row.Run(contender, scale);
        RunRows(contender, rows.Where(row => !row.CatchesUp), scale, add, say);
    }

    private static void RunRows(IContender contender, IEnumerable<RivalRow> rows, double scale, Action<Result> add, Action<string> say)
    {
        foreach (var row in rows)
        {
            var figures = row.Run(contender, scale);
            add(new Result("", "", row.Name, "", 0) { Rival = figures });
            say($"  {row.Name}: {RivalRow.Describe(figures)}");
        }
    }

    private static void RunDelays(Func<IReplicatedTable> makeTable, DelayRow[] rows, double scale, CommonRate rate, Action<Result> add, Action<string> say)
    {
        rate.BeginTurn(() => DelayRow.Highest(makeTable, scale));
        foreach (var row in rows)
        {
            if (row.Run(makeTable, scale, rate) is not { } delay)
            {
                say($"  {row.Name}: skipped, because its peak throughput is only {rate.OwnHighest:n0} per second");
                continue;
            }

            add(new Result("", "", row.Name, "", 0) { Delay = delay });
            say($"  {row.Name}: p50 {delay.Times.P50:n2} ms, p99 {delay.Times.P99:n2} ms, p99.9 {delay.Times.P999:n2} ms of {delay.Times.Count:n0}"
                + (delay.PerSecond is { } perSecond ? $" at {perSecond:n0} per second" : ""));
        }
    }

    private static IEnumerable<Rival> Installed(BenchSettings settings)
    {
        foreach (var harper in new[] { settings.Build(Console.WriteLine), OriginalInstall.Find() }.OfType<SystemUnderTest>())
            yield return new Rival(harper, () => new HarperContender(new BenchPair(harper, settings.Folder)));
        if (PostgresPair.Find() is { } postgres) yield return new Rival(postgres, () => new PostgresPair(postgres, settings.Folder).Start());
        else Console.WriteLine("PostgreSQL is skipped: install the package postgresql");
        if (PglogicalPair.Beside(PostgresPair.Find()) is { } both) yield return new Rival(both, () => new PglogicalPair(both, settings.Folder).Start());
        else Console.WriteLine("pglogical is skipped: install the package postgresql-N-pglogical, where N is the version of PostgreSQL");
        if (MongoPair.Find() is { } mongo) yield return new Rival(mongo, () => new MongoPair(mongo, settings.Folder).Start());
        else Console.WriteLine("MongoDB is skipped: install the package mongodb of conda-forge, and put its mongod on the PATH");
        if (GaleraPair.Find() is { } galera) yield return new Rival(galera, () => new GaleraPair(galera, settings.Folder).Start());
        else Console.WriteLine($"Galera is skipped: install {string.Join(", ", GaleraPair.Lacking)}");
    }

    private sealed record Rival(SystemUnderTest System, Func<IContender> Start);
}
