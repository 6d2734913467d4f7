using System.Numerics;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace Harper.Bench.Vectors;

/// <summary>Vectors of length 1 that vary along a few hidden directions and have some noise, as embeddings do. The same in every run.</summary>
internal sealed class VectorSet
{
    public const int Numbers = 384, Nearest = 10;

    private const int Targets = 100;
    private const float Noise = 0.5f;

    private readonly Random _chance = new(1);
    private readonly float[][] _directions;

    /// <param name="hidden">How many directions there are. The more, the harder the search.</param>
    public VectorSet(int count, int hidden)
    {
        _directions = [.. Enumerable.Range(0, hidden).Select(_ => Scattered(1))];
        Stored = [.. Enumerable.Range(0, count).Select(_ => Draw())];
        Sought = [.. Enumerable.Range(0, Targets).Select(_ => Draw())];
        Right = Array.ConvertAll(Sought, target => Enumerable.Range(0, count).OrderByDescending(key => Dot(Stored[key], target)).Take(Nearest).ToArray());
    }

    /// <summary>The key of a vector is its place here.</summary>
    public float[][] Stored { get; }

    public float[][] Sought { get; }

    private int[][] Right { get; }

    public static string Text(float[] vector) => JsonSerializer.Serialize(vector);

    /// <summary>The share of the truly nearest that a system finds, for each target by its place.</summary>
    public double RecallOf(Func<int, IEnumerable<int>> search) => Right.Select((right, place) => right.Intersect(search(place)).Count()).Average() / Nearest;

    private static Span<Vector<float>> Wide(float[] vector) => MemoryMarshal.Cast<float, Vector<float>>(vector.AsSpan());

    private static float Dot(float[] one, float[] other)
    {
        var sum = Vector<float>.Zero;
        Span<Vector<float>> left = Wide(one), right = Wide(other);
        for (var i = 0; i < left.Length; i++) sum += left[i] * right[i];
        return Vector.Sum(sum);
    }

    private float Normal() => MathF.Sqrt(-2 * MathF.Log(1 - _chance.NextSingle())) * MathF.Cos(MathF.Tau * _chance.NextSingle());

    /// <summary>Numbers that are spread evenly around 0, with this standard deviation.</summary>
    private float[] Scattered(float deviation)
    {
        var vector = new float[Numbers];
        for (var i = 0; i < vector.Length; i++) vector[i] = (_chance.NextSingle() - 0.5f) * MathF.Sqrt(12) * deviation;
        return vector;
    }

    private float[] Draw()
    {
        var vector = Scattered(Noise);
        var sum = Wide(vector);
        foreach (var direction in _directions)
        {
            var weight = Normal();
            var along = Wide(direction);
            for (var i = 0; i < sum.Length; i++) sum[i] += along[i] * weight;
        }
        var length = MathF.Sqrt(Dot(vector, vector));
        for (var i = 0; i < sum.Length; i++) sum[i] /= length;
        return vector;
    }
}
