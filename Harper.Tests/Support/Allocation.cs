namespace Harper.Tests.Support;

internal static class Allocation
{
    /// <summary>
    /// The bytes that a piece of work allocates each time. A single round may also count what happens once, such as a pool that is filled again after a
    /// collection, so the least of several is taken.
    /// </summary>
    public static long Of(Action work) => Enumerable.Range(0, 5).Min(_ =>
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        work();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    });
}
