using Harper.Core.Operations;

namespace Harper.Core.Vectors;

/// <summary>How the distance between two vectors is measured. The smaller it is, the nearer they are.</summary>
internal enum VectorMeasure : byte
{
    /// <summary>1 less the cosine of their angle: 0 to 2, and 1 if one has only zeros.</summary>
    Cosine,

    /// <summary>The square of the straight distance.</summary>
    Euclidean,

    /// <summary>The negative of their dot product.</summary>
    DotProduct,
}

/// <summary>The names of the measures in schemas and queries.</summary>
internal static class VectorMeasures
{
    public const string Known = "cosine, euclidean or dotProduct";

    private static readonly string[] Names = ["cosine", "euclidean", "dotProduct"];

    public static string Name(this VectorMeasure measure) => Names[(int)measure];

    public static VectorMeasure? Find(string? name) => Array.IndexOf(Names, name) is var at and >= 0 ? (VectorMeasure)at : null;

    /// <exception cref="OperationError">400: there is no such measure.</exception>
    public static VectorMeasure Parse(string name) =>
        Find(name) ?? throw OperationError.Bad($"'{name[..Math.Min(name.Length, 60)]}' is no measure of distance: use {Known}");
}
