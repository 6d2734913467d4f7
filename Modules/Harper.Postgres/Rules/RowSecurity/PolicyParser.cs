using Harper.Core.Schema;
using static Harper.Core.Operations.AuditedOperations;

namespace Harper.Core.Sql.Postgres;

/// <summary>A change of a table's row-level security. Statements about policies are parsed as an ALTER TABLE with one such step.</summary>
internal abstract record PolicyStep : PgAlteration
{
    public sealed record Switch(bool? IsEnabled = null, bool? IsForced = null) : PolicyStep;

    /// <param name="Created">Null for ALTER POLICY.</param>
    /// <param name="Roles">Empty for PUBLIC, and null without a TO clause.</param>
    public sealed record Define(string Name, PolicyDeclaration? Created, List<string>? Roles, PgExpression? Using, PgExpression? Check)
        : PolicyStep;

    public sealed record RenamePolicy(string Name, string To) : PolicyStep;

    public sealed record Remove(string Name) : PolicyStep;

    public sealed record Describe(string Name, string? Comment) : PolicyStep;

    public string AuditDetail() => this switch
    {
        Switch { IsEnabled: { } isEnabled } => $" row_security={(isEnabled ? "on" : "off")}",
        Switch change => $" force_row_security={(change.IsForced == true ? "on" : "off")}",
        Define define => $" policy={Quote(define.Name)}",
        RenamePolicy rename => $" policy={Quote(rename.Name)} rename_to={Quote(rename.To)}",
        Remove remove => $" policy={Quote(remove.Name)}",
        _ => $" policy={Quote(((Describe)this).Name)}",
    };
}

/// <summary>Parses the statements about row-level security. Each method returns null if something else comes next.</summary>
internal static class PolicyParser
{
    public static PolicyStep? Switch(PgTokens tokens) =>
        tokens.Take("enable", "row", "level", "security") ? new PolicyStep.Switch(IsEnabled: true)
        : tokens.Take("disable", "row", "level", "security") ? new PolicyStep.Switch(IsEnabled: false)
        : tokens.Take("force", "row", "level", "security") ? new PolicyStep.Switch(IsForced: true)
        : tokens.Take("no", "force", "row", "level", "security") ? new PolicyStep.Switch(IsForced: false)
        : null;

    public static PgDefinition? Parse(PgTokens tokens, PgTermParser terms)
    {
        var verb = tokens.Current.Value;
        var isPolicy = tokens.IsAny("create", "alter", "drop") ? tokens.Take(verb, "policy") : tokens.Take("comment", "on", "policy");
        if (!isPolicy) return null;
        var isConditional = verb == "drop" && tokens.Take("if", "exists");
        var name = tokens.Name().Value;
        var table = tokens.Expect("on").ObjectPath();
        PolicyStep step = verb switch
        {
            "create" => Clauses(tokens, terms, name, Head(tokens, name)),
            "alter" when tokens.Take("rename", "to") => new PolicyStep.RenamePolicy(name, tokens.Name().Value),
            "alter" => Clauses(tokens, terms, name, created: null),
            "drop" => new PolicyStep.Remove(name) { IsConditional = isConditional },
            _ => new PolicyStep.Describe(name, tokens.Expect("is").Take("null") ? null : tokens.Text()),
        };
        if (verb == "drop") tokens.TakeAny("cascade", "restrict");
        var tag = verb == "comment" ? "COMMENT" : $"{verb.ToUpperInvariant()} POLICY";
        return new PgDefinition.Alter(PgKind.Table, table, [step]) { Tag = tag, IsConditional = isConditional };
    }

    private static PolicyDeclaration Head(PgTokens tokens, string name)
    {
        var isRestrictive = !tokens.Take("as", "permissive") && tokens.Take("as", "restrictive");
        var command = tokens.Take("for") ? tokens.TakeAny("all", "select", "insert", "update", "delete") : "all";
        return new(name, Enum.Parse<PolicyCommand>(command ?? throw tokens.Unexpected(), ignoreCase: true), isRestrictive);
    }

    private static PolicyStep.Define Clauses(PgTokens tokens, PgTermParser terms, string name, PolicyDeclaration? created)
    {
        var roles = tokens.Take("to") ? tokens.List(Role) : null;
        if (roles?.Contains("public") == true) roles = [];
        return new(name, created, roles, tokens.Take("using") ? Condition() : null, tokens.Take("with", "check") ? Condition() : null);

        PgExpression Condition() => tokens.Expect("(").Before(")", tokens.Expression(terms.Parse));

        string Role() => tokens.IsAny("current_user", "current_role", "session_user")
            ? throw PgError.NotServed($"a policy TO {tokens.Current.Value.ToUpperInvariant()}", "name one of the node's roles", tokens.At)
            : tokens.Name().Value;
    }
}
