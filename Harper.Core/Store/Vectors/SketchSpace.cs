namespace Harper.Core.Vectors;

/// <summary>
/// Brings vectors into the form in which they are sketched: less their common centre, and rotated. In that form every measure is the sum of a share of each
/// vector, less <see cref="Weight"/> times their dot product.
/// </summary>
internal sealed class SketchSpace
{
    /// <summary>Longer vectors get no sketch, because the sums of <see cref="SketchedTarget"/> have 16 bits.</summary>
    public const int MaxNumbers = 8192;

    /// <summary>Every bound is lowered by this part of its terms, which is far more than single precision loses.</summary>
    public const float Slack = 1e-4f;

    private const double MaxShare = 1e30;

    private readonly VectorMeasure _measure;
    private readonly double[] _centre;
    private readonly Rotation _rotation;

    /// <param name="sample">Its most common length and its mean are taken for those of all vectors.</param>
    public SketchSpace(VectorMeasure measure, IReadOnlyList<double[]> sample)
    {
        _measure = measure;
        var usual = sample.Where(one => one.Length is > 0 and <= MaxNumbers && VectorValue.Square(one) < MaxShare)
            .GroupBy(one => one.Length).MaxBy(same => same.Count())?.ToList() ?? [];
        Width = usual.Count == 0 ? 64 : (usual[0].Length + 63) / 64 * 64;
        (_centre, _rotation) = (new double[Width], new Rotation(Width));
        foreach (var vector in usual)
        {
            var factor = Factor(vector) / usual.Count;
            for (var i = 0; i < vector.Length; i++) _centre[i] += vector[i] * factor;
        }
    }

    public int Width { get; }

    public float Weight => _measure == VectorMeasure.Euclidean ? 2 : 1;

    /// <summary>Writes the form of a vector, and returns its share of each distance, or a little less.</summary>
    /// <returns>Null: the vector does not fit, and nothing is known of its distances.</returns>
    public float? Place(ReadOnlySpan<double> vector, bool isTarget, Span<float> form)
    {
        if (vector.Length > Width) return null;
        var factor = Factor(vector);
        double square = 0, along = 0;
        for (var i = 0; i < Width; i++)
        {
            var number = i < vector.Length ? vector[i] * factor : 0;
            var apart = number - _centre[i];
            form[i] = (float)apart;
            square += apart * apart;
            along += _centre[i] * (isTarget ? number : apart);
        }
        var share = _measure == VectorMeasure.DotProduct ? -along : square * Weight / 2;
        if (!(square + Math.Abs(share) < MaxShare)) return null;
        _rotation.Apply(form);
        return (float)(share - (Slack * Math.Abs(share)) - 1e-9);
    }

    private double Factor(ReadOnlySpan<double> vector) =>
        _measure == VectorMeasure.Cosine && VectorValue.Square(vector) is var square and > 0 ? 1 / Math.Sqrt(square) : 1;
}
