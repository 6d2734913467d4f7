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
        // The bucket may describe this node's tables as they were after the moment, so only the declarations are reliable.
        if (then.Declaration is not null || now.Declaration is not null) return !HaveSameIdentity(then, now);

        // The time of creation also moves when a node joins that has made the same table by itself.
        if (own?.Incarnation == now.Incarnation) return false;

        // Originals and version 0.1.0 give no time of creation.
        return now.Born != then.Born || (now.Born == 0 && own is not null);
    }

    /// <summary>Finds a table that was created with SQL in the catalog of another moment, whatever its name is there.</summary>
    public static TableDefinition? FindIn(DatabaseCatalog? catalog, TableDefinition? table) =>
        table?.Declaration is null ? null : catalog?.Tables.Values.FirstOrDefault(other => HaveSameIdentity(table, other));

    /// <summary>Whether a record may have only its key in common with that of the past.</summary>
    public bool MayBeAnother(VisibleRecord now) => IsMadeAnew || (now.Version > SharedUntil && MayBeGenerated(now.Key));

    private static bool HaveSameIdentity(TableDefinition one, TableDefinition other) =>
        one.Declaration?.Life.Identity == other.Declaration?.Life.Identity;

    private static bool MayBeGenerated(RecordKey key)
    {
        var reader = new OrderedKeyReader(key.Span);
        return reader.MoveNext() && reader.Kind == KeyElementKind.Number && reader.Number >= LeastGeneratedKey;
    }
}
