using System.Collections.Concurrent;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>What exists for one caller during one statement. Each database is a schema.</summary>
internal sealed class PgCatalog(ISqlHost host, PgSettings settings)
{
    public const string Own = "pg_catalog", Standard = "information_schema", PublicName = "public";
    public const int OwnOid = 11, UserOid = 10;

    private const int FirstOid = 16_384;

    private readonly ConcurrentDictionary<(DatabaseName, TableName), PgTable> _tables = [];

    public PgSettings Settings => settings;

    public RolePermission Sight => host.Node.Sight;

    /// <summary>The node's own databases can be named, but are listed only in the path.</summary>
    public IEnumerable<string> Databases =>
        Seen.Select(catalog => catalog.Database.Value).Where(name =>
            name is not ("system" or "hdb_mqtt" or "hdb_access") || settings.Path.Contains(name)).Order(StringComparer.Ordinal);

    public IEnumerable<string> Schemas => Databases.Union([Own, Standard]);

    public IEnumerable<string> Path => settings.Path.Select(name => SchemaOf(new PgName(name))).OfType<string>();

    /// <summary>The schema that the name <c>public</c> means.</summary>
    public string Public => SchemaOf(new PgName(PublicName))!;

    /// <summary>The database of the connection is also called <c>public</c>, since no other has that name.</summary>
    public bool HasTwoNames => Public != PublicName;

    /// <summary>The one of these two names that the search path has first.</summary>
    public string UsualName =>
        Array.Find(settings.Path, name => name == PublicName || name == settings.Database) == PublicName && HasTwoNames ? PublicName : settings.Database;

    /// <summary>The names that the database of the connection has in the rows of this statement. <see cref="SchemaNaming"/> chooses them.</summary>
    public string[] ListedAs { get => field ??= [UsualName]; set; }

    public IEnumerable<string> NamesOfPath => Path.Select(schema => schema == settings.Database ? UsualName : schema).Distinct();

    public IEnumerable<PgRelation> Relations => ByOid.Values;

    public IEnumerable<PgTable> Tables => Relations.OfType<PgTable>();

    public IEnumerable<PgIndex> Indexes => Relations.OfType<PgIndex>();

    private List<DatabaseCatalog> Seen => field ??= [.. host.Node.Databases.Where(catalog => Sight.Sees(catalog.Database))];

    private Dictionary<long, PgRelation> ByOid => field ??= Numbered();

    public static long OidOf(string name) => name == Own ? OwnOid : FirstOid + ((uint)StableHash.Of(name) % (int.MaxValue - (2 * FirstOid)));

    public PgRelation? Find(long oid) => ByOid.GetValueOrDefault(oid);

    /// <summary>A stored table, or one of the catalog.</summary>
    public PgRelation? Find(PgName[] path) => SchemasOf(path).Select(schema => Find(schema, path[^1])).FirstOrDefault(found => found is not null);

    public IEnumerable<PgType> EnumTypes =>
        from catalog in Seen
        from declared in catalog.Schema.Enums
        select PgColumnTypes.TypeOf(ColumnType.OfEnum(declared.Name, declared.Labels), catalog.Database.Value);

    public PgType? FindEnum(PgName[] path) => (
        from schema in SchemasOf(path)
        let declared = Seen.Find(catalog => catalog.Database.Value == schema)?.Schema.Enum(path[^1].Value)
        where declared is not null
        select PgColumnTypes.TypeOf(ColumnType.OfEnum(declared.Name, declared.Labels), schema)).FirstOrDefault();

    /// <summary>A role is not told whether a table exists that it cannot see.</summary>
    public OperationError Missing(PgName[] path, int? at = null) =>
        path is [{ Value: Own or Standard }, _] or [{ Value: ['p', 'g', '_', ..] }] ? PgError.NotServed($"the catalog table {path[^1]}", at: at)
        : Sight.SuperUser ? PgError.Of("42P01", $"relation \"{string.Join('.', path)}\" does not exist", at)
        : PgError.Of("42501", $"permission denied for table {string.Join('.', path)}, or it does not exist", at);

    public bool IsVisible(PgRelation relation) => relation is PgIndex index ? IsVisible(index.Table) : Find([new PgName(relation.Name)]) == relation;

