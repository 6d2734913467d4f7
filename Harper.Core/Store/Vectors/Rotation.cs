using System.Numerics;
using System.Runtime.InteropServices;

namespace Harper.Core.Vectors;

/// <summary>
/// Turns vectors of one width in a fixed way that looks like chance. Distances stay as they are, and the length of each vector is spread evenly over its
/// numbers, so that their signs say much about it.
/// </summary>
internal sealed class Rotation
{
    private const int Rounds = 4;

    private readonly int _run;
    private readonly float[] _signs;

    /// <param name="width">A multiple of 64.</param>
    public Rotation(int width)
    {
        _run = 1 << BitOperations.Log2((uint)width);
        _signs = new float[Rounds * _run];
        var state = 0x9E3779B97F4A7C15;
        for (var i = 0; i < _signs.Length; i++)
        {
            state = (state * 6364136223846793005) + 1442695040888963407;
            _signs[i] = (state >> 63 == 0 ? 1 : -1) / MathF.Sqrt(_run);
        }
    }

    /// <summary>A Hadamard transform takes a power of two, so the rounds take the two ends of the vector in turn.</summary>
    public void Apply(Span<float> vector)
    {
        for (var round = 0; round < Rounds; round++)
        {
            Transform(round % 2 == 0 ? vector[.._run] : vector[^_run..], _signs.AsSpan(round * _run, _run));
            // Ends that hardly overlap would otherwise keep their lengths to themselves.
            if (_run < vector.Length) Mix(vector[..(vector.Length / 2)], vector[(vector.Length / 2)..], MathF.Sqrt(0.5f));
        }
    }

    private static void Transform(Span<float> run, ReadOnlySpan<float> signs)
    {
        for (var at = 0; at < run.Length; at += 4)
        {
            var four = new Vector4(run[at..]) * new Vector4(signs[at..]);
            var (a, b, c, d) = (four.X + four.Y, four.X - four.Y, four.Z + four.W, four.Z - four.W);
            new Vector4(a + c, b + d, a - c, b - d).CopyTo(run[at..]);
        }
        for (var half = 4; half < run.Length; half *= 2)
            for (var at = 0; at < run.Length; at += 2 * half) Mix(run.Slice(at, half), run.Slice(at + half, half), 1);
    }

    private static void Mix(Span<float> one, Span<float> other, float factor)
    {
        var sums = MemoryMarshal.Cast<float, Vector4>(one);
        var differences = MemoryMarshal.Cast<float, Vector4>(other);
        for (var i = 0; i < sums.Length; i++) (sums[i], differences[i]) = ((sums[i] + differences[i]) * factor, (sums[i] - differences[i]) * factor);
    }
}
