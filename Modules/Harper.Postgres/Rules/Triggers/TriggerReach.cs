using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Decides whether a write can fire a trigger, on its own table or through the actions of foreign keys.</summary>
internal static class TriggerReach
{
    public static bool MayFire(PgStatement.Write write, TableDeclaration? table, DatabaseSchema schema)
    {
        if (table is null || (table.Triggers is null && !schema.HasExtendedFeatures)) return false;
        var search = new Search(schema);
        return write switch
        {
            PgStatement.Change { Assignments: [] } => search.From(table, assigned: null),
            PgStatement.Change update => search.From(table, NamesOf(update.Assignments)),
            _ when Has(table, TriggerEvents.Insert) => true,
            PgStatement.Insert { Conflict.Assignments: [_, ..] assignments } => search.From(table, NamesOf(assignments)),
            _ => false,
        };

        string[] NamesOf(List<(PgName Column, PgTerm Value)> assignments) =>
            [.. assignments.SelectMany(one => one.Column.Among(table.Columns, column => column.Name)).Select(column => column.Name)];
    }

    public static bool Has(TableDeclaration table, TriggerEvents kind) =>
        table.AllTriggers.Any(trigger => trigger.Mode != TriggerMode.Disabled && trigger.Events.HasFlag(kind));

    private sealed class Search(DatabaseSchema schema)
    {
        private readonly HashSet<(string Table, string Key, bool IsDelete)> _followed = [];

        /// <param name="assigned">Null for a delete.</param>
        public bool From(TableDeclaration first, string[]? assigned)
        {
            for (var open = new Stack<(TableDeclaration Table, string[]? Assigned)>([(first, assigned)]); open.TryPop(out var next);)
            {
                var isDelete = next.Assigned is null;
                if (Has(next.Table, isDelete ? TriggerEvents.Delete : TriggerEvents.Update)) return true;
                foreach (var (child, key) in schema.ReferencesTo(next.Table.Name))
                {
                    var action = isDelete ? key.OnDelete : key.OnUpdate;
                    var mayChange = isDelete || next.Table.HasGenerated || key.ParentColumns.Intersect(next.Assigned!).Any();
                    if (action > ReferentialAction.Restrict && mayChange && _followed.Add((child.Name, key.Name, isDelete)))
                        open.Push((child, isDelete && action == ReferentialAction.Cascade ? null : [.. key.Columns]));
                }
            }

            return false;
        }
    }
}
