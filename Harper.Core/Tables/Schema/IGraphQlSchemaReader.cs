using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Schema;

/// <summary>The port to a parser of GraphQL schema files. It never throws because of a file's content, but returns problems with place and reason.</summary>
public interface IGraphQlSchemaReader
{
    DeclaredSchema Read(string text);
}

/// <summary>The tables that a schema file declares, and the parts of it that are wrong or not supported. A type that cannot be a table is left out.</summary>
public sealed record DeclaredSchema(ImmutableArray<DeclaredTable> Tables, ImmutableArray<string> Problems)
{
    /// <summary>The same problems, each with its place.</summary>
    public ImmutableArray<SchemaProblem> Places { get; init; } = [];

    /// <summary>The file as a whole could not be read, so nothing is known of its tables.</summary>
    public bool IsUnreadable { get; init; }
}

/// <summary>A part of a schema file that has no effect, or not the intended one.</summary>
/// <param name="Line">Counted from 1.</param>
public readonly record struct SchemaProblem(int Line, string Text)
{
    public override string ToString() => Text.StartsWith("line ", StringComparison.Ordinal) ? Text : $"line {Line}: {Text}";
}

public sealed record DeclaredTable(DatabaseName Database, TableSpec Spec)
{
    /// <summary>The type names no key, so <c>id</c> was added.</summary>
    internal bool HasAddedKey { get; init; }
}
