using Harper.Actors.Dispatch;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Actors.Databases;

/// <summary>Waits for the index builds that a schema change begins on this node. Create it before the change is committed.</summary>
/// <param name="tables">The tables that the change concerns.</param>
internal sealed class IndexBuildWait(IDatabaseHandle database, IReadOnlyCollection<TableName> tables)
{
    /// <summary>A build that has not advanced for so long is stuck, as on a full disk. It resumes without its caller.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(30), PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly List<IndexBuild> _earlier = [.. Running(database, tables)];

    public IndexBuildOwner? Owner { get; init; }

    /// <returns>False: an index was dropped before it was complete, or its build is stuck.</returns>
    public async Task<bool> WaitAsync(CancellationToken cancellation)
    {
        var builds = Running(database, tables).Except(_earlier).ToList();
        foreach (var build in builds) build.Owner ??= Owner;
        try
        {
            return await WaitAsync(builds, cancellation).ConfigureAwait(false);
        }
        finally
        {
            foreach (var build in builds.Where(build => build.Owner == Owner)) build.Owner = null;
        }
    }

    private async Task<bool> WaitAsync(List<IndexBuild> builds, CancellationToken cancellation)
    {
        var (seen, stalled) = (0L, TimeSpan.Zero);
        while (Running(database, tables).Any(builds.Contains))
        {
            if (stalled > StallTimeout || database is DatabaseHandle { IsOpen: false }) return false;
            await database.Time.PauseAsync(PollInterval, cancellation).ConfigureAwait(false);
            var slices = builds.Sum(build => build.Slices);
            (seen, stalled) = (slices, slices == seen ? stalled + PollInterval : TimeSpan.Zero);
        }

        return builds.TrueForAll(build => build.IsComplete);
    }

    private static IEnumerable<IndexBuild> Running(IDatabaseHandle database, IEnumerable<TableName> tables) =>
        tables.SelectMany(table => database.Engine.Catalog.Find(table)?.Builds ?? []);
}
