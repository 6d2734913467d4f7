using Harper.Core.Constraints;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>The primary key or an index of a table.</summary>
internal sealed class PgIndex(PgTable table, IndexDeclaration declared) : PgRelation(table.Home, table.Home.Prefix + declared.Name)
{
    public PgTable Table => table;

    /// <summary>For a table that SQL has not declared, it is what would declare such an index.</summary>
    public IndexDeclaration Declared => declared;

    /// <summary>Those of its parts that are no expressions.</summary>
    public PgColumn[] Columns => field ??= [.. declared.Parts.Where(part => part.Column is not null).Select(part => table.Find(part.Column!)!)];

    public bool IsPrimary => declared.Role == IndexRole.PrimaryKey;

    public bool IsUnique => declared.Role != IndexRole.Plain;

    public bool IsConstraint => declared.Role is IndexRole.PrimaryKey or IndexRole.UniqueConstraint;

    /// <summary>Its parts, and then the columns that it only includes.</summary>
    public IndexPart[] Parts => [.. declared.Parts, .. declared.Included.Select(name => new IndexPart(name))];

    public override string Kind => "i";

    public override string? Comment => IsConstraint ? declared.IndexComment : declared.Comment;

    public override IEnumerable<PgAttribute> Shape => Parts.Select(part => table.Find(part.Column ?? "") is { } column
        ? new PgAttribute(column.Name, column.Type) { Sized = column.Attribute.Column } : new PgAttribute("expr", PgType.Text));

    /// <summary>The indexes of a table that have only columns which the caller knows.</summary>
    public static List<PgIndex> AllOf(PgTable table) =>
    [
        .. from index in table.Definition.Declaration?.Indexes ?? Undeclared(table)
           where index.Reads.All(name => table.Find(name) is not null)
           select new PgIndex(table, index),
    ];

    /// <summary>The class that PostgreSQL chooses where an index names none.</summary>
    public static string DefaultClassOf(PgType type) =>
        (type.Element is not null ? "array" : type.Category == 'E' ? "enum" : type == PgType.Varchar ? "text" : type.Name) + "_ops";

    /// <summary>An index over several columns takes two builds, because its first column is indexed alone too.</summary>
    public bool IsServedBy(IndexBuild build) => build.IndexIn(table.Definition) is { } built && IsServedBy(built);

    public bool IsServedBy(DeclaredIndex built)
    {
        if (built.IsOfWords) return false;
        if (TypedIndex.Is(built)) return TypedIndex.For(table.Definition.Declaration!, declared)?.Recipe == built.Recipe;
        return RowLookup.IsOfDigests(built)
            ? new RowLookup(table.Definition.Declaration!, declared.Parts).Recipe == built.Recipe
            : declared.Parts.Select(part => part.Column).Take(built.Attributes.Length).SequenceEqual(built.Attributes);
    }

    /// <summary>As <c>pg_get_indexdef</c> gives it.</summary>
    public string Definition(PgContext context, bool isPretty = false)
    {
        var printer = new ExpressionPrinter(table, context, isPretty);
        var parts = declared.Parts.Select(part => printer.Part(part) + (part.OperatorClass is { } name ? " " + name : "") + OrderOf(part));
        return $"CREATE {(IsUnique ? "UNIQUE " : "")}INDEX {PgNames.Quoted(Name)} ON {context.Catalog.NameOf(table, isShort: isPretty)} "
            + $"USING {declared.Method} ({string.Join(", ", parts)}){Included}{Nulls}"
            + (declared.Where is { } rows ? " WHERE " + printer.Print(rows.Text) : "");
    }

    /// <summary>As <c>pg_get_constraintdef</c> gives it, without its deferral.</summary>
    public string AsConstraint() => $"{(IsPrimary ? "PRIMARY KEY" : "UNIQUE")}{Nulls} {PgNames.Listed(Columns.Select(column => column.Name))}{Included}";

    private string Included => declared.Included.IsEmpty ? "" : " INCLUDE " + PgNames.Listed(declared.Included);

    private string Nulls => declared.AreNullsEqual ? " NULLS NOT DISTINCT" : "";

    private static string OrderOf(IndexPart part) => (part.IsDescending, part.AreNullsFirst) switch
    {
        (true, true) => " DESC",
        (true, false) => " DESC NULLS LAST",
        (false, true) => " NULLS FIRST",
        _ => "",
    };

    private static IEnumerable<IndexDeclaration> Undeclared(PgTable table)
    {
        foreach (var attribute in table.Columns.Select(column => column.Attribute))
        {
            if (attribute.IsPrimaryKey) yield return Of("pkey", IndexRole.PrimaryKey, attribute.Name);
            else if (attribute is { Indexed: true, IsUnique: true }) yield return Of(attribute.Name + "_key", IndexRole.UniqueConstraint, attribute.Name);
            else if (attribute.Indexed) yield return Of(attribute.Name + "_idx", IndexRole.Plain, attribute.Name);
        }

        foreach (var index in table.Definition.Indexes.Where(index => !index.IsOfWords))
            yield return Of(string.Join('_', index.Attributes) + "_idx", IndexRole.Plain, index.Attributes);

        IndexDeclaration Of(string suffix, IndexRole role, params IEnumerable<string> columns) =>
            new($"{table.Name}_{suffix}", role, [.. columns.Select(column => new IndexPart(column))]);
    }
}
