using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Core.Routing;

/// <summary>
/// The replicas that have lost writes of this node after they had confirmed them. Such a replica cannot know that, and no copy brings it a routed table. So
/// this node tells it in its <see cref="RoutingReport"/>, until the replica counts as restored (rule 47). Safe for any thread.
/// </summary>
internal sealed class SetBackReplicas
{
    private readonly Lock _lock = new();

    /// <summary>For each table and replica: the version up to which writes were lost there, and whether the replica has begun anew since.</summary>
    private readonly Dictionary<(Guid Table, NodeName Replica), (double UpTo, bool HasHeard)> _lost = [];

    /// <summary>The peer has lost the writes after one version and up to another.</summary>
    public void Note(NodeName peer, double after, double upTo, DatabaseCatalog catalog)
    {
        using var scope = _lock.EnterScope();
        foreach (var table in catalog.Tables.Values)
        {
            if (table.Routing is not { IsRouted: true } routing || !routing.Relied.Any(layout => layout.Names(peer))) continue;
            if (_lost.TryGetValue((table.Incarnation, peer), out var known) && !known.HasHeard) continue;

            // Say A and B have lost the same writes, and A came back first. It may have taken its share from B, so it must begin anew together with B.
            _lost.Remove((table.Incarnation, peer));
            foreach (var (other, lost) in _lost.Where(each => each.Key.Table == table.Incarnation && each.Value.UpTo > after).ToList())
                _lost[other] = (Math.Max(upTo, Math.BitIncrement(lost.UpTo)), false);
            _lost[(table.Incarnation, peer)] = (Math.Max(upTo, known.UpTo), false);
        }
    }

    /// <inheritdoc cref="RoutingReport.SetBack"/>
    public ImmutableDictionary<NodeName, double> Of(TableDefinition table)
    {
        using var scope = _lock.EnterScope();
        return _lost.Where(each => each.Key.Table == table.Incarnation && !each.Value.HasHeard)
            .ToImmutableDictionary(each => each.Key.Replica, each => each.Value.UpTo);
    }

    /// <summary>A replica is told no more once its report shows that it has begun anew, or no longer routes the table.</summary>
    public void Hear(NodeName peer, TableDefinition table, RoutingReport report)
    {
        using var scope = _lock.EnterScope();
        if (_lost.TryGetValue((table.Incarnation, peer), out var lost) && !(report.Routing?.Joined < lost.UpTo))
            _lost[(table.Incarnation, peer)] = (lost.UpTo, true);
    }
}
