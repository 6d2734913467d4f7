using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>The path of an exported table does not name its database, so tables of two databases can claim the same one.</summary>
internal static class ExportConflicts
{
    public static bool IsTaken(SchemaDraft draft, string path) => draft.Catalog.Host.Node.Databases
        .Where(other => other.Database.Value != draft.Database)
        .Any(other => other.Tables.Values.Any(table => table.Exported && (table.ExportPath ?? table.Name.Value) == path));

    /// <summary>An error would fail migrations that run in several databases, such as a tool's shadow database.</summary>
    public static void Warn(SchemaDraft draft)
    {
        foreach (var (before, after) in draft.Schema.ChangesSince(draft.Before))
        {
            if (before is TableDeclaration { IsExported: true } || after is not TableDeclaration { IsExported: true }) continue;
            if (IsTaken(draft, after.Name))
                draft.Notices.Add(("01000", $"another database also exports the path /{after.Name}: the one whose name sorts first serves it"));
        }
    }
}
