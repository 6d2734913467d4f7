namespace Harper.Core.Sql.Postgres;

/// <summary>A schema: a database of the node, or a schema within one (ADR 41).</summary>
/// <param name="Prefix">The stored names of its objects begin so, as in <c>shop.orders</c>. Empty: it is the database itself.</param>
internal readonly record struct PgHome(string Database, string Prefix = "")
{
    public string Schema => Prefix is "" ? Database : Prefix[..^1];

    /// <summary>The name under which the database has an object of this schema.</summary>
    public PgName Stored(PgName name) => name with { Value = Prefix + name.Value };
}
