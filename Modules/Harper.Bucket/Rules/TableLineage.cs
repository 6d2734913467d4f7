using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Core.Buckets;

/// <summary>How the table of today stems from that of a past moment. It decides whether one key names the same record in both.</summary>
/// <param name="IsMadeAnew">The table or its database was dropped in between.</param>
/// <param name="SharedUntil">The past is that of another cluster, with which this one shares no later write. Infinite: it is this cluster's own.</param>
internal sealed record TableLineage(bool IsMadeAnew, double SharedUntil)
{
    /// <summary>Smaller numbers are left to people, so no node has generated one.</summary>
    private const double LeastGeneratedKey = 1 << 20;

    /// <param name="own">The table as this node had it at the moment; null: the bucket has no chain of this node for that time.</param>
    public static bool WasMadeAnew(TableDefinition then, TableDefinition? own, TableDefinition now)
    {
        // The time of creation also moves when a node joins that has made the same table by itself.
        if (own?.Incarnation == now.Incarnation) return false;

        // Tables that one transaction has created share their time of creation, and one may have taken the name of another.
        if (then.Declaration?.Life.Identity != now.Declaration?.Life.Identity) return true;

        // Originals and version 0.1.0 give no time of creation.
        return now.Born != then.Born || (now.Born == 0 && own is not null);
    }

    /// <summary>Whether a record may have only its key in common with that of the past.</summary>
    public bool MayBeAnother(VisibleRecord now) => IsMadeAnew || (now.Version > SharedUntil && MayBeGenerated(now.Key));

    private static bool MayBeGenerated(RecordKey key)
    {
        var reader = new OrderedKeyReader(key.Span);
        return reader.MoveNext() && reader.Kind == KeyElementKind.Number && reader.Number >= LeastGeneratedKey;
    }
}
