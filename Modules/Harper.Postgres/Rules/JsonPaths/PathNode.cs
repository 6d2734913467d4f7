using System.Text.Json;

namespace Harper.Core.Sql.Postgres;

/// <summary>A parsed SQL/JSON path.</summary>
internal sealed record SqlJsonPath(PathNode Root, bool IsLax);

/// <summary>An expression of an SQL/JSON path. It gives a sequence of items.</summary>
internal abstract record PathNode
{
    public sealed record Constant(JsonElement Value) : PathNode;

    /// <param name="Symbol"><c>$</c>, <c>@</c> or <c>last</c>.</param>
    public sealed record Context(string Symbol) : PathNode;

    public sealed record Variable(string Name) : PathNode;

    /// <param name="Left">Null for a unary sign.</param>
    public sealed record Arithmetic(string Sign, PathNode? Left, PathNode Right) : PathNode;

    /// <summary>Is true, false or unknown.</summary>
    public sealed record Predicate(string Sign, PathNode Left, PathNode? Right = null, PgRegex? Pattern = null) : PathNode;

    /// <summary>Applies to each item of its source.</summary>
    public abstract record Accessor(PathNode Source) : PathNode;

    /// <param name="Name">Null for all members.</param>
    public sealed record Member(PathNode Source, string? Name) : Accessor(Source);

    /// <param name="Ranges">Null for all elements.</param>
    public sealed record Elements(PathNode Source, List<(PathNode From, PathNode? To)>? Ranges) : Accessor(Source);

    /// <summary>The levels of <c>.**</c>, where <see cref="int.MaxValue"/> stands for <c>last</c>.</summary>
    public sealed record Descendants(PathNode Source, int From, int To) : Accessor(Source);

    public sealed record Filter(PathNode Source, Predicate Condition) : Accessor(Source);

    public sealed record Method(PathNode Source, string Name) : Accessor(Source);
}
