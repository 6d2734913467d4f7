using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.TriggerDefinition;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses the DDL statements about triggers.</summary>
internal sealed class TriggerParser(PgTokens tokens, PgTermParser terms)
{
    /// <summary>Returns null if the step of an ALTER TABLE is about something else.</summary>
    public static SetTriggerMode? Step(PgTokens tokens)
    {
        if (tokens.Take("enable", "replica", "trigger")) return new(tokens.Name().Value, TriggerMode.Replica, IsAll: false);
        if (tokens.Take("enable", "always", "trigger")) return new(tokens.Name().Value, TriggerMode.Always, IsAll: false);
        var mode = tokens.Is("enable") ? TriggerMode.Origin : TriggerMode.Disabled;
        if (!tokens.Take("enable", "trigger") && !tokens.Take("disable", "trigger")) return null;
        var group = tokens.TakeAny("all", "user");
        return new(group is null ? tokens.Name().Value : null, mode, group == "all");
    }

    /// <summary>Returns null if the statement is about something else.</summary>
    public PgDefinition? Parse()
    {
        if (tokens.Take("create", "trigger")) return Creation(isConstraint: false);
        if (tokens.Take("create", "constraint", "trigger")) return Creation(isConstraint: true);
        if (tokens.Take("create", "or", "replace", "trigger")) return Creation(isConstraint: false) with { Replaces = true };
        if (tokens.Take("alter", "trigger")) return new RenameTrigger(Name(), Table(), NewName());
        if (tokens.Take("comment", "on", "trigger")) return new CommentOnTrigger(Name(), Table(), Words());
        if (!tokens.Take("drop", "trigger")) return null;
        var isConditional = tokens.Take("if", "exists");
        var drop = new DropTrigger(Name(), Table()) { IsConditional = isConditional };
        tokens.TakeAny("cascade", "restrict");
        return drop;
    }

    private string Name() => tokens.Name().Value;

    private PgName[] Table() => tokens.Expect("on").ObjectPath();

    private string? Words() => tokens.Expect("is").Take("null") || tokens.Text() is not [_, ..] words ? null : words;

    private string NewName() => tokens.IsAny("depends", "no")
        ? throw PgError.NotServed("DEPENDS ON EXTENSION", at: tokens.At)
        : tokens.Expect("rename", "to").Name().Value;

    private CreateTrigger Creation(bool isConstraint)
    {
        var name = Name();
        tokens.Refuse("instead of", "views are read-only, so write to their tables", "an INSTEAD OF trigger");
        var isBefore = !isConstraint && tokens.Take("before");
        if (!isBefore) tokens.Expect("after");
        var (events, columns) = Events();
        var table = Table();
        var trigger = new TriggerDeclaration(name, events, "") { IsBefore = isBefore, Deferral = isConstraint ? Timing() : null };
        if (!isConstraint && tokens.Take("referencing")) trigger = WithTransitionTables(trigger);
        trigger = trigger with { IsForEachRow = IsForEachRow() };
        if (isConstraint && !trigger.IsForEachRow) throw tokens.Unexpected();

        var condition = tokens.Take("when") ? tokens.Expect("(").Before(")", tokens.Expression(terms.Parse)) : null;
        if (!tokens.Expect("execute").Take("procedure")) tokens.Expect("function");
        var function = tokens.Path();
        trigger = trigger with { Arguments = tokens.Take("(", ")") ? [] : [.. tokens.Enclosed(Argument)] };
        return new CreateTrigger(trigger, table, function) { Columns = columns, Condition = condition };
    }

    private (TriggerEvents Events, List<PgName> Columns) Events()
    {
        var (events, columns) = (TriggerEvents.None, new List<PgName>());
        do
        {
            var word = tokens.TakeAny("insert", "update", "delete", "truncate") ?? throw tokens.Unexpected();
            var next = Enum.Parse<TriggerEvents>(word, ignoreCase: true);
            if (events.HasFlag(next)) throw PgError.Syntax("duplicate trigger events specified", tokens.At);
            if (next == TriggerEvents.Update && tokens.Take("of")) columns = tokens.List(tokens.Name);
            events |= next;
        }
        while (tokens.Take("or"));
        return (events, columns);
    }

    private Deferral Timing()
    {
        tokens.Refuse("from", "leave that clause out", "a constraint trigger with FROM");
        bool? isDeferrable = null, isDeferred = null;
        while (true)
        {
            if (isDeferrable is null && tokens.Take("deferrable")) isDeferrable = true;
            else if (isDeferrable is null && tokens.Take("not", "deferrable")) isDeferrable = false;
            else if (isDeferred is null && tokens.Take("initially", "deferred")) isDeferred = true;
            else if (isDeferred is null && tokens.Take("initially", "immediate")) isDeferred = false;
            else break;
        }

        return (isDeferrable, isDeferred) switch
        {
            (false, true) => throw PgError.Syntax("constraint declared INITIALLY DEFERRED must be DEFERRABLE", tokens.At),
            (_, true) => Deferral.InitiallyDeferred,
            (true, _) => Deferral.InitiallyImmediate,
            _ => Deferral.NotDeferrable,
        };
    }

    private TriggerDeclaration WithTransitionTables(TriggerDeclaration trigger)
    {
        do
        {
            var isOld = (tokens.TakeAny("old", "new") ?? throw tokens.Unexpected()) == "old";
            tokens.Refuse("row", "use OLD TABLE or NEW TABLE", "naming a row in REFERENCING");
            tokens.Expect("table").Take("as");
            if ((isOld ? trigger.OldTable : trigger.NewTable) is not null)
                throw PgError.Of("42P17", $"{(isOld ? "OLD" : "NEW")} TABLE cannot be specified multiple times");
            trigger = isOld ? trigger with { OldTable = Name() } : trigger with { NewTable = Name() };
        }
        while (tokens.IsAny("old", "new"));
        return trigger;
    }

    private bool IsForEachRow()
    {
        if (!tokens.Take("for")) return false;
        tokens.Take("each");
        return (tokens.TakeAny("row", "statement") ?? throw tokens.Unexpected()) == "row";
    }

    private string Argument() => tokens.Current.Kind is TokenKind.Text or TokenKind.Number ? tokens.Take().Value : tokens.Label().Value;
}
