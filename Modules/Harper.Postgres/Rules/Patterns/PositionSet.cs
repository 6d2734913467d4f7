using System.Numerics;

namespace Harper.Core.Sql.Postgres;

/// <summary>Positions in a text, as one bit each for their distance from the start of a scan.</summary>
internal struct PositionSet(int origin)
{
    private ulong _near;
    private ulong[]? _far;

    public readonly int Bytes => (_far?.Length ?? 0) * sizeof(ulong);

    public void Add(int position)
    {
        var (word, bit) = Math.DivRem(Math.Abs(position - origin), 64);
        if (word == 0)
        {
            _near |= 1UL << bit;
            return;
        }

        if (_far is null || word >= _far.Length) Array.Resize(ref _far, (int)BitOperations.RoundUpToPowerOf2((uint)word + 1));
        _far[word] |= 1UL << bit;
    }

    /// <param name="position">Must be on the same side of the origin as the members.</param>
    public readonly bool Contains(int position)
    {
        var (word, bit) = Math.DivRem(Math.Abs(position - origin), 64);
        var bits = word == 0 ? _near : word < _far?.Length ? _far[word] : 0;
        return ((bits >> bit) & 1) != 0;
    }
}
