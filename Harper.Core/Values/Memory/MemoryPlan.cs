namespace Harper.Core.Memory;

/// <summary>
/// How a node divides its memory. It is measured once, at the start, and every limit on incoming data derives from it. So everything that arrives at the same
/// time fits, in a container of half a gigabyte as on a large machine.
/// </summary>
/// <param name="HeapBytes">Bytes that the runtime may use for objects.</param>
/// <param name="ProcessBytes">Bytes that the machine or the container has in all.</param>
public sealed record MemoryPlan(long HeapBytes, long ProcessBytes)
{
    /// <summary>The objects of an idle node.</summary>
    private const long IdleHeapBytes = 24L << 20;

    /// <summary>An idle node with the caches of its store.</summary>
    private const long IdleProcessBytes = 180L << 20;

    private const long LeastBytes = 8L << 20;

    /// <summary>What a record costs besides its own bytes while it is committed, as measured.</summary>
    private const long RecordBytes = 700;

    /// <summary>
    /// Memory for everything that arrives at the same time. A quarter of the heap stays free for the garbage collector. Outside the heap, the store holds the
    /// same records twice: in its batch and in its write buffer.
    /// </summary>
    public long WorkingBytes => Math.Max(LeastBytes, Math.Min((HeapBytes - IdleHeapBytes) / 4 * 3, (ProcessBytes / 10 * 9 - IdleProcessBytes) / 3));

    /// <summary>The part of <see cref="WorkingBytes"/> for what clients write and sort. The rest is for what peers send.</summary>
    public long RequestBytes => WorkingBytes / 3 * 2;

    /// <summary>The largest transaction of a peer that is taken in as a whole. On a small machine it must leave room for the clients.</summary>
    public long WholeBytes => WorkingBytes >= 192L << 20 ? WorkingBytes / 2 : WorkingBytes / 4;

    /// <summary>
    /// The limit that the operator has set. In a container the runtime gives the heap three quarters of it. Any other heap is the limit itself:
    /// <c>DOTNET_GCHeapHardLimit</c>, or the memory of the machine.
    /// </summary>
    private long LimitBytes => Math.Abs(HeapBytes - ProcessBytes / 4 * 3) < 1 << 20 ? ProcessBytes : HeapBytes;

    /// <summary>The heap of one isolate of JavaScript.</summary>
    internal long IsolateBytes => Math.Max(32, (LimitBytes / 8 + (1 << 19)) >> 20) << 20;

    /// <summary>How many isolates of this size fit into a quarter of the memory, for all applications together.</summary>
    internal int IsolatesOf(long bytes) => (int)Math.Clamp(2 * IsolateBytes / bytes, 1, int.MaxValue);

    /// <summary>A cache of the store has its whole size from a gigabyte on. Below half of that size, the filters of large files would not stay in it.</summary>
    internal long CacheOf(long whole) => (long)(whole * Math.Clamp(LimitBytes / 1e9, 0.5, 1));

    /// <summary>The block cache also gets an eighth of the memory beyond the first gibibyte. It takes that only as reads fill it.</summary>
    internal long BlockCacheOf(long whole) => CacheOf(whole) + Math.Max(0, LimitBytes - (1L << 30)) / 8;

    /// <summary>Half of the cores, as far as there is memory for the buffers of each compaction.</summary>
    internal int CompactionThreads(int cores) => (int)Math.Clamp(Math.Min(cores / 2, LimitBytes >> 29), 2, 8);

    /// <summary>How many files one database keeps open. Each takes memory, and other databases and sockets need descriptors too.</summary>
    internal int OpenFiles(long? processLimit) => (int)Math.Clamp(Math.Min(LimitBytes >> 21, (processLimit ?? long.MaxValue) / 16), 512, 16_384);

    public static long CostOf(long bytes, long records) => bytes + records * RecordBytes;

    /// <summary>The limit from harper.hocon, or the working memory divided by <paramref name="part"/> if that is less.</summary>
    public long AtMost(long configured, int part) => Math.Min(configured, WorkingBytes / part);
}
