using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>A row of <c>pg_trigger</c>.</summary>
internal sealed class PgTrigger(PgTable table, TriggerDeclaration declared) : PgObject(table.Home, $"{table.StoredName}/trigger/{declared.Name}")
{
    public const int ClassOid = 2620;

    public PgTable Table => table;

    public TriggerDeclaration Declared => declared;

    public override string? Comment => declared.Comment;

    /// <summary>The row that a constraint trigger has in <c>pg_constraint</c>.</summary>
    public PgConstraint? Constraint { get; } = declared.Deferral is null ? null : new AsConstraint(table, declared);

    public IEnumerable<string> Columns =>
        declared.Columns.Select(number => table.Definition.Declaration!.Columns.First(column => column.Number == number).Name);

    public IEnumerable<TriggerEvents> Events => Enum.GetValues<TriggerEvents>().Where(one => (declared.Events & one) != 0);

    public string Timing => declared.IsBefore ? "BEFORE" : "AFTER";

    public string Level => declared.IsForEachRow ? "ROW" : "STATEMENT";

    /// <summary>The triggers of a table that name only what the caller knows, with their constraints.</summary>
    public static IEnumerable<PgObject> AllOf(PgTable table)
    {
        if (table.Definition.Declaration is not { Triggers: { } triggers } whole) return [];
        var hidden = whole.Columns.Where(column => table.Find(column.Name) is null).SelectMany(column => TriggerEdits.Naming(whole, column.Name));
        return triggers.Except(hidden).Select(one => new PgTrigger(table, one))
            .SelectMany(one => new PgObject?[] { one, one.Constraint }).OfType<PgObject>();
    }

    public long FunctionOid(PgCatalog catalog) => declared.IsBuiltIn ? BuiltInTriggers.OidOf(declared.Function) : Routine(catalog).Oid;

    public string? Condition(PgContext context, bool isPretty) =>
        declared.Condition is { } text ? new ExpressionPrinter(table, context, isPretty) { IsOfTrigger = true }.Print(text) : null;

    public string Action(PgCatalog catalog)
    {
        var function = declared.IsBuiltIn ? declared.Function : RoutinePrinter.NameOf(Routine(catalog), catalog);
        return $"EXECUTE FUNCTION {function}({string.Join(", ", declared.Arguments.Select(StoredText.Literal))})";
    }

    /// <summary>As <c>pg_get_triggerdef</c> gives it.</summary>
    public string Definition(PgContext context, bool isPretty)
    {
        var columns = declared.Columns is [] ? "" : " OF " + string.Join(", ", Columns.Select(PgNames.Quoted));
        string?[] clauses =
        [
            Constraint is null ? "CREATE TRIGGER" : "CREATE CONSTRAINT TRIGGER",
            $"{PgNames.Quoted(declared.Name)} {Timing}",
            string.Join(" OR ", Events.Select(one => one.ToString().ToUpperInvariant() + (one == TriggerEvents.Update ? columns : ""))),
            $"ON {context.Catalog.NameOf(table, isShort: isPretty)}",
            declared.Deferral == Deferral.NotDeferrable ? "NOT" : null,
            Constraint is null ? null : $"DEFERRABLE INITIALLY {(declared.Deferral == Deferral.InitiallyDeferred ? "DEFERRED" : "IMMEDIATE")}",
            declared.HasTransitionTables ? "REFERENCING" : null,
            declared.OldTable is { } before ? $"OLD TABLE AS {PgNames.Quoted(before)}" : null,
            declared.NewTable is { } after ? $"NEW TABLE AS {PgNames.Quoted(after)}" : null,
            $"FOR EACH {Level}",
            Condition(context, isPretty) is { } condition ? $"WHEN ({condition})" : null,
            Action(context.Catalog),
        ];
        return string.Join(' ', clauses.OfType<string>());
    }

    private PgRoutine Routine(PgCatalog catalog) => RoutineLookup.Of(catalog, Home.Database, catalog.SchemaOf(Home.Database).Routine(declared.Function)!);

    private sealed class AsConstraint(PgTable table, TriggerDeclaration declared) : PgConstraint(table, declared.Name)
    {
        public override string Kind => "t";

        public override string Title => "TRIGGER";

        public override IEnumerable<string> Columns => [];

        public override Deferral Deferral => declared.Deferral!.Value;

        protected override string Body(PgContext context, bool isPretty) => Title;
    }
}
