using Harper.Core.Keys;

namespace Harper.Core.Vectors;

/// <summary>A growing list of sketches. Its first vectors decide the space in which all are sketched. Only one thread at a time may add to it.</summary>
internal sealed class SketchList(VectorMeasure measure)
{
    private const int Sample = 256;

    private readonly List<(byte[] Key, double[] Vector)> _waiting = [];
    private SketchSpace? _space;
    private SketchBlock[] _blocks = [];
    private float[] _form = [];
    private int _count, _sampled, _misfits, _settledMisfits;

    public long Bytes { get; private set; }

    /// <summary>Whether so many vectors came after <see cref="Settle"/> that a new space would suit them much better.</summary>
    public bool IsOutgrown => (_sampled < Sample && _count > (2 * _sampled) + 8) || _misfits > (2 * _settledMisfits) + 8 + (_count / 8);

    /// <summary>A value that is no vector is passed over.</summary>
    public void Add(RecordKey key, ReadOnlySpan<byte> value)
    {
        if (VectorValue.Read(value) is not { } vector) return;
        if (_space is not null) Sketch(key.Span.ToArray(), vector);
        // The sample keeps no more of a long vector than shows that it cannot be sketched.
        else _waiting.Add((key.Span.ToArray(), vector.Length > SketchSpace.MaxNumbers ? vector[..(SketchSpace.MaxNumbers + 1)] : vector));
        if (_waiting.Count == Sample) Settle();
    }

    /// <summary>Says that the list has all present vectors.</summary>
    public void Settle()
    {
        if (_space is null)
        {
            _space = new SketchSpace(measure, _waiting.ConvertAll(one => one.Vector));
            (_form, _sampled) = (new float[_space.Width], _waiting.Count);
            foreach (var (key, vector) in _waiting) Sketch(key, vector);
            _waiting.Clear();
        }
        _settledMisfits = _misfits;
    }

    public Sketches With(IReadOnlyList<RecordKey> unsketched) => new(_space!, _blocks, _count, unsketched);

    private void Sketch(byte[] key, double[] vector)
    {
        var (block, slot) = Math.DivRem(_count, SketchBlock.Slots);
        if (slot == 0)
        {
            if (block == _blocks.Length) Array.Resize(ref _blocks, (2 * block) + 1);
            _blocks[block] = new SketchBlock(_space!.Width);
            Bytes += SketchBlock.Slots * SketchBlock.SlotBytes(_space.Width);
        }
        var share = _space!.Place(vector, isTarget: false, _form);
        _blocks[block].Write(slot, key, share, _form);
        (_count, _misfits, Bytes) = (_count + 1, _misfits + (share is null ? 1 : 0), Bytes + key.Length);
    }
}
