using System.Collections.Immutable;
using GraphQLParser.AST;
using Harper.Core.Schema;

namespace Harper.Host.Schema;

/// <summary>Reads the directives <c>@index(attributes: [...])</c> of a type and its FullText fields, and says which of them get no index.</summary>
internal static class GraphQlIndexes
{
    public static TableSpec AddTo(TableSpec spec, GraphQLObjectTypeDefinition type, List<string> problems)
    {
        // A field without an expression gets one later, from its application.
        var taken = 0;
        foreach (var derived in spec.Derived.Items)
            if (derived is { Indexed: true, Expression: not null } && IsPossible([derived.Name], taken)) taken++;
        List<ImmutableArray<string>> indexes = [];
        foreach (var directive in type.Directives?.Items.Where(directive => directive.Name.StringValue == "index") ?? [])
        {
            var list = directive.Arguments?.Items is [{ Name.StringValue: "attributes", Value: GraphQLListValue given }] ? given.Values : null;
            if (list is not { Count: > 1 } || !list.TrueForAll(name => name is GraphQLStringValue))
            {
                problems.Add($"type {type.Name.StringValue}: @index needs two or more fields, as in @index(attributes: [\"a\", \"b\"])");
                continue;
            }

            ImmutableArray<string> names = [.. list.Cast<GraphQLStringValue>().Select(name => name.Value.ToString())];
            if (IsPossible(names, taken + indexes.Count)) indexes.Add(names);
        }

        var fields = GraphQlFullText.Read(type, spec, problems);
        foreach (var field in fields.Skip(DeclaredIndex.MaxOfTable - taken - indexes.Count))
            problems.Add($"type {type.Name.StringValue}: field {field.Name} gets no index: a table has at most {DeclaredIndex.MaxOfTable} such indexes");
        return spec with { NestedTypes = FullTextFields.AddTo(IndexDeclarations.AddTo(spec.NestedTypes, indexes), fields) };

        bool IsPossible(ImmutableArray<string> names, int taken)
        {
            var problem = IndexDeclarations.Problem(names, name => spec.Attributes.Any(field => field.Name == name), spec.Derived)
                ?? (taken >= DeclaredIndex.MaxOfTable ? $"a table has at most {DeclaredIndex.MaxOfTable} such indexes" : null);
            var subject = names is [var only] ? $"field {only} gets" : $"{string.Join(", ", names)} get";
            if (problem is not null) problems.Add($"type {type.Name.StringValue}: {subject} no index: {problem}");
            return problem is null;
        }
    }
}
