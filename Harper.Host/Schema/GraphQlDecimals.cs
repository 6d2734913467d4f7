using GraphQLParser.AST;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Host.Schema;

/// <summary>Reads a field such as <c>price: Decimal @decimal(precision: 10, scale: 2)</c>.</summary>
internal static class GraphQlDecimals
{
    public const string Directive = "decimal";

    /// <summary>
    /// Only a table's own fields can be one. Without the directive the name means what it meant in earlier releases: the file's own type, or any value.
    /// </summary>
    public static bool Is(GraphQLFieldDefinition field, GraphQLDocument document) => GraphQlDirectives.Has(field, Directive)
        && GraphQlTable.TypeOf(field.Type) is var (type, elements, _) && (elements ?? type) == Decimals.Name && !GraphQlDerived.Is(field)
        && !document.Definitions.OfType<GraphQLTypeDefinition>().Any(defined => defined.Name.StringValue == Decimals.Name);

    /// <summary>The attribute of a field as a column, if the field is a Decimal.</summary>
    public static AttributeDefinition Resolved(
        AttributeDefinition attribute, GraphQLObjectTypeDefinition table, GraphQLDocument document, List<string> problems)
    {
        if (table.Fields?.Items.Find(one => one.Name.StringValue == attribute.Name) is not { } field) return attribute;
        var (sizes, place) = (GraphQlDirectives.Find(field, Directive), $"type {table.Name.StringValue}: field {attribute.Name}");
        if (!Is(field, document))
        {
            if (sizes is not null) problems.Add($"{place} is no Decimal, so @{Directive} has no effect");
            return attribute;
        }

        var type = sizes?.Arguments is not { Count: > 0 } ? Decimals.Name : Decimals.Spelling(SizeOf("precision"), SizeOf("scale"));
        var sized = attribute.Type == AttributeTypes.Array ? attribute with { Elements = type } : attribute with { Type = type };
        var resolved = Decimals.Resolved(sized, out var problem);
        if (problem.Length > 0) problems.Add($"{place} checks nothing: {problem}");
        return problem.Length > 0 ? attribute : resolved;

        int SizeOf(string name) =>
            GraphQlDirectives.Number(sizes, name) is not { } size ? 0 : double.IsInteger(size) && size <= DecimalText.MaxDigits ? (int)Math.Max(size, -1) : -1;
    }
}
