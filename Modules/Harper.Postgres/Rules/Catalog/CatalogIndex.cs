using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Harper.Core.Permissions;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>A table with its indexes, constraints and defaults; or a view, a sequence, an enum or a catalog table.</summary>
internal readonly record struct CatalogOwner(string Database, string StoredName, bool IsType = false)
{
    public static CatalogOwner Of(PgObject part) => part switch
    {
        PgIndex index => Of(index.Table),
        PgConstraint constraint => Of(constraint.Table),
        PgTrigger trigger => Of(trigger.Table),
        PgDefault value => Of(value.Table),
        PgEnum type => new(type.Home.Database, type.Declared.Name, IsType: true),
        PgUserType type => new(type.Home.Database, type.Declared.Name, IsType: true),
        PgUserType.Relation relation => Of(relation.Owner),
        PgUserType.Check check => Of(check.Owner),
        _ => new(part.Home.Database, ((PgRelation)part).StoredName),
    };
}

/// <summary>
/// Finds the owner of an OID or of a relation's name, so that a statement builds only the objects that it needs. Statements share it, and after DDL
/// it is derived from an earlier one. Safe for any thread.
/// </summary>
internal sealed class CatalogIndex
{
    private const int MaxCached = 16;

    private static readonly ConditionalWeakTable<RolePermission, List<(Key Key, CatalogIndex Index)>> Cache = [];

    private ImmutableDictionary<CatalogOwner, Entry> _entries = [];
    private ImmutableDictionary<long, CatalogOwner> _byOid = [];
    private ImmutableDictionary<string, ImmutableList<CatalogOwner>> _byName = [];
    private ImmutableDictionary<CatalogOwner, int> _referenceCounts = [];

    private CatalogIndex(IReadOnlyCollection<PgObject> all)
    {
        Replace([.. all.GroupBy(CatalogOwner.Of).Select(parts => (parts.Key, Entry.Of([.. parts])))]);
        Renumbered = all.Where(part => part is not CatalogTable && part.Oid != part.HashedOid).Select(CatalogOwner.Of).Distinct()
            .ToDictionary(owner => owner, owner => _entries[owner].Oids);
    }

    /// <summary>For the few owners with a hash collision, the OIDs of all their objects in order.</summary>
    public Dictionary<CatalogOwner, long[]> Renumbered { get; }

    /// <param name="objectsOf">The objects of a table, view or sequence; none if the caller has no such relation.</param>
    public static CatalogIndex For(Key key, Func<IReadOnlyCollection<PgObject>> numberAll, Func<CatalogOwner, List<PgObject>> objectsOf)
    {
        var cached = Cache.GetOrCreateValue(key.Sight);
        (Key Key, CatalogIndex Index) earlier;
        lock (cached)
        {
            if (cached.FindLast(entry => entry.Key.Matches(key)).Index is { } known) return known;
            earlier = cached.FindLast(entry => entry.Key.HasSameScope(key));
        }

        var derived = earlier.Key is not null && key.ChangedSince(earlier.Key) is { } changed ? earlier.Index.With(changed, objectsOf) : null;
        var index = derived ?? new CatalogIndex(numberAll());
        lock (cached)
        {
            cached.Remove(earlier);
            if (cached.Count == MaxCached) cached.RemoveAt(0);
            cached.Add((key, index));
        }

        return index;
    }

    public CatalogOwner? OwnerOf(long oid) => _byOid.TryGetValue(oid, out var owner) ? owner : null;

    public IEnumerable<CatalogOwner> OwnersOf(string relation) =>
        _byName.GetValueOrDefault(relation, []).OrderBy(owner => $"{owner.Database}\0{owner.StoredName}", StringComparer.Ordinal);

    public bool IsReferenced(PgTable table) => _referenceCounts.ContainsKey(CatalogOwner.Of(table));

