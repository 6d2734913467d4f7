using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Core.Edges;

/// <summary>A refresh replaces a materialized view on all nodes, so it must be computed from all rows.</summary>
internal static class PartialRefresh
{
    /// <returns>Why the edge cannot refresh the view, or null.</returns>
    public static string? Refuse(DatabaseSchema schema, string view, RowFilter filter) => !DependsOn(schema, view, filter) ? null
        : $"cannot refresh materialized view \"{view}\" on {filter.Edge}, which has only some rows: refresh it on a hub";

    private static bool DependsOn(DatabaseSchema schema, string view, RowFilter filter)
    {
        List<string> reached = [view, view + ViewDeclaration.QuerySuffix];
        for (var i = 0; i < reached.Count; i++)
        {
            if (filter.Tables.Contains(new TableName(reached[i]))) return true;
            if (schema.View(reached[i]) is not { } query) continue;

            // A function can read any table.
            if (query.RequiredRoutines.Any()) return true;
            reached.AddRange([.. query.Reads.Select(source => source.Name).Except(reached)]);
        }

        return false;
    }
}