    public string NameOf(PgRelation relation, bool isShort) =>
        (isShort && IsVisible(relation) ? "" : ShownName(relation.Schema) + ".") + PgNames.Quoted(relation.Name);

    public string NameOf(long oid, PgType type) => type.Name switch
    {
        "oid" => null,
        _ when oid == 0 => "-",
        "regclass" => Find(oid) is { } relation ? NameOf(relation, isShort: true) : null,
        "regtype" => PgType.Find(oid)?.ToString(),
        "regproc" => PgProcedure.Find(oid)?.Name,
        "regprocedure" => PgProcedure.Find(oid)?.Signature,
        _ => Schemas.Where(schema => OidOf(schema) == oid).Select(ShownName).FirstOrDefault(),
    } ?? oid.ToString();

    public long OidOf(string text, PgType type) =>
        FindOid(text, type) ?? throw (type == PgType.Regclass ? Missing(PathOf(text))
            : type == PgType.Regnamespace ? PgError.Of("3F000", $"schema \"{SqlText.Short(text)}\" does not exist")
            : PgError.NotServed($"the {type} {SqlText.Short(text)}"));

    public long? FindOid(string text, PgType type)
    {
        var path = PathOf(text);
        return type.Name switch
        {
            "regclass" => (Indexes.FirstOrDefault(index => index.Name == path[^1].Value && SchemasOf(path).Contains(index.Schema)) is var other ? Find(path)
                ?? other : null)?.Oid,
            "regtype" => PgType.Find(path[^1].Value switch { "int" => "int4", "float" => "float8", "decimal" => "numeric", var name => name })?.Oid,
            "regproc" => PgProcedure.All.FirstOrDefault(known => known.Name == path[^1].Value)?.Oid,
            "regprocedure" => PgProcedure.All.FirstOrDefault(known => Unspaced(known.Signature) == Unspaced(path[^1].Value))?.Oid,
            _ => SchemaOf(path[^1]) is { } schema ? OidOf(schema) : null,
        };
    }

    private static PgName[] PathOf(string text) => Array.ConvertAll(PgNames.Split(text, '.'), name => new PgName(name, text.Contains('"')));

    private static string Unspaced(string text) => text.Replace(" ", "", StringComparison.Ordinal);

    private string ShownName(string schema) => PgNames.Quoted(schema == settings.Database ? ListedAs[0] : schema);

    private IEnumerable<string> SchemasOf(PgName[] path) => path.Length == 1 ? Path.Prepend(Own)
        : path.Length > 3 || (path.Length == 3 && path[0].Value != settings.Database)
            ? throw PgError.NotServed("a reference to another database", "write database.table")
        : SchemaOf(path[^2]) is { } schema ? [schema] : [];

    /// <summary>Programs take <c>public</c> for granted, so it stands for the database of the connection.</summary>
    private string? SchemaOf(PgName name) => name.Value is Own or Standard ? name.Value
        : name.Among(Seen, catalog => catalog.Database.Value) is [var only] ? only.Database.Value : name.Value == PublicName ? settings.Database : null;

    private PgRelation? Find(string schema, PgName name) => schema is Own or Standard ? CatalogTable.Find(schema, name.Value)
        : name.Among(DefinitionsOf(schema), table => table.Name.Value) is [var only] ? TableOf(schema, only) : null;

    private IEnumerable<TableDefinition> DefinitionsOf(string schema) =>
        from catalog in Seen
        where catalog.Database.Value == schema
        from table in catalog.Tables.Values
        where Sight.Sees(catalog.Database, table.Name)
        select table;

    private PgTable TableOf(string schema, TableDefinition table) =>
        _tables.GetOrAdd((new DatabaseName(schema), table.Name), key => new PgTable(key.Item1, table, host));

    private Dictionary<long, PgRelation> Numbered()
    {
        var all = CatalogTable.All.ToDictionary(table => table.Oid, PgRelation (table) => table);
        var tables = Databases.SelectMany(schema =>
            DefinitionsOf(schema).Select(table => TableOf(schema, table)).OrderBy(table => table.Name, StringComparer.Ordinal)).ToList();
        foreach (var relation in tables.Concat<PgRelation>(tables.SelectMany(table => table.Indexes)))
            while (!all.TryAdd(relation.Oid, relation)) relation.Oid++;
        return all;
    }
}
