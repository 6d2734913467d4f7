using System.Runtime.CompilerServices;
using Harper.Core.Permissions;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>A table with its indexes, constraints and defaults; or a view, a sequence, an enum or a catalog table.</summary>
internal readonly record struct CatalogOwner(string Database, string StoredName, bool IsEnum = false)
{
    public static CatalogOwner Of(PgObject part) => part switch
    {
        PgIndex index => Of(index.Table),
        PgConstraint constraint => Of(constraint.Table),
        PgDefault value => Of(value.Table),
        PgEnum type => new(type.Home.Database, type.Declared.Name, IsEnum: true),
        _ => new(part.Home.Database, ((PgRelation)part).StoredName),
    };
}

/// <summary>
/// Finds the owner of an OID or of a relation's name, so that a statement builds only the objects that it needs. Statements share it until a schema
/// changes. Safe for any thread.
/// </summary>
internal sealed class CatalogIndex
{
    private const int MaxCached = 16;

    private static readonly ConditionalWeakTable<DatabaseCatalog, List<(Key Key, CatalogIndex Index)>> Cache = [];

    private CatalogIndex(IReadOnlyCollection<PgObject> all)
    {
        ByOid = all.ToDictionary(part => part.Oid, CatalogOwner.Of);
        ByName = all.OfType<PgRelation>().ToLookup(relation => relation.Name, CatalogOwner.Of);
        Referenced = [.. all.OfType<PgConstraint.ForeignKey>().Select(key => key.Parent.Oid)];
        var renumbered = all.Where(part => part is not CatalogTable && part.Oid != part.HashedOid).Select(CatalogOwner.Of).Distinct();
        Renumbered = renumbered.ToDictionary(owner => owner, owner => all.Select(part => part.Oid).Where(oid => ByOid[oid] == owner).ToArray());
    }

    public Dictionary<long, CatalogOwner> ByOid { get; }

    public ILookup<string, CatalogOwner> ByName { get; }

    /// <summary>The tables to which a foreign key refers.</summary>
    public HashSet<long> Referenced { get; }

    /// <summary>For the few owners with a hash collision, the OIDs of all their objects in order.</summary>
    public Dictionary<CatalogOwner, long[]> Renumbered { get; }

    public static CatalogIndex For(Key key, Func<IReadOnlyCollection<PgObject>> numberAll)
    {
        if (key.Catalogs.MaxBy(catalog => catalog.Tables.Count) is not { } largest) return new CatalogIndex(numberAll());
        var cached = Cache.GetOrCreateValue(largest);
        lock (cached)
        {
            if (cached.Find(entry => entry.Key.Matches(key)).Index is { } known) return known;
        }

        var index = new CatalogIndex(numberAll());
        lock (cached)
        {
            if (cached.Count == MaxCached) cached.RemoveAt(0);
            cached.Add((key, index));
        }

        return index;
    }

    /// <summary>Everything that decides which objects a caller sees, and under which names.</summary>
    public sealed record Key(List<DatabaseCatalog> Catalogs, RolePermission Sight, string Database, string[] Listed)
    {
        public bool Matches(Key other) => ReferenceEquals(Sight, other.Sight) && Database == other.Database && Listed.SequenceEqual(other.Listed)
            && Catalogs.SequenceEqual(other.Catalogs, ReferenceEqualityComparer.Instance);
    }
}
