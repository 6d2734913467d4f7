using GraphQLParser.AST;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Host.Configuration;

namespace Harper.Host.Schema;

/// <summary>
/// Finds parts of a schema file that are valid GraphQL but mean nothing here: misspelt directives, arguments and types, a second key, a type that was meant to
/// be a table. The file is applied all the same.
/// </summary>
internal sealed class GraphQlReview(GraphQLDocument document, Action<GraphQLLocation, string> problem)
{
    private static readonly string[] OfTypes = ["table", "export", "sealed", "replicate", "residency", "index", "rows", "splitSegments"];
    private static readonly string[] OfFields =
        ["primaryKey", "indexed", "unique", "createdTime", "updatedTime", "expiresAt", "relationship", "computed", "enumerable", "allow", "fullText",
            "renamed", Core.Schema.AttributeDefaults.Field, GraphQlDecimals.Directive];
    private static readonly string[] OfTable =
        ["table", "database", "schema", "expiration", "eviction", "scanInterval", "audit", "replicate", "replicateTo", "consistency", "readLeases"];
    private static readonly string[] Numbers = ["expiration", "eviction", "scanInterval"];
    private static readonly string[] Flags = ["audit", "replicate", "readLeases"];

    private readonly HashSet<string> _declared = [.. document.Definitions.OfType<GraphQLTypeDefinition>().Select(type => type.Name.StringValue)];

    private readonly HashSet<string> _nested =
        [.. document.Definitions.OfType<GraphQLObjectTypeDefinition>().SelectMany(type => type.Fields?.Items ?? []).Select(field => GraphQlNested.NameOf(field.Type))];

    public void Run()
    {
        foreach (var type in document.Definitions.OfType<GraphQLObjectTypeDefinition>()) Look(type);
        foreach (var extension in document.Definitions.OfType<GraphQLTypeExtension>())
            problem(extension.Location, $"the extension of {extension.Name.StringValue} has no effect: move its content into the type itself");
    }

    private void Look(GraphQLObjectTypeDefinition type)
    {
        var name = type.Name.StringValue;
        var misspelt = CheckDirectives(type, OfTypes, $"type {name}");
        var fields = type.Fields?.Items ?? [];
        if (GraphQlDirectives.Find(type, "table") is { } table) CheckArguments(name, table);
        else if (!misspelt && (GraphQlDirectives.Has(type, "export") || (GraphQlDirectives.Has(type, "sealed") && !_nested.Contains(name))
            || fields.Exists(field => GraphQlDirectives.Has(field, "primaryKey"))))
            problem(type.Location, $"type {name} has no @table, so it makes no table");

        var seen = new HashSet<string>(StringComparer.Ordinal);
        var directives = new GraphQlDirectiveReview(problem);
        var isNested = !misspelt && !GraphQlDirectives.Has(type, "table") && _nested.Contains(name);
        directives.Check(type, $"type {name}", isNested);
        string? key = null;
        foreach (var field in fields)
        {
            var own = field.Name.StringValue;
            if (!seen.Add(own)) problem(field.Location, $"type {name}: field {own} is declared twice");
            directives.Check(field, $"type {name}: field {own}", isNested);
            CheckDirectives(field, OfFields, $"type {name}: field {own}");
            if (GraphQlTable.MeasureOf(field, out var why) is null && why.Length > 0) problem(field.Location, $"type {name}: field {own} {why}");
            if (GraphQlDirectives.Has(field, "unique") && GraphQlDerived.Is(field))
                problem(field.Location, $"type {name}: @unique has no effect on {own}, which records do not store");
            // The type of a relationship may be declared elsewhere, so it is not checked.
            var isDecimal = GraphQlDirectives.Has(type, "table") && GraphQlDecimals.Is(field, document);
            if (!GraphQlDirectives.Has(field, "relationship") && !GraphQlFullText.Is(field) && !isDecimal) CheckType(name, own, field.Type);
            if (!GraphQlDirectives.Has(field, "primaryKey")) continue;
            if (key is not null) problem(field.Location, $"type {name}: {own} is marked @primaryKey, but {key} is the key already: a table has one");
            key ??= own;
        }
    }

    /// <summary>Reports directives without an effect; returns true if there are any.</summary>
    private bool CheckDirectives(IHasDirectivesNode node, string[] known, string where)
    {
        var unknown = false;
        foreach (var directive in node.Directives?.Items ?? [])
        {
            var name = directive.Name.StringValue;
            if (known.Contains(name)) continue;
            unknown = true;
            var elsewhere = (known == OfTypes ? OfFields : OfTypes).Contains(name);
            problem(directive.Location, elsewhere
                ? $"{where}: @{name} belongs to a {(known == OfTypes ? "field" : "type")} and has no effect here"
                : $"{where}: unknown directive @{name} has no effect{Meant(name, known, "@")}");
        }
        return unknown;
    }

    private void CheckArguments(string type, GraphQLDirective table)
    {
        foreach (var argument in table.Arguments?.Items ?? [])
        {
            var name = argument.Name.StringValue;
            if (!OfTable.Contains(name)) problem(argument.Location, $"type {type}: @table has no argument '{name}'{Meant(name, OfTable, "")}");
            else if (Numbers.Contains(name) && GraphQlDirectives.Number(table, name) is null) problem(argument.Location, $"type {type}: '{name}' of @table must be a number of seconds");
            else if (Flags.Contains(name) && GraphQlDirectives.Flag(table, name) is null) problem(argument.Location, $"type {type}: '{name}' of @table must be true or false");
        }
    }

    private void CheckType(string type, string field, GraphQLType declared)
    {
        while (declared is GraphQLNonNullType or GraphQLListType) declared = declared is GraphQLNonNullType required ? required.Type : ((GraphQLListType)declared).Type;
        if (declared is not GraphQLNamedType named || AttributeTypes.IsKnown(named.Name.StringValue) || _declared.Contains(named.Name.StringValue)) return;
        var name = named.Name.StringValue;
        var remedy = name == Decimals.Name ? "; an exact number needs @decimal, on a field of a table"
            : Meant(name, [.. AttributeTypes.Names, .. _declared], "");
        problem(named.Location, $"type {type}: field {field} has the unknown type {name}, which checks nothing{remedy}");
    }

    private static string Meant(string name, string[] known, string mark) =>
        (NearestName.Find(name, known) ?? Array.Find(known, one => IsBeginning(one, name) || IsBeginning(name, one))) is { } near ? $"; did you mean {mark}{near}?" : $"; known are {string.Join(", ", known.Select(one => mark + one))}";

    /// <summary>Whether a name begins with another one, as <c>Boolean</c> does with <c>Bool</c>.</summary>
    private static bool IsBeginning(string beginning, string of) => beginning.Length > 2 && of.StartsWith(beginning, StringComparison.OrdinalIgnoreCase);
}
