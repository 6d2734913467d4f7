using GraphQL;
using GraphQL.Types;
using GraphQLParser.AST;

namespace Harper.Host.GraphQl;

/// <summary>Queries for the original say <c>Any</c> for the types of fragments and variables. Each gets the type of its place before the validation.</summary>
internal sealed class UntypedQuery(GraphQLDocument document)
{
    private const string Any = "Any";

    private readonly List<GraphQLFragmentDefinition> _fragments = [.. document.Definitions.OfType<GraphQLFragmentDefinition>()];
    private readonly HashSet<GraphQLFragmentDefinition> _open = [], _spread = [], _circular = [];

    /// <summary>Changes the document, which has passed <see cref="QueryLimits"/>.</summary>
    public void GiveTypes(ISchema schema)
    {
        foreach (var operation in document.Definitions.OfType<GraphQLOperationDefinition>())
        {
            Spread(operation.SelectionSet, field =>
            {
                var known = schema.Query.GetField(field.Name.Value)?.Arguments;
                foreach (var argument in field.Arguments?.Items ?? [])
                    GiveType(argument.Value, known?.FirstOrDefault(one => one.Name == argument.Name.StringValue)?.ResolvedType, operation);
            });
        }
        document.Definitions.RemoveAll(definition => definition is GraphQLFragmentDefinition one && _spread.Contains(one) && !_circular.Contains(one));
    }

    private static void GiveType(GraphQLValue value, IGraphType? wanted, GraphQLOperationDefinition operation)
    {
        if (wanted is not IInputObjectGraphType input) return;
        foreach (var part in (value as GraphQLObjectValue)?.Fields ?? []) GiveType(part.Value, input.GetField(part.Name.Value)?.ResolvedType, operation);
        var declared = operation.Variables?.Items.Find(one => one.Variable.Name.StringValue == (value as GraphQLVariable)?.Name.StringValue)?.Type;
        if (((declared as GraphQLNonNullType)?.Type ?? declared) is GraphQLNamedType { Name.StringValue: Any } named) named.Name = new GraphQLName(input.Name);
    }

    /// <param name="atTop">Is shown the top fields; null below them.</param>
    private void Spread(GraphQLSelectionSet? set, Action<GraphQLField>? atTop)
    {
        for (var at = 0; at < set?.Selections.Count; at++)
        {
            switch (set.Selections[at])
            {
                case GraphQLField field:
                    atTop?.Invoke(field);
                    Spread(field.SelectionSet, null);
                    break;
                case GraphQLInlineFragment inline:
                    if (inline.TypeCondition?.Type.Name.StringValue == Any) inline.TypeCondition = null;
                    Spread(inline.SelectionSet, atTop);
                    break;
                case GraphQLFragmentSpread use when _fragments.Find(one => one.FragmentName.Name.Value == use.FragmentName.Name.Value) is { } fragment:
                    // A circle stays as it is written, for the validation to name.
                    if (!_open.Add(fragment)) _circular.UnionWith(_open);
                    else
                    {
                        Spread(fragment.SelectionSet, atTop);
                        _open.Remove(fragment);
                    }
                    if (_circular.Count > 0 || fragment.TypeCondition.Type.Name.StringValue != Any) break;
                    set.Selections[at] = new GraphQLInlineFragment(fragment.SelectionSet) { Directives = use.Directives };
                    _spread.Add(fragment);
                    break;
            }
        }
    }
}
