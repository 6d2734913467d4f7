using System.Collections.Immutable;

namespace Harper.Core.Operations.Manual;

/// <summary>What a user needs to know to call one operation.</summary>
/// <param name="Example">The fields of a call as a JSON object, without <c>operation</c>.</param>
internal sealed record OperationPage(
    string Subject, string Name, ImmutableArray<string> Aliases, string Summary, ImmutableArray<OperationField> Fields, string Example)
{
    public OperationField? Find(string field) => Fields.FirstOrDefault(known => known.Name == field);
}

/// <param name="Kind">One of <see cref="Kinds"/>.</param>
internal sealed record OperationField(string Name, string Kind, bool IsRequired, string Meaning)
{
    /// <summary>A <c>document</c> is a long text, and <c>bytes</c> travel as base64.</summary>
    public static readonly ImmutableArray<string> Kinds = ["text", "document", "bytes", "number", "boolean", "list", "object", "any"];
}
