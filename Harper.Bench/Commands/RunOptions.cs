using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

/// <summary>The settings that all commands share.</summary>
/// <param name="Folder">The folder for the nodes' data while they are measured.</param>
/// <param name="Docs">The folder of the page, the plots and the results.</param>
/// <param name="Ours">A folder that holds harper.dll; null: this checkout is published first.</param>
/// <param name="Trial">Share of all records. Below 1 a run only shows that everything works, and its figures mean nothing.</param>
/// <param name="Resume">Whether to go on with the last run.</param>
internal sealed record BenchSettings(string Folder, string Docs, string? Ours, double Trial, bool Resume)
{
    /// <summary>A build that several commands measure; null: each makes its own.</summary>
    public SystemUnderTest? Built { get; init; }

    public int Scaled(int records, int unit = 1) => Math.Max(unit, (int)(records * Trial) / unit * unit);

    public SystemUnderTest Build(Action<string> say) =>
        Built ?? (Ours is { } folder ? OurBuild.OfFolder("ours", folder) : OurBuild.Publish(Report.Repository.Find(), say));

    public override string ToString() => Trial == 1 ? "" : $", with {Trial:p0} of the default record counts";
}

/// <summary>What a run measures, and how thoroughly.</summary>
/// <param name="Names">Rows by name; empty: all.</param>
/// <param name="Restarts">Restarts of this system and of the original; null: 100 and 12.</param>
internal sealed record RunOptions(BenchSettings Shared, IReadOnlyList<string> Names, bool Quick, int Rounds, bool OursOnly, int? Restarts = null)
{
    /// <summary>The share of each row's records that is written.</summary>
    public double Scale => (Quick ? 0.5 : 1) * Shared.Trial;

    /// <summary>
    /// Over how many rows the random keys are spread. Filling a table of the original takes minutes for each million rows, so a quick run uses one million
    /// there.
    /// </summary>
    public int RandomOver(bool isOriginal) => Shared.Scaled(Quick && isOriginal ? 1_000_000 : 2_000_000, 1000);

    public int RestartsOf(bool isOriginal) => Restarts ?? (isOriginal ? 12 : 100);

    public bool Includes(string name) => Names.Count == 0 || Names.Contains(name);

    public override string ToString() =>
        $"{(Names.Count == 0 ? "all rows" : string.Join(", ", Names))}, {Rounds} rounds{(Quick ? ", quick (half the records; Harper's random keys over 1,000,000 rows)" : "")}{(OursOnly ? ", Harper for .NET only" : "")}{Shared}";
}
