namespace Harper.Core.Storage;

/// <summary>What a store on a disk says about its own work.</summary>
/// <param name="IsStalled">The store slows or stops writes until its compactions have caught up.</param>
/// <param name="CacheBytes">Use of the cache that all stores of the process share.</param>
public sealed record StoreFigures(long WriteBufferBytes, long PendingCompactionBytes, long Compactions, bool IsStalled, long Snapshots, long CacheBytes);
