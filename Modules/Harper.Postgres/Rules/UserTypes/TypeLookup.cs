using System.Runtime.CompilerServices;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Finds enums, domains, composite types and row types, as the caller's role may see them.</summary>
internal static class TypeLookup
{
    private static readonly ConditionalWeakTable<DatabaseSchema, Dictionary<long, string>> NamesByOid = [];

    public static int OidOf(string database, string storedName) => (int)PgCatalog.OidOf($"{database}/type/{storedName}");

    public static PgType? FindType(this PgCatalog catalog, PgName[] path) => catalog.SchemasOf(path)
        .Select(home => catalog.FindType(home.Database, home.Stored(path[^1]).Value))
        .FirstOrDefault(type => type is not null);

    public static PgType? FindType(this PgCatalog catalog, string database, string storedName) =>
        catalog.SchemaOf(database).FindType(storedName) switch
        {
            null => null,
            TableDeclaration or ViewDeclaration when !catalog.Sight.SuperUser => catalog.Find(database, new PgName(storedName, true))?.RowType(),
            var declared => PgColumnTypes.DeclaredTypeOf(declared.AsType(), database),
        };

    public static PgType? FindType(this PgCatalog catalog, string database, long oid)
    {
        var names = NamesByOid.GetValue(catalog.SchemaOf(database), schema => NamesIn(schema, database));
        if (!names.TryGetValue(oid, out var name) || catalog.FindType(database, name) is not { } type) return null;
        return type.Oid == oid ? type : type.ArrayOrNone;
    }

    /// <summary>The type as it is defined now, or as it was if it has been dropped or renamed.</summary>
    public static PgType Current(this PgCatalog catalog, PgType type)
    {
        if (type.Database is null) return type;
        return (type.Column is null ? catalog.Current(type.Element!).ArrayOrNone : catalog.FindType(type.Database, type.Name)) ?? type;
    }

    /// <summary>Null for a relation that SQL has not created, since its columns can change with its rows.</summary>
    public static PgType? RowType(this PgRelation relation)
    {
        if (relation is not (PgView or PgTable { Definition.Declaration: not null })) return null;
        var fields = relation.DeclaredColumns.Select(one => new CompositeField(one.Column.Number, one.Column.Name, one.Column.Type));
        return PgColumnTypes.TypeOf(ColumnType.OfComposite(relation.StoredName, fields), relation.Home.Database);
    }

    private static Dictionary<long, string> NamesIn(DatabaseSchema schema, string database)
    {
        Dictionary<long, string> names = [];

        // Row types come last, because a collision with one must not hide a type that columns use.
        foreach (var declared in schema.Declared.Values.Where(UserTypes.DefinesType).OrderBy(one => one is TableDeclaration))
        {
            names.TryAdd(OidOf(database, declared.Name), declared.Name);
            names.TryAdd(OidOf(database, declared.Name + "[]"), declared.Name);
        }

        return names;
    }
}
