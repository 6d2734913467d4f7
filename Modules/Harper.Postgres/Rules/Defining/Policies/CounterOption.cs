using Harper.Core.Residency;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>The table option that lists the columns whose every update replicates as an increment (ADR 67).</summary>
internal static class CounterOption
{
    public const string Name = "counters";

    /// <param name="list">Column names, separated by commas. Null resets the option.</param>
    public static TableDeclaration Applied(TableDeclaration table, string? list)
    {
        var names = string.IsNullOrWhiteSpace(list) ? [] : PgNames.Split(list, ',');
        foreach (var name in names) SchemaDraft.Column(table, new PgName(name));
        return table with { Columns = [.. table.Columns.Select(column => column with { IsCounter = names.Contains(column.Name) ? true : null })] };
    }

    /// <summary>The option as a statement would give it, or null if the table has no counters.</summary>
    public static string? Written(TableDeclaration table)
    {
        var names = table.Columns.Where(column => column.IsCounter == true).Select(column => PgNames.Quoted(column.Name));
        return table.HasCounters ? $"{Name} = {StoredText.Literal(string.Join(", ", names))}" : null;
    }

    /// <summary>Whether changes of the column can replicate as increments.</summary>
    public static bool CanCount(TableDeclaration table, ColumnDeclaration column) => !table.Placement.IsByCluster && ObstacleOf(table, column) is null;

    public static void RefuseInvalid(TableDeclaration table)
    {
        foreach (var column in table.Columns.Where(column => column.IsCounter == true))
        {
            if (table.Placement.IsByCluster)
                throw PgError.NotServed($"a counter in the table \"{table.Name}\"", "the table is strongly consistent, so its updates are never merged");
            if (ObstacleOf(table, column) is { } obstacle) throw PgError.BadArgument($"column \"{column.Name}\" cannot be a counter, because {obstacle}");
        }
    }

    private static string? ObstacleOf(TableDeclaration table, ColumnDeclaration column)
    {
        if (column.Type is not { IsArray: false, Family: TypeFamily.SmallInt or TypeFamily.Integer or TypeFamily.BigInt or TypeFamily.Numeric })
            return "its type is neither an integer type nor numeric";
        if (column.Generated is not null) return "it is generated";
        if (column.Name == table.Key) return "it is the primary key";
        var shardKey = table.Placement.Residency is { } rule ? ResidencyRule.Parse(rule).By : null;
        return column.Name == shardKey ? "the table is sharded by it" : null;
    }
}
