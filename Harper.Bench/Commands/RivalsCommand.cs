using Harper.Bench.Results;
using Harper.Bench.Rivals;
using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

/// <summary>Measures this system beside the original, PostgreSQL and MariaDB Galera, in alternation.</summary>
internal static class RivalsCommand
{
    /// <summary>The original is several times slower than the others, and gets fewer records.</summary>
    private const double ShareOfOriginal = 0.15;

    /// <param name="names">Rows and systems by name; where none of a kind is named, all of that kind.</param>
    public static int Execute(BenchSettings settings, IReadOnlyList<string> names, int rounds)
    {
        var rivals = Installed(settings).ToList();
        var known = rivals.Select(rival => rival.System.Id).Concat(RivalRow.All.Select(row => row.Name)).ToList();
        if (names.Except(known).FirstOrDefault() is { } unknown) throw new BenchFailure($"'{unknown}' is neither a row nor an installed system: there are {string.Join(", ", known)}");
        var (chosen, rows) = (Named(rivals, rival => rival.System.Id), Named(RivalRow.All, row => row.Name));
        var recorder = Recording.Begin(settings, "rivals", $"{rounds} rounds{settings}", [.. chosen.Select(rival => rival.System)], [], rows.Count + (rounds * chosen.Count));
        foreach (var row in rows) recorder.Limit("rivals-" + row.Name, () => row.Limit(settings.Folder));
        for (var round = 1; round <= rounds; round++, chosen.Reverse())
            foreach (var rival in chosen)
                recorder.Step($"{rival.System.Id}, round {round}", Kinds.Rival, "all", rival.System, round, TimeSpan.FromMinutes(10), RunningNodes.KillAll, add =>
                {
                    Run(rival, rows, settings.Trial * (rival.System.IsOriginal ? ShareOfOriginal : 1), add, recorder.Say);
                    return null;
                });
        return Recording.End(recorder, settings);

        List<T> Named<T>(IReadOnlyList<T> all, Func<T, string> name) => all.Where(each => names.Contains(name(each))).ToList() is { Count: > 0 } some ? some : [.. all];
    }

    private static void Run(Rival rival, IEnumerable<RivalRow> rows, double scale, Action<Result> add, Action<string> say)
    {
        using var contender = rival.Start();
        foreach (var row in RivalRow.WarmUp) row.Run(contender, scale);
        foreach (var row in rows)
        {
            var figures = row.Run(contender, scale);
            add(new Result("", "", row.Name, "", 0) { Rival = figures });
            say($"  {row.Name}: {figures.PerSecond:n0} per second, CPU {figures.CpuMicroseconds:n1} us (load {figures.CpuOfLoad:n1} us), p99 {figures.Answers.P99:n2} ms");
        }
    }

    private static IEnumerable<Rival> Installed(BenchSettings settings)
    {
        foreach (var harper in new[] { settings.Build(Console.WriteLine), OriginalInstall.Find() }.OfType<SystemUnderTest>())
            yield return new Rival(harper, () => new HarperContender(new BenchPair(harper, settings.Folder)));
        if (PostgresPair.Find() is { } postgres) yield return new Rival(postgres, () => new PostgresPair(postgres, settings.Folder).Start());
        else Console.WriteLine("PostgreSQL is left out: install the package postgresql");
        if (GaleraPair.Find() is { } galera) yield return new Rival(galera, () => new GaleraPair(galera, settings.Folder).Start());
        else Console.WriteLine("Galera is left out: install the packages mariadb-server, mariadb-backup, galera-4 and socat");
    }

    private sealed record Rival(SystemUnderTest System, Func<IContender> Start);
}
