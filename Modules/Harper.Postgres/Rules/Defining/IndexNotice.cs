using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Tells the creator of an index which queries cannot use it.</summary>
internal static class IndexNotice
{
    /// <returns>What follows the name of the index in the notice; null: queries use it.</returns>
    public static string? For(IndexDeclaration index, TableDeclaration table)
    {
        if (index.Method == "gin") return Unused(index, "an index USING gin");
        if (index.Parts[0].Column is not { } first) return Unused(index, "an index on an expression");
        var type = table.Find(first)!.Type;
        if (type.IsArray || type.Family is TypeFamily.Interval or TypeFamily.Bytea or TypeFamily.Json or TypeFamily.Jsonb)
            return Unused(index, $"an index on the type {type}");
        if (!type.HasKeyOrder) return $"serves only equality: ranges and ORDER BY on the type {type} scan the table";
        return index.Parts.Any(part => part.Column is null) ? "serves only the columns before its first expression" : null;
    }

    private static string Unused(IndexDeclaration index, string kind) =>
        $"{(index.IsUnique ? "enforces uniqueness" : "is kept in the catalog")}, but makes no query faster: the planner does not use {kind}";
}
