using System.Collections.Immutable;
using Harper.Core.Values;

namespace Harper.Core.Operations;

/// <summary>What the detail of a <see cref="Violation"/> says. The numbers travel between nodes.</summary>
internal enum ViolationKind : byte
{
    /// <summary>There is no detail to make.</summary>
    Other,

    /// <summary>The row has a null in a required column, or fails a check.</summary>
    Row,

    /// <summary>Another row has these values.</summary>
    Taken,

    /// <summary>Two stored rows have these values.</summary>
    Duplicated,

    /// <summary>No parent has these values.</summary>
    NoParent,

    /// <summary>Children still have these values.</summary>
    HasChildren,
}

/// <summary>The constraint of a table that a write has broken, in the parts that programs read.</summary>
internal sealed record Violation(string Database, string Table)
{
    public string? Column { get; init; }

    public string? Constraint { get; init; }

    /// <summary>A sentence with the values. It is left out where the caller may not read them.</summary>
    public string? Detail { get; init; }

    public ViolationKind Kind { get; init; }

    /// <summary>The encoded values that the row has in the constraint's columns.</summary>
    public ImmutableArray<byte[]> Values { get; init; } = [];

    /// <summary>Null: the whole row does not matter, or another node has judged it.</summary>
    public EncodedRecord? Row { get; init; }
}
