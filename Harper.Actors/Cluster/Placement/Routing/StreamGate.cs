using Harper.Actors.Databases;
using Harper.Actors.Residency;
using Harper.Core.Identity;

namespace Harper.Actors.Routing;

/// <summary>
/// Holds a stream back while its peer would get a part of a routed table and take it for the whole. It opens when the table has returned to every node.
/// Only nodes of earlier versions make that necessary. One stream uses it.
/// </summary>
internal sealed class StreamGate(SpreadTables tables, IDatabaseHandle database, NodeName peer)
{
    /// <summary>How long a peer that can route has to say with whom it exchanges the table. One that has dropped the table never does.</summary>
    private const long AnswerMs = 3000;

    private const int LongestPauseMs = 250;

    private readonly long _began = Environment.TickCount64;

    /// <summary>The tables about whose members the peer has agreed.</summary>
    private readonly HashSet<Guid> _agreed = [];

    private Core.Schema.DatabaseCatalog? _openFor;

    public bool IsOpen
    {
        get
        {
            var catalog = database.Engine.Catalog;
            if (!catalog.HasRoutedTables || ReferenceEquals(catalog, _openFor)) return true;
            foreach (var definition in catalog.Tables.Values)
            {
                if (definition is not { IsStrict: false, Routing: { IsRouted: true } routing }) continue;
                var table = tables.Of(database, definition);
                var around = tables.Peers.Around(table);
                if (around.FlowOf(peer) is { Sends: false, IsFiltered: false }) continue;
                if (around.Obstacle is not null && (around.Keeps(peer) || !tables.Peers.MayRoute(peer))) return false;
                if (around.Keeps(peer) || tables.Peers.LevelOf(peer, table) == PeerLevel.Attaching) continue;
                if (routing.Relied.IsEmpty || routing.Layout.Names(peer) || _agreed.Contains(definition.Incarnation)) continue;
                if (!(tables.Peers.Agrees(peer, table) ?? Environment.TickCount64 - _began > AnswerMs)) return false;
                _agreed.Add(definition.Incarnation);
            }

            _openFor = catalog;
            return true;
        }
    }

    public async Task OpenedAsync(CancellationToken cancellation)
    {
        tables.Peers.Wake();
        for (var pause = 5; !IsOpen; pause = Math.Min(pause * 2, LongestPauseMs)) await Task.Delay(pause, cancellation).ConfigureAwait(false);
    }
}
