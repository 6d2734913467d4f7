using GraphQL;
using GraphQLParser.AST;

namespace Harper.Host.GraphQl;

/// <summary>Finds what a query selects below a field. The schema has no interfaces or unions, so every fragment applies where it stands.</summary>
internal static class SelectedFields
{
    /// <summary>The fields below these, with their fragments spread, and without those that <c>@skip</c> or <c>@include</c> leave out.</summary>
    public static IEnumerable<GraphQLField> Below(IEnumerable<GraphQLField> fields, IResolveFieldContext context) =>
        fields.SelectMany(field => In(field.SelectionSet, context));

    private static IEnumerable<GraphQLField> In(GraphQLSelectionSet? set, IResolveFieldContext context) =>
        (set?.Selections ?? []).Where(node => IsIncluded((IHasDirectivesNode)node, context)).SelectMany(node => node switch
        {
            GraphQLField field => [field],
            GraphQLInlineFragment inline => In(inline.SelectionSet, context),
            _ => In(context.Document.Definitions.OfType<GraphQLFragmentDefinition>()
                .First(fragment => fragment.FragmentName.Name.Value == ((GraphQLFragmentSpread)node).FragmentName.Name.Value).SelectionSet, context),
        });

    private static bool IsIncluded(IHasDirectivesNode node, IResolveFieldContext context) => (node.Directives?.Items ?? []).All(directive =>
    {
        var holds = directive.Arguments?[0].Value switch
        {
            GraphQLBooleanValue truth => truth.BoolValue,
            GraphQLVariable variable => context.Variables.ValueFor(variable.Name.StringValue) is true,
            _ => false,
        };
        return directive.Name.StringValue == "skip" ? !holds : holds;
    });
}
