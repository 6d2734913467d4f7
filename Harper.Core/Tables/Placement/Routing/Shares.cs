using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.TransactionLog;

namespace Harper.Core.Routing;

/// <summary>What the vector does not say about routed tables. It is not stored, so after a start it assumes the worst.</summary>
/// <param name="OwedAtStart">The version of this node when the database was opened.</param>
/// <param name="Owed">Peer → the version of the last write of this node of which it has a share.</param>
/// <param name="Indirect">Origin → its last version that came by a relay or a copy, which may lack a part of this node's share.</param>
internal sealed record Shares(double OwedAtStart, ImmutableDictionary<NodeName, double> Owed, ImmutableDictionary<NodeName, double> Indirect)
{
    public static readonly Shares None = new(0, [], []);

    public static Shares AtStart(ReplicationPositions positions, NodeName self) => new(positions.Through.GetValueOrDefault(self), [], positions.Through);

    public double OwedTo(NodeName peer) => Owed.GetValueOrDefault(peer, OwedAtStart);

    public Shares Relayed(NodeName origin, double version) =>
        Indirect.GetValueOrDefault(origin) >= version ? this : this with { Indirect = Indirect.SetItem(origin, version) };

    public Shares After(IReadOnlyList<LoggedTransaction> logged, NodeName self)
    {
        var owed = new Dictionary<NodeName, double>();
        for (var i = logged.Count - 1; i >= 0; i--)
        {
            if (logged[i].Stamp.Origin != self) continue;
            foreach (ref readonly var change in logged[i].Changes.AsSpan())
                foreach (var node in change.Recipients.AsSpan()) owed.TryAdd(node, logged[i].Stamp.Version);
        }

        var next = Owed;
        foreach (var (node, version) in owed)
            if (node != self && version > OwedTo(node)) next = next.SetItem(node, version);
        return ReferenceEquals(next, Owed) ? this : this with { Owed = next };
    }
}
