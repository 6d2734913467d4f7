using System.Collections.Concurrent;
using Harper.Core.Identity;

namespace Harper.Actors.Peers;

/// <summary>Tells a stream whose first hub this node is, and its session which origins the stream has left out for that. Safe for any thread.</summary>
internal sealed class HubDuty(ConnectionServices services, DatabaseName database, NodeName peer)
{
    private ConcurrentDictionary<NodeName, bool> LeftOut => LazyInitializer.EnsureInitialized(ref field, static () => new());

    public bool IsFirstHubOf(NodeName origin)
    {
        if (services.IsFirstHubOf(origin, database) || WasCarriedUntilRemoved(origin)) return true;
        LeftOut.TryAdd(origin, true);
        return false;
    }

    public List<NodeName> TakeLeftOut() => [.. LeftOut.Keys.Where(origin => LeftOut.TryRemove(origin, out _))];

    /// <summary>A removed leaf has no hubs, and the peer may not have its last changes yet.</summary>
    private bool WasCarriedUntilRemoved(NodeName origin) => origin != peer && services.Removed().Contains(origin)
        && services.Databases.Find(database)?.Engine.Positions.LeftOut.GetValueOrDefault(peer)?.Contains(origin) != true;
}