    /// <summary>Null: a hash collision begins or may end, and only numbering all objects gives the OIDs that other nodes have.</summary>
    private CatalogIndex? With(HashSet<CatalogOwner> changed, Func<CatalogOwner, List<PgObject>> objectsOf)
    {
        var freed = changed.SelectMany(owner => _entries.GetValueOrDefault(owner)?.Oids ?? []).ToHashSet();
        var objects = changed.ToDictionary(owner => owner, objectsOf);
        if (changed.Overlaps(Renumbered.Keys) || freed.Any(oid => _byOid.ContainsKey(oid + 1))) return null;
        HashSet<long> taken = [];
        foreach (var part in objects.Values.SelectMany(parts => parts))
            if (part.Oid != part.HashedOid || !taken.Add(part.Oid) || (_byOid.ContainsKey(part.Oid) && !freed.Contains(part.Oid))) return null;
        var next = (CatalogIndex)MemberwiseClone();
        next.Replace([.. objects.Select(owner => (owner.Key, Entry.Of(owner.Value)))]);
        return next;
    }

    private void Replace(List<(CatalogOwner Owner, Entry Entry)> changes)
    {
        var (entries, byOid, byName, counts) = (_entries.ToBuilder(), _byOid.ToBuilder(), _byName.ToBuilder(), _referenceCounts.ToBuilder());
        foreach (var (owner, _) in changes)
        {
            if (!entries.Remove(owner, out var old)) continue;
            byOid.RemoveRange(old.Oids);
            foreach (var name in old.Names)
                if ((byName[name] = byName[name].Remove(owner)).IsEmpty) byName.Remove(name);
            foreach (var parent in old.Parents)
                if (--counts[parent] == 0) counts.Remove(parent);
        }

        foreach (var (owner, entry) in changes.Where(change => change.Entry.Oids is not []))
        {
            entries[owner] = entry;
            foreach (var oid in entry.Oids) byOid[oid] = owner;
            foreach (var name in entry.Names) byName[name] = byName.GetValueOrDefault(name, []).Add(owner);
            foreach (var parent in entry.Parents) counts[parent] = counts.GetValueOrDefault(parent) + 1;
        }

        (_entries, _byOid, _byName, _referenceCounts) = (entries.ToImmutable(), byOid.ToImmutable(), byName.ToImmutable(), counts.ToImmutable());
    }

    /// <summary>Everything that decides which objects a caller sees, and under which names.</summary>
    public sealed record Key(List<DatabaseCatalog> Catalogs, RolePermission Sight, string Database, string[] Listed)
    {
        public bool Matches(Key other) => Catalogs.SequenceEqual(other.Catalogs, ReferenceEqualityComparer.Instance) && HasSameScope(other);

        public bool HasSameScope(Key other) => Database == other.Database && Listed.SequenceEqual(other.Listed)
            && Catalogs.Select(catalog => catalog.Database).SequenceEqual(other.Catalogs.Select(catalog => catalog.Database));

        /// <summary>The owners whose objects may differ; null: any may.</summary>
        public HashSet<CatalogOwner>? ChangedSince(Key earlier)
        {
            HashSet<CatalogOwner> owners = [];
            foreach (var (now, before) in Catalogs.Zip(earlier.Catalogs).Where(pair => !ReferenceEquals(pair.First, pair.Second)))
            {
                var changes = now.Schema.ChangesSince(before.Schema).ConvertAll(change => (change.After ?? change.Before)!);
                if (changes.Exists(one => one is DatabaseDeclaration or EnumDeclaration or TypeDeclaration)) return null;
                var tables = TablesOnlyIn(now, before).Union(TablesOnlyIn(before, now)).ToList();

                // Whether a role sees a foreign key depends on its parent, and whether it sees a view on the views below that.
                var views = changes.Exists(one => one is ViewDeclaration) ? now.Schema.Views : [];
                var names = tables.Concat(changes.Concat(views).Concat(tables.SelectMany(now.Schema.ChildrenOf)).Select(one => one.Name));
                owners.UnionWith(names.Select(name => new CatalogOwner(now.Database.Value, name)));
            }

            return owners;
        }

        private static IEnumerable<string> TablesOnlyIn(DatabaseCatalog catalog, DatabaseCatalog other) =>
            catalog.Tables.Values.Where(table => !ReferenceEquals(table, other.Find(table.Name))).Select(table => table.Name.Value);
    }

    private sealed record Entry(long[] Oids, string[] Names, CatalogOwner[] Parents)
    {
        public static Entry Of(List<PgObject> parts) => new(
            [.. parts.Select(part => part.Oid)],
            [.. parts.OfType<PgRelation>().Select(relation => relation.Name).Distinct()],
            [.. parts.OfType<PgConstraint.ForeignKey>().Select(key => CatalogOwner.Of(key.Parent))]);
    }
}
