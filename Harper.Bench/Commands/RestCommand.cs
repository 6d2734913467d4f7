using Harper.Bench.Ceilings;
using Harper.Bench.Results;
using Harper.Bench.Rows;
using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

/// <summary>Measures reads, queries and writes over the data port: both systems in alternation.</summary>
internal static class RestCommand
{
    public static int Execute(BenchSettings settings, int rounds, bool oursOnly, bool scripts)
    {
        var (rows, application, limits) = scripts ? (ScriptRows.All, ScriptRows.Application, 0) : (RestRow.All, RestRow.Application, ExchangeCeiling.Connections.Length);
        var ours = settings.Build(Console.WriteLine);
        SystemUnderTest[] systems = oursOnly || OriginalInstall.Find() is not { } original ? [ours] : [ours, original];
        var recorder = Recording.Begin(settings, scripts ? "rest --javascript" : "rest", $"{rounds} rounds{settings}", systems, [], limits + (rows.Length * rounds * systems.Length));
        if (!scripts) ExchangeCeiling.Record(recorder);
        for (var round = 1; round <= rounds; round++)
            foreach (var system in round % 2 == 1 ? systems : [.. systems.Reverse()])
            {
                using var holder = new PairHolder(system, settings.Folder, pair => RestRun.Prepare(pair, rows), node => node.AddApplication("bench", application));
                foreach (var row in rows)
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
