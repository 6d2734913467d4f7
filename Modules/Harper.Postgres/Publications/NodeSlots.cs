using System.Collections.Concurrent;
using Harper.Core.Reading;

namespace Harper.Actors.Postgres;

/// <summary>What the replication sessions of one node share. Safe for any thread.</summary>
internal sealed class NodeSlots
{
    /// <summary>The process that uses each slot here. A node slot needs no quorum to be acquired.</summary>
    public ConcurrentDictionary<Guid, int> InUse { get; } = new();

    /// <summary>Exported snapshots by name. A view serves one thread at a time, so each importer takes its own.</summary>
    public ConcurrentDictionary<(string Database, string Name), ConcurrentQueue<IReadView>> Snapshots { get; } = new();
}
