using Harper.Core.Residency;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Keeps the functions in checks, indexes and generated columns computable by a database's writer, which has no session.</summary>
internal static class StoredCalls
{
    private const string DropColumnFirst = "each node computes it after a merge, so drop the column, and add it again afterwards";

    /// <inheritdoc cref="IndexDeclaration.Routines"/>
    public static IndexDeclaration WithRoutines(IndexDeclaration index, SchemaDraft draft)
    {
        var texts = index.Parts.Select(part => part.Expression?.Text).Append(index.Where?.Text);
        var reached = ReachedBy(texts, draft).DistinctBy(routine => routine.Id).ToList();
        if (reached is []) return index;

        // Entries are reused for an equal text, so an index that is created again over other bodies must have another text.
        var version = $" /* {StableHash.Of(string.Concat(reached.Select(routine => routine.ToText()))):x} */";
        return index with
        {
            Routines = [.. reached],
            Parts = [.. index.Parts.Select(part => part with { Expression = Versioned(part.Expression) })],
            Where = Versioned(index.Where),
        };

        DeclaredExpression? Versioned(DeclaredExpression? expression) => expression is null ? null : expression with { Text = expression.Text + version };
    }

    /// <summary>Adds the functions of an index, and the schemas in which their bodies look for each other.</summary>
    public static DatabaseSchema WithRoutinesOf(this DatabaseSchema schema, IndexDeclaration index)
    {
        foreach (var routine in index.Routines ?? [])
        {
            schema = schema.With(routine);
            if (routine.Name.IndexOf('.') is > 0 and var dot) schema = schema.With(new DatabaseDeclaration { Name = routine.Name[..(dot + 1)] });
        }

        return schema;
    }

    public static void CheckChange(SchemaDraft draft, RoutineDeclaration old, RoutineDeclaration routine)
    {
        if (HasSameResults(old, routine)) return;
        if (MergedCalls(draft).FirstOrDefault(call => call.Routine.Id == old.Id) is { } merged)
            throw PgError.NotServed($"changing {old.Name} while {merged.Caller} uses it", DropColumnFirst);
        foreach (var table in draft.Schema.UsersOfRoutine(old.Id).OfType<TableDeclaration>())
        {
            if (table.Indexes.FirstOrDefault(index => index.Routines?.Any(one => one.Id == old.Id) == true) is { } index)
                throw PgError.NotServed($"changing {old.Name} while index \"{index.Name}\" uses it", "drop the index, and create it again afterwards");
            var isStored = table.Expressions.Any(expression => RoutineReferences.IdsIn(expression.Text).Contains(old.Id));
            if (isStored && !GraphOf(routine, draft).IsSelfContained)
                throw PgError.NotServed($"this body for {old.Name}", $"\"{table.Name}\" calls it for each row, so it cannot use tables or the session");
        }
    }

    /// <summary>A body calls other functions by name, so a rename or a new overload could change what an index or a generated column should contain.</summary>
    public static void CheckNameIsUnused(SchemaDraft draft, string name)
    {
        var callers =
            from routine in draft.Schema.Routines
            from table in draft.Schema.UsersOfRoutine(routine.Id).OfType<TableDeclaration>()
            from index in table.Indexes
            where index.Routines?.Any(one => one.Id == routine.Id) == true && CallsByName(routine)
            select index.Name;
        if (callers.FirstOrDefault() is { } first)
            throw PgError.NotServed($"renaming or overloading {name} while index \"{first}\" calls it", "drop the index, and create it again afterwards");
        if (MergedCalls(draft).FirstOrDefault(call => CallsByName(call.Routine)) is { } merged)
            throw PgError.NotServed($"renaming or overloading {name} while {merged.Caller} calls it", DropColumnFirst);

        bool CallsByName(RoutineDeclaration routine) => !routine.HasStandardBody && (draft.Catalog.Settings.Languages.StatementsOf(routine) ?? [])
            .Any(statement => statement.Calls.Exists(call => call.Path is { } path && MayMean(path)));

        bool MayMean(PgName[] path) => draft.Catalog.SchemasOf(path).Any(home => home.Stored(path[^1]).Value == name);
    }

    /// <summary>
    /// The routines that generated columns of tables with local constraints reach before the statement. A node computes those columns when it merges a
    /// row (ADR 68), so nodes that merged before and after a change of such a routine would keep different values.
    /// </summary>
    public static IEnumerable<MergedCall> MergedCalls(SchemaDraft draft) =>
        from called in draft.Before.Routines
        from table in draft.Before.UsersOfRoutine(called.Id).OfType<TableDeclaration>()
        where table is { StagedAs: null, Placement.HasLocalConstraints: true }
        from column in table.Columns
        where RoutineReferences.IdsIn(column.Generated?.Text).Contains(called.Id)
        from routine in GraphOf(called, draft).Reached
        select new MergedCall(table.Name, column.Name, routine);

    private static IEnumerable<RoutineDeclaration> ReachedBy(IEnumerable<string?> texts, SchemaDraft draft) =>
        texts.SelectMany(RoutineReferences.IdsIn).SelectMany(id => GraphOf(draft.Schema.Routine(id) ?? throw SchemaDraft.TwoDatabases(), draft).Reached);

    private static CallGraph GraphOf(RoutineDeclaration routine, SchemaDraft draft) =>
        new(RoutineLookup.Of(draft.Catalog, draft.Database, routine), draft.Catalog);

    private static bool HasSameResults(RoutineDeclaration one, RoutineDeclaration other) =>
        (one.Language, one.SkipsNulls, one.Volatility) == (other.Language, other.SkipsNulls, other.Volatility)
        && one.Settings.SequenceEqual(other.Settings) && one.Parameters.SequenceEqual(other.Parameters) && one.Body.Trim() == other.Body.Trim();

    internal sealed record MergedCall(string Table, string Column, RoutineDeclaration Routine)
    {
        public string Caller => $"generated column \"{Column}\" of \"{Table}\"";
    }
}
