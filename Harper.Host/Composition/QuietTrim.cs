using Harper.Actors.Databases;
using Harper.Actors.Platforms;
using Harper.Core.Operations;
using Harper.Core.Storage;
using Harper.Storage.Rocks;

namespace Harper.Host.Composition;

/// <summary>
/// Gives memory back when work has ended. The runtime collects garbage only when something is allocated, so an idle node would keep the garbage of its last
/// load for days, and the C library keeps what the store has freed. Runs one full collection per quiet time, never while there is work.
/// </summary>
internal sealed class QuietTrim : IDisposable
{
    /// <summary>Smaller write buffers are not worth a file each, and wait until their database has been idle for long.</summary>
    private const long BuffersWorthIt = 4 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stopping = new();

    private QuietTrim(IDatabaseDirectory? databases, RocksStoreFactory? stores) => _ = RunAsync(databases, stores);

    public static QuietTrim Start(IDatabaseDirectory? databases, RocksStoreFactory? stores) => new(databases, stores);

    public static void WriteOutBuffers(IEnumerable<IDatabaseHandle> databases)
    {
        foreach (var engine in databases.Select(database => database.Engine))
        {
            try
            {
                if (engine.ReadStoreFigures()?.WriteBufferBytes > BuffersWorthIt) engine.Rest();
            }
            catch (Exception failure) when (failure is StoreException or OperationError)
            {
                // The database has closed, or its next write meets the same failure and reports it.
            }
        }
    }

    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    private async Task RunAsync(IDatabaseDirectory? databases, RocksStoreFactory? stores)
    {
        // The compiler has freed much during the start, and giving that back needs no collection.
        Platform.Current.TrimHeap();
        var plan = new QuietTrimPlan(0, 0);
        using var timer = new PeriodicTimer(Interval);
        try
        {
            while (await timer.WaitForNextTickAsync(_stopping.Token).ConfigureAwait(false))
            {
                (plan, var trim) = plan.Next(GC.GetTotalAllocatedBytes());
                if (trim) WriteOutBuffers(databases?.All ?? []);
                if (trim) stores?.TrimCache();
                if (trim) GC.Collect(2, GCCollectionMode.Aggressive, blocking: true, compacting: true);
                else if (plan.LooksLeft > 0) GC.WaitForPendingFinalizers();
                else continue;
                Platform.Current.TrimHeap();
            }
        }
        catch (OperationCanceledException)
        {
            // The node stops.
        }
    }
}

/// <summary>Decides when to give memory back: when much was allocated since the last time, but almost nothing since the last look.</summary>
/// <param name="TrimmedAt">All bytes allocated until memory was last given back.</param>
/// <param name="Seen">All bytes allocated until the last look.</param>
internal readonly record struct QuietTrimPlan(long TrimmedAt, long Seen)
{
    private const long WorthIt = 32 << 20;
    /// <summary>Lower for the first time: a start leaves more garbage than an idle node makes in an hour.</summary>
    private const long WorthItAtFirst = 4 << 20;

    private const long Quiet = 2 << 20;

    /// <summary>Some native memory is freed only seconds after a collection. So the C library is asked again at the next looks, unless work has begun.</summary>
    public int LooksLeft { get; private init; }

    public (QuietTrimPlan Plan, bool Trim) Next(long allocated)
    {
        var isQuiet = allocated - Seen < Quiet;
        var trim = isQuiet && allocated - TrimmedAt > (TrimmedAt == 0 ? WorthItAtFirst : WorthIt);
        return (new QuietTrimPlan(trim ? allocated : TrimmedAt, allocated) { LooksLeft = trim ? 4 : isQuiet ? Math.Max(0, LooksLeft - 1) : 0 }, trim);
    }
}
