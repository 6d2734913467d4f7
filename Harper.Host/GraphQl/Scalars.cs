using GraphQL.Types;

namespace Harper.Host.GraphQl;

/// <summary>The scalars of GraphQL itself, by the names under which each schema finds its own instances.</summary>
internal static class Scalars
{
    public static IGraphType Text => new GraphQLTypeReference("String");

    public static IGraphType Whole => new GraphQLTypeReference("Int");

    public static IGraphType Number => new GraphQLTypeReference("Float");

    public static IGraphType Truth => new GraphQLTypeReference("Boolean");
}
