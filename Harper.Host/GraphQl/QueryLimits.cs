using GraphQL;
using GraphQLParser;
using GraphQLParser.AST;

namespace Harper.Host.GraphQl;

/// <summary>Refuses a query that is too large, or whose fields cannot be merged, before it is validated.</summary>
internal sealed class QueryLimits
{
    private const int MaxCharacters = 100_000, MaxFields = 1000, MaxDepth = 20;

    private readonly Dictionary<string, GraphQLFragmentDefinition> _fragments = [];
    private readonly HashSet<string> _open = [], _seen = [];
    private int _fields;

    /// <exception cref="ExecutionError">The query is beyond a limit.</exception>
    public static GraphQLDocument Parse(string query)
    {
        if (query.Length > MaxCharacters) throw new ExecutionError($"A query has at most {MaxCharacters} characters: send long values as variables");
        var (document, limits) = (Parser.Parse(query, new ParserOptions { Ignore = IgnoreOptions.Comments }), new QueryLimits());
        var fragments = document.Definitions.OfType<GraphQLFragmentDefinition>().ToList();
        foreach (var fragment in fragments) limits._fragments.TryAdd(fragment.FragmentName.Name.StringValue, fragment);
        foreach (var operation in document.Definitions.OfType<GraphQLOperationDefinition>()) limits.Count(operation.SelectionSet, 1, new());
        foreach (var fragment in fragments.Where(
            one => one.FragmentName.Name.StringValue is var name && (!limits._seen.Contains(name) || limits._fragments[name] != one)))
            limits.Count(fragment.SelectionSet, 1, new());
        return document;
    }

    /// <summary>A fragment counts wherever it is spread. One that spreads itself is left to the validation.</summary>
    private void Count(GraphQLSelectionSet? set, int depth, MergedField above)
    {
        if (set is not null && depth > MaxDepth) throw new ExecutionError($"A query has at most {MaxDepth} levels of fields");
        foreach (var selection in set?.Selections ?? [])
        {
            if (++_fields > MaxFields)
                throw new ExecutionError($"A query has at most {MaxFields} fields, with those of a fragment counted wherever it is used");
            if (selection is GraphQLField field) Count(field.SelectionSet, depth + 1, above.Add(field));
            else if (selection is GraphQLInlineFragment inline) Count(inline.SelectionSet, depth, above);
            else if (((GraphQLFragmentSpread)selection).FragmentName.Name.StringValue is var name
                && _fragments.TryGetValue(name, out var fragment) && _open.Add(name))
            {
                _seen.Add(name);
                Count(fragment.SelectionSet, depth, above);
                _open.Remove(name);
            }
        }
    }
}
