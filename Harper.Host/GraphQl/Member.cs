using GraphQL.Types;

namespace Harper.Host.GraphQl;

/// <summary>What a field or an argument of the schema stands for.</summary>
/// <param name="Attribute">The name of an attribute, or for a word of the language that word.</param>
internal sealed record Member(string Attribute, MemberKind Kind = MemberKind.Attribute)
{
    private const string Key = "member";

    public static Member Of(IProvideMetadata field) => field.GetMetadata<Member>(Key);

    public T Mark<T>(T field)
        where T : IProvideMetadata
    {
        field.Metadata[Key] = this;
        return field;
    }
}

/// <summary>The kinds of <see cref="Member"/>.</summary>
internal enum MemberKind
{
    Attribute,
    Relationship,

    /// <summary>An attribute with an index of vectors, whose distance is compared and sorted.</summary>
    Vector,

    /// <summary>A word such as <c>limit</c>, <c>or</c> or <c>gt</c>.</summary>
    Word,
}
