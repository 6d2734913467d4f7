using Harper.Tests.Model.Real;
using Harper.Tests.Model.Steps;
using Harper.Tests.Support;

namespace Harper.Tests.Model;

/// <summary>Runs histories on one cluster after another, and shrinks those that break a law.</summary>
public class Searcher : IAsyncDisposable
{
    /// <summary>Seconds to wait while a history is shrunk. The shrunk history runs once more with full patience, so haste invents no fault.</summary>
    private const int ShortPatience = 3;

    /// <summary>Deleted records and logs pile up, and would make later histories slower.</summary>
    private const int HistoriesPerCluster = 4000;

    /// <summary>Every seek passes the deleted entries of earlier histories, until the files are written anew.</summary>
    private const int HistoriesPerCompaction = 60;

    /// <summary>A leaf or an edge stays with its cluster, so the histories that have one use a cluster of their own.</summary>
    private readonly Dictionary<string, (RealCluster Cluster, int Histories)> _clusters = [];

    /// <summary>False: spread tables keep partial rows on every node, as beside earlier versions.</summary>
    public bool Routes { get; init; } = Environment.GetEnvironmentVariable("HARPER_MODEL_ROUTES") != "false";

    internal Costs Costs { get; } = new();

    protected virtual bool HasProcessToItself => false;

    /// <summary>Histories of one shape share a cluster. A database that has once stored a blob leaves its quickest ways for good.</summary>
    internal static string ShapeOf(List<Step> steps) =>
        steps.Find(step => step is LeafJoins or EdgeJoins) + (steps.Exists(step => step.StoresBlob) ? " blobs" : "");

    /// <returns>The story of the shortest history that was found to break a law; null: all laws held.</returns>
    internal async Task<string?> SearchAsync(List<Step> steps)
    {
        steps = Lower.Fitted(steps);
        if (await RunAsync(steps, Wait.Seconds / 2) is not { } first) return null;
        if (Environment.GetEnvironmentVariable("HARPER_MODEL_SHRINK") == "false") return Story(steps, first);
        var shrunk = await ShrinkAsync(steps, first.Law);
        await DisposeAsync();
        return await RunAsync(shrunk, Wait.Seconds / 2) is { } again
            ? Story(shrunk, again)
            : Story(steps, first) + "\n  (A shorter history did not show this on new nodes: it needs earlier histories, or a race.)";
    }

    /// <summary>The same without shrinking, for a history that is meant to break a law.</summary>
    internal async Task<string?> RunOnceAsync(List<Step> steps) => await RunAsync(steps, Wait.Seconds / 2) is { } broken ? Story(steps, broken) : null;

    public async ValueTask DisposeAsync()
    {
        foreach (var (cluster, _) in _clusters.Values) await cluster.DisposeAsync();
        _clusters.Clear();
        GC.SuppressFinalize(this);
    }

    private static string Story(List<Step> steps, Difference difference) => $"  {string.Join("\n  ", steps)}\n  => {difference.Message}";

    private async Task<List<Step>> ShrinkAsync(List<Step> steps, Law law)
    {
        for (var at = steps.Count - 1; at >= 0; at--)
            await TryAsync([.. steps[..at], .. steps[(at + 1)..]]);
        for (var at = 0; at < steps.Count; at++)
            while (await SimplifyAsync(at)) continue;
        return steps;

        async Task<bool> SimplifyAsync(int at)
        {
            foreach (var simpler in steps[at].Simpler())
                if (await TryAsync([.. steps[..at], simpler, .. steps[(at + 1)..]])) return true;
            return false;
        }

        async Task<bool> TryAsync(List<Step> shorter)
        {
            if ((await RunAsync(shorter, ShortPatience))?.Law != law) return false;
            steps = shorter;
            return true;
        }
    }

    private async Task<RealCluster> ClusterForAsync(List<Step> steps)
    {
        var shape = ShapeOf(steps);
        if (_clusters.TryGetValue(shape, out var known) && (known.Cluster.IsSpent || known.Histories == HistoriesPerCluster))
        {
            _clusters.Remove(shape);
            await known.Cluster.DisposeAsync();
            known = default;
        }
        if (known.Histories % HistoriesPerCompaction == HistoriesPerCompaction - 1) known.Cluster?.Compact();
        return (_clusters[shape] = (known.Cluster ?? await RealCluster.StartAsync(Routes, HasProcessToItself), known.Histories + 1)).Item1;
    }

    private async Task<Difference?> RunAsync(List<Step> steps, int patience)
    {
        var cluster = await ClusterForAsync(steps);
        Costs.Charge("getting a cluster");
        try
        {
            return await World.RunAsync(cluster, steps, patience, Costs);
        }
        catch (Exception failure)
        {
            cluster.IsSpent = true;
            var history = $"This history could not be run:\n  {string.Join("\n  ", steps)}";
            if (failure is MissedDeadlineException) throw new MissedDeadlineException($"{history}\n{failure}");
            throw new InvalidOperationException(history, failure);
        }
    }
}

/// <summary>For a class that runs <see cref="Alone"/>. Only its histories lower thresholds and delay actors, since both hold for the whole process.</summary>
public sealed class LoneSearcher : Searcher
{
    protected override bool HasProcessToItself => true;
}
