using System.CommandLine;
using Harper.Bench.Recovery;
using Harper.Bench.Rivals;
using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

/// <summary>Prints what it costs to bring a node up to date, beside <c>pg_basebackup</c> and PostgreSQL's logical replication.</summary>
internal static class RecoveryCommand
{
    private const int Batch = 100, Connections = 4;

    private static readonly Option<int> Size = new("--size")
    {
        Description = "The rows that a new node copies; 0 skips the join",
        DefaultValueFactory = _ => 10_000_000,
    };

    private static readonly Option<int> Missed = new("--missed")
    {
        Description = "The rows that a stopped node misses; 0 skips the catch-up",
        DefaultValueFactory = _ => 500_000,
    };

    private static readonly Option<bool> Eventual = new("--eventual") { Description = "The new node copies an eventually consistent table" };
    private static readonly Option<bool> RowByRow = new("--row-by-row") { Description = "The new node takes no snapshot" };
    private static readonly Option<bool> Keep = new("--keep") { Description = "Keeps the loaded source for the next run" };
    private static readonly Option<bool> OursOnly = new("--ours-only") { Description = "Leaves out PostgreSQL" };

    public static Command Create() => new("recovery", "Joining and catching up, against PostgreSQL") { Size, Missed, Eventual, RowByRow, Keep, OursOnly };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var (rows, requests) = ((long)(parse.GetValue(Size) * settings.Trial), (int)(parse.GetValue(Missed) * settings.Trial) / Batch);
        var postgres = PostgresPair.Find() ?? throw new BenchFailure("PostgreSQL is missing: install the package postgresql");
        var ours = settings.Build(Console.WriteLine);
        var folder = Path.Combine(settings.Folder, "recovery");
        Console.WriteLine("| Operation | System | Time | CPU on both sides | Notes |\n|---|---|---|---|---|");
        if (rows > 0)
        {
            var (name, join) = ($"join, {rows:n0} rows", new JoinCost(folder, rows, parse.GetValue(Eventual)));
            var loaded = $"{folder}-{rows}{(parse.GetValue(Eventual) ? "-eventual" : "")}";
            Print(name, "Harper for .NET", folder, () => join.OfHarper(ours, usesSnapshots: !parse.GetValue(RowByRow), loaded));
            if (!parse.GetValue(Keep)) Directory.Delete(loaded, recursive: true);
            if (!parse.GetValue(OursOnly)) Print(name, $"pg_basebackup {postgres.Version}", folder, () => join.OfPostgres(postgres));
        }

        if (requests > 0)
        {
            requests = Math.Max(requests, Connections);
            var name = $"start and catch up, {requests * Batch:n0} rows";
            Print(name, "Harper for .NET", folder, () => CatchUp(new HarperContender(new BenchPair(ours, folder)), requests));
            if (!parse.GetValue(OursOnly))
                Print(name, $"PostgreSQL {postgres.Version}", folder, () => CatchUp(new PostgresPair(postgres, folder).Start(), requests));
        }

        return 0;
    }

    private static RecoveryFigures CatchUp(IContender started, int requests)
    {
        using var pair = started;
        var (figures, rows) = (CatchUpRun.Run(pair, pair.MakeTable(indexed: false), requests, Batch, Connections), requests * Batch);
        return new RecoveryFigures(rows / figures.PerSecond, figures.CpuMicroseconds * rows / 1e6, $"{figures.PerSecond:n0} rows per second");
    }

    private static void Print(string operation, string system, string folder, Func<RecoveryFigures> measure)
    {
        try
        {
            var figures = measure();
            Console.WriteLine($"| {operation} | {system} | {figures.Seconds:n1} s | {figures.CpuSeconds:n2} s | {figures.Notes} |");
        }
        finally
        {
            RunningNodes.KillAll();
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }
    }
}
