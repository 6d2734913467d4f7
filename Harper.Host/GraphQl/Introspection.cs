using GraphQL.Resolvers;
using GraphQL.Types;

namespace Harper.Host.GraphQl;

/// <summary>Adds the parts of introspection that GraphQL.NET lacks. A tool that asks for one of them would get no schema at all.</summary>
internal static class Introspection
{
    /// <param name="schema">It is initialized, since only then it has its own types of introspection.</param>
    public static void Complete(ISchema schema)
    {
        var (text, truth) = (schema.AllTypes["String"]!, schema.AllTypes["Boolean"]!);
        var (type, directive) = (Find("__Type"), Find("__Directive"));

        // No scalar has a specification of its own, and no directive or argument of one is deprecated.
        Add(type, "specifiedByURL", text, null);
        Add(directive, "isDeprecated", new NonNullGraphType(truth), false);
        Add(directive, "deprecationReason", text, null);
        foreach (var list in (FieldType[])[directive.GetField("args")!, Find("__Schema").GetField("directives")!])
            list.Arguments = new QueryArguments(new QueryArgument(truth) { Name = "includeDeprecated", DefaultValue = false });

        IComplexGraphType Find(string name) => (IComplexGraphType)schema.AllTypes[name]!;
    }

    private static void Add(IComplexGraphType owner, string name, IGraphType type, object? value) =>
        owner.AddField(new FieldType { Name = name, ResolvedType = type, Resolver = new FuncFieldResolver<object?>(_ => value) });
}
