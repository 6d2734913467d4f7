using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

internal sealed partial class Dropping
{
    public void Routines(List<RoutineDeclaration> routines)
    {
        foreach (var routine in routines) draft.Schema = Schema.Without(routine);
        foreach (var routine in routines)
        {
            var dropped = $"{routine.Kind} {routine.Name}";
            Views(dropped, Schema.UsersOfRoutine(routine.Id).OfType<ViewDeclaration>());
            Routines(dropped, Schema.UsersOfRoutine(routine.Id).OfType<RoutineDeclaration>());
            CallsOfDomains(dropped, routine.Id);
            foreach (var table in Schema.UsersOfRoutine(routine.Id).OfType<TableDeclaration>()) CallsOfTable(dropped, table.Name, routine.Id);
            IndirectCallsOfColumns(dropped, routine.Id);
            if (Schema.UsersOfRoutine(routine.Id).FirstOrDefault() is not { } other) continue;
            Needed(dropped, other.Name);
            throw PgError.NotServed($"CASCADE from {dropped} to {other.Name}", "drop what calls it first");
        }
    }

    /// <summary>Drops routines that depend on another object.</summary>
    public void Routines(string dropped, IEnumerable<RoutineDeclaration> dependents)
    {
        var routines = dependents.ToList();
        foreach (var routine in routines) Needed(dropped, $"{routine.Kind} {routine.Name}");
        Routines(routines);
    }

    private void BodiesUsing(string dropped, string relation) => Routines(dropped, Schema.Routines.Where(one => one.Relations.Contains(relation)));

    /// <summary>A merge would store NULL once a function that it reaches is gone, and nodes merge a row at different times.</summary>
    private void IndirectCallsOfColumns(string dropped, string id)
    {
        foreach (var (table, column, _) in StoredCalls.MergedCalls(draft).Where(call => call.Routine.Id == id))
        {
            if (Schema.Table(table)?.Find(column) is null) continue;
            Needed(dropped, $"column {column} of table {table}");
            Column(table, column);
        }
    }

    private void CallsOfTable(string dropped, string name, string id)
    {
        Triggers(dropped, name, draft.Table(name).AllTriggers.Where(trigger => trigger.RequiredRoutines.Contains(id)));
        foreach (var column in draft.Table(name).Columns.Where(column => Calls(column.Generated?.Text ?? column.Default)))
        {
            Needed(dropped, $"{(column.Generated is null ? "default value for " : "")}column {column.Name} of table {name}");
            if (column.Generated is null) draft.Put(name, column with { Default = null });
            else Column(name, column.Name);
        }

        foreach (var check in draft.Table(name).Checks.Where(check => Calls(check.Condition.Text)))
        {
            Needed(dropped, $"constraint {check.Name} on table {name}");
            Constraint(name, new PgName(check.Name), isConditional: false);
        }

        foreach (var index in draft.Table(name).Indexes.Where(index => index.Routines?.Any(routine => routine.Id == id) == true))
        {
            Needed(dropped, $"index {index.Name}");
            Index(name, index.Name, isConstraint: false);
        }

        bool Calls(string? text) => RoutineReferences.IdsIn(text).Contains(id);
    }
}
