using Harper.Bench.Results;
using Harper.Bench.Rows;
using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

/// <summary>Measures reads, queries and writes over the data port: both systems in alternation.</summary>
internal static class RestCommand
{
    public static int Execute(BenchSettings settings, int rounds, bool oursOnly)
    {
        var ours = settings.Build(Console.WriteLine);
        SystemUnderTest[] systems = oursOnly || OriginalInstall.Find() is not { } original ? [ours] : [ours, original];
        var recorder = Recording.Begin(settings, "rest", $"{rounds} rounds{settings}", systems, [], RestRow.All.Length * (1 + (rounds * systems.Length)));
        foreach (var row in RestRow.All) recorder.Limit("rest-" + row.Name, () => RestRun.Ceiling(row, settings.Trial));
        for (var round = 1; round <= rounds; round++)
            foreach (var system in round % 2 == 1 ? systems : [.. systems.Reverse()])
            {
                using var holder = new PairHolder(system, settings.Folder, RestRun.Prepare, node => node.AddApplication("bench", RestRow.Application));
                foreach (var row in RestRow.All)
                    recorder.Step($"{system.Id}, round {round}: {row.Name}", Kinds.Rest, row.Name, system, round, TimeSpan.FromMinutes(3), holder.Break, add =>
                    {
                        var figures = RestRun.Run(holder.Pair, row, settings.Trial);
                        add(new Result("", "", row.Name, "", 0) { Rest = figures });
                        return RestRun.Describe(figures);
                    });
            }

        return Recording.End(recorder, settings);
    }
}
