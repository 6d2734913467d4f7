namespace Harper.Core.Sql.Postgres;

/// <summary>A row of <c>pg_class</c>.</summary>
internal abstract class PgRelation(string schema, string name)
{
    public string Schema => schema;

    public string Name => name;

    /// <summary>It follows from the name, so that every node gives the same.</summary>
    public long Oid { get; set; } = PgCatalog.OidOf($"{schema}/{name}");

    public abstract IEnumerable<(string Name, PgType Type, bool IsRequired)> Shape { get; }
}

/// <summary>The primary key or an index of a table.</summary>
internal sealed class PgIndex(PgTable table, PgColumn[] columns, string suffix) : PgRelation(table.Schema, $"{table.Name}_{suffix}")
{
    public PgTable Table => table;

    public PgColumn[] Columns => columns;

    public bool IsPrimary => columns is [{ Attribute.IsPrimaryKey: true }];

    public bool IsUnique => IsPrimary || columns is [{ Attribute.IsUnique: true }];

    public string Constraint => IsPrimary ? "PRIMARY KEY" : "UNIQUE";

    public string Keys => $"({string.Join(", ", columns.Select(column => PgNames.Quoted(column.Name)))})";

    public override IEnumerable<(string Name, PgType Type, bool IsRequired)> Shape => columns.Select(column => (column.Name, column.Type, false));

    public string Definition(string tableName) => $"CREATE {(IsUnique ? "UNIQUE " : "")}INDEX {PgNames.Quoted(Name)} ON {tableName} USING btree {Keys}";
}
