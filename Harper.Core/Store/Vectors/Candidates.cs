using System.Buffers;
using System.Runtime.Intrinsics;
using Harper.Core.Keys;

namespace Harper.Core.Vectors;

/// <summary>
/// Gives the keys of sketches in the order of how far away their vectors are at least. The bits of all are compared at the start, and the bytes of one only
/// when its bits say that it may be next.
/// </summary>
internal sealed class Candidates : IDisposable
{
    /// <summary>Up to so many vectors the bits are not asked, and no near record is ever missed.</summary>
    public const int ExactUpTo = 4096;

    private const int Lanes = SketchBlock.Lanes;

    private readonly Sketches _sketches;
    private readonly SketchedTarget _target;

    /// <summary>Each group of slots under the least of its bounds.</summary>
    private readonly PriorityQueue<int, float> _groups;

    /// <summary>The slots whose bytes were compared.</summary>
    private readonly PriorityQueue<int, float> _slots = new();

    private float[] _bounds;

    public Candidates(Sketches sketches, SketchedTarget target, bool isExact)
    {
        (_sketches, _target) = (sketches, target);
        var groups = new (int First, float Least)[isExact || sketches.Count - sketches.Stale <= ExactUpTo ? 0 : (sketches.Count + Lanes - 1) / Lanes];
        _bounds = ArrayPool<float>.Shared.Rent(groups.Length * Lanes);
        for (var group = 0; group < groups.Length; group++)
        {
            var first = group * Lanes;
            var bounds = _bounds.AsSpan(first, Lanes);
            target.ByBits(sketches.Blocks[first / SketchBlock.Slots], first % SketchBlock.Slots, bounds);
            if (sketches.Count - first < Lanes) bounds[(sketches.Count - first)..].Fill(float.PositiveInfinity);
            groups[group] = (first, Least(bounds));
        }
        _groups = new PriorityQueue<int, float>(groups);
        if (groups.Length == 0) _slots.EnqueueRange(Enumerable.Range(0, sketches.Count).Select(slot => (slot, ByCodes(slot))));
    }

    /// <summary>The next key whose vector may be as near as this; null: there is none.</summary>
    public RecordKey? TakeWithin(double distance)
    {
        while (true)
        {
            var next = _slots.TryPeek(out _, out var bound) ? bound : float.PositiveInfinity;
            if (_groups.TryPeek(out var first, out var least) && least < next && least <= distance) Refine(first, least);
            else if (_slots.Count == 0 || next > distance) return null;
            else
            {
                var (block, slot) = Math.DivRem(_slots.Dequeue(), SketchBlock.Slots);
                return new RecordKey(_sketches.Blocks[block].Keys[slot]);
            }
        }
    }

    public void Dispose()
    {
        ArrayPool<float>.Shared.Return(_bounds);
        _bounds = [];
    }

    private static float Least(ReadOnlySpan<float> bounds)
    {
        var least = Vector128.Create(bounds);
        for (var at = 4; at < Lanes; at += 4) least = Vector128.MinNative(least, Vector128.Create(bounds[at..]));
        return float.MinNative(float.MinNative(least[0], least[1]), float.MinNative(least[2], least[3]));
    }

    private void Refine(int first, float least)
    {
        var bounds = _bounds.AsSpan(first, Lanes);
        var lane = 0;
        while (bounds[lane] != least) lane++;
        bounds[lane] = float.PositiveInfinity;
        _slots.Enqueue(first + lane, ByCodes(first + lane));
        _groups.DequeueEnqueue(first, Least(bounds));
    }

    private float ByCodes(int slot) => _target.ByCodes(_sketches.Blocks[slot / SketchBlock.Slots], slot % SketchBlock.Slots);
}
