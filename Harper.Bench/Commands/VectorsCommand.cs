using System.CommandLine;
using Harper.Bench.Measure;
using Harper.Bench.Systems;
using Harper.Bench.Vectors;

namespace Harper.Bench.Commands;

/// <summary>Prints what storing and searching vectors costs here and in pgvector.</summary>
internal static class VectorsCommand
{
    private static readonly Option<int> Count = new("--vectors") { Description = "How many vectors are stored", DefaultValueFactory = _ => 100_000 };
    private static readonly Option<int> Hidden = new("--hidden") { Description = "Along how many directions they vary", DefaultValueFactory = _ => 24 };
    private static readonly Option<string?> Prefix =
        new("--pgvector") { Description = "A conda environment with postgresql and pgvector; the active one by default" };
    private static readonly Option<bool> OursOnly = new("--ours-only") { Description = "Leave pgvector out" };

    public static Command Create() => new("vectors", "Inserts and searches of vectors against pgvector") { Count, Hidden, Prefix, OursOnly };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var pgvector = parse.GetValue(OursOnly) ? null : Find(parse.GetValue(Prefix));
        var (ours, folder) = (settings.Build(Console.WriteLine), Path.Combine(settings.Folder, $"vectors-{Environment.ProcessId}"));
        var run = new VectorRun(new VectorSet(parse.GetValue(Count), parse.GetValue(Hidden)), Directory.CreateDirectory(folder).FullName);
        try
        {
            Console.WriteLine($"| CPU time in ms, {parse.GetValue(Count):n0} vectors | load | insert | search | recall |\n|---|---|---|---|---|");
            Print(run.OfOurs(ours));
            if (pgvector is not null) Print(run.OfPgvector(pgvector));
        }
        finally
        {
            RunningNodes.KillAll();
        }

        Directory.Delete(folder, recursive: true);
        return 0;
    }

    private static void Print(VectorFigures one) =>
        Console.WriteLine($"| {one.Name} | {one.Load:0.00} | {one.Insert:0.00} | {one.Search:0.00} | {one.Recall:0.000} |");

    /// <summary>The first environment that has the extension: the named one, the active one, or one that conda or micromamba has made for this user.</summary>
    private static SystemUnderTest Find(string? named)
    {
        var list = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".conda", "environments.txt");
        string?[] places = named is not null ? [named]
            : [Environment.GetEnvironmentVariable("CONDA_PREFIX"), .. File.Exists(list) ? File.ReadAllLines(list) : []];
        var prefix = Array.Find(places, place => place is not null && File.Exists(Path.Combine(place, "share", "extension", "vector.control")))
            ?? throw new BenchFailure("pgvector is missing: micromamba create -p FOLDER -c conda-forge postgresql pgvector");
        var server = Path.Combine(prefix, "bin", "postgres");
        return new SystemUnderTest("pgvector", Tool.Run(server, "--version")!, [server]);
    }
}
