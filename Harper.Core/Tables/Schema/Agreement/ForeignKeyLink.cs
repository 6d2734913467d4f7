namespace Harper.Core.Schema;

/// <summary>A valid foreign key with both of its tables, as an open transaction has them.</summary>
internal sealed record ForeignKeyLink(TableDeclaration Child, ForeignKeyDeclaration Key, TableDeclaration Parent)
{
    /// <summary>Stands for the version of a validation if a rewrite has copied the columns of a valid key unchanged.</summary>
    public const double Preserved = double.MaxValue;

    public (string Table, string Constraint) Name => (Child.Name, Key.Name);

    /// <summary>The columns by their numbers, which neither a rename nor a rewrite changes.</summary>
    public string Columns => $"{NumbersOf(Child, Key.Columns)}>{NumbersOf(Parent, Key.ParentColumns)} {Key.MatchesFully}";

    /// <summary>Equal for two keys that demand the same of the same stored rows. No name has a backtick.</summary>
    public string Signature => $"{Child.Life.StoredIn}`{Parent.Life.StoredIn}`{Columns}";

    public bool HasStoredRows => Child.Life.StoredIn is not null && Parent.Life.StoredIn is not null;

    public static IEnumerable<ForeignKeyLink> From(DatabaseSchema schema, string child) =>
        from key in schema.Table(child)?.ForeignKeys ?? []
        where key.IsValid && schema.Table(key.Table) is not null
        select new ForeignKeyLink(schema.Table(child)!, key, schema.Table(key.Table)!);

    /// <summary>The keys of these tables, and those that refer to one of them that is renamed or rewritten.</summary>
    public static IEnumerable<ForeignKeyLink> Around(DatabaseSchema schema, IEnumerable<string> tables) =>
        tables.SelectMany(table => From(schema, table).Concat(ToMoved(schema, table))).DistinctBy(link => link.Name);

    /// <summary>A merge may have violated a key between tables with local constraints.</summary>
    public bool IsEnforcedIn(DatabaseSchema committed) => HasStoredRows && Child.Placement.IsByCluster && From(committed, Child.Life.StoredIn!).Any(old =>
        old.Signature == Signature && old.Child.Life.Identity == Child.Life.Identity && old.Parent.Life.Identity == Parent.Life.Identity);

    private static IEnumerable<ForeignKeyLink> ToMoved(DatabaseSchema schema, string name) =>
        schema.Table(name) is { } parent && parent.Life.StoredIn != name
            ? schema.ReferencesTo(name).Where(one => one.Key.IsValid).Select(one => new ForeignKeyLink(one.Child, one.Key, parent))
            : [];

    private static string NumbersOf(TableDeclaration table, IEnumerable<string> columns) => string.Join(',', columns.Select(name => table.Find(name)?.Number));
}
