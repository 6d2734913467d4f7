using GraphQLParser.AST;

namespace Harper.Host.Schema;

/// <summary>Finds known directives that have no effect where they stand, and arguments that nothing reads.</summary>
internal sealed class GraphQlDirectiveReview(Action<GraphQLLocation, string> problem)
{
    private static readonly string[] OfStoredFields = ["primaryKey", "createdTime", "updatedTime", "expiresAt"];

    private static readonly string[] OfTablesOnly =
        [.. OfStoredFields.Skip(1), "indexed", "unique", "default", "renamed", "computed", "relationship", "fullText", "index", "residency", "replicate"];

    private static readonly string[] Repeatable = ["index", "rows"];
    private static readonly string[] Texts = ["table", "database", "schema", "name", "from", "to", "type", "distance"];
    private static readonly string[] Flags = ["rest", "mqtt", "if"];

    /// <param name="isNested">The type is no table, but that of a field.</param>
    public void Check(IHasDirectivesNode node, string where, bool isNested)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var directive in node.Directives?.Items ?? [])
        {
            var name = directive.Name.StringValue;
            var reason = name switch
            {
                "allow" => "it protects nothing, so list the allowed attributes in the role",
                _ when !seen.Add(name) && !Repeatable.Contains(name) => "it is given twice, and only the first counts",
                _ when isNested && OfTablesOnly.Contains(name) => "its type has no @table",
                _ when OfStoredFields.Contains(name) && node is GraphQLFieldDefinition field && GraphQlDerived.Is(field) => "records do not store this field",
                _ => null,
            };
            if (reason is not null) problem(directive.Location, $"{where}: @{name} has no effect: {reason}");
            else CheckArguments(directive, where);
        }
    }

    /// <summary>Null: the reader of the directive checks the names. An index of vectors accepts any tuning option, as the manual says.</summary>
    private static string[]? ArgumentsOf(GraphQLDirective directive) => directive.Name.StringValue switch
    {
        "export" => ["name", "rest", "mqtt"],
        "replicate" => ["if"],
        "relationship" => ["from", "to"],
        "computed" => ["from", "version"],
        "renamed" => ["from"],
        "decimal" => ["precision", "scale"],
        "indexed" when GraphQlDirectives.Text(directive, "type") is null => ["type"],
        "sealed" or "primaryKey" or "unique" or "createdTime" or "updatedTime" or "expiresAt" or "enumerable" => [],
        _ => null,
    };

    private void CheckArguments(GraphQLDirective directive, string where)
    {
        var known = ArgumentsOf(directive);
        if (known is null && directive.Name.StringValue != "table") return;
        foreach (var argument in directive.Arguments?.Items ?? [])
        {
            var name = argument.Name.StringValue;
            var reason = name switch
            {
                _ when known is [] => "the directive takes no arguments",
                _ when known?.Contains(name) == false => $"known are {string.Join(", ", known)}",
                _ when Texts.Contains(name) && GraphQlDirectives.Text(directive, name) is null => "it must be a text",
                _ when Flags.Contains(name) && GraphQlDirectives.Flag(directive, name) is null => "it must be true or false",
                _ => null,
            };
            if (reason is not null) problem(argument.Location, $"{where}: '{name}' of @{directive.Name.StringValue} has no effect: {reason}");
        }
    }
}
