using System.Runtime.CompilerServices;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Tells whether a statement in an active-active database must catch up with the leader before it calls routines. A volatile routine catches up for
/// each of its own statements. If the answer is wrongly no, the routine fails on a stale table instead of reading it.
/// </summary>
internal static class RoutineReads
{
    private static readonly ConditionalWeakTable<DatabaseSchema, StrongBox<bool>> Known = [];

    public static bool MayReadStrongTables(DatabaseSchema schema) => Known.GetValue(schema, static one => new(Search(one))).Value;

    /// <summary>Bodies are bound only when they run, so this searches their text. A view or dynamic SQL may stand for any table.</summary>
    private static bool Search(DatabaseSchema schema)
    {
        var words = schema.Tables.Where(table => table.Placement.IsByCluster).Select(table => table.Name).Concat(schema.Views.Select(view => view.Name))
            .Select(SchemaIndex.LastPartOf).Append("execute").ToList();
        return schema.Routines.Any(routine => routine.Volatility != RoutineVolatility.Volatile
            && words.Exists(word => routine.Body.Contains(word, StringComparison.OrdinalIgnoreCase)));
    }
}
