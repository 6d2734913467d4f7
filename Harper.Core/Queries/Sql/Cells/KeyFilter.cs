using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Harper.Core.Sql.Cells;

/// <summary>
/// The values that one side of a join has, as bits. Every value that equals one of them passes, and a few others do. Whole numbers that lie close together have
/// a bit each, and other values two bits by their hash. Once it is closed, any thread may test.
/// </summary>
/// <param name="mostBytes">With more values than fit into these it is given up.</param>
internal sealed class KeyFilter(long mostBytes)
{
    private const int MostListed = 4096, MostListedBytes = 512;

    private List<double> _numbers = [];
    private List<int> _hashes = [];
    private HashSet<Cell>? _listed = new(CellOrder.Equality);
    private ulong[] _bits = [];
    private long _listedBytes;
    private bool _isFull, _isDense;
    private double _least = double.MaxValue, _greatest = double.MinValue;

    /// <summary>About how many values differ. It is 0 only if there is none.</summary>
    public int Count { get; private set; }

    /// <summary>Null: not all values are numbers.</summary>
    public (double Least, double Greatest)? Range { get; private set; }

    public long Bytes => (8L * (_bits.Length + _numbers.Capacity)) + (4L * _hashes.Capacity) + (_listed is null ? 0 : _listedBytes);

    public void Add(in Cell value)
    {
        if (value.IsNull || _isFull) return;
        if (16L * (_numbers.Count + _hashes.Count) >= mostBytes)
        {
            (_isFull, _numbers, _hashes, _listed) = (true, [], [], null);
            return;
        }

        if (value.IsNumber)
        {
            if (_numbers.Count == 0 || _numbers[^1] != value.Number) _numbers.Add(value.Number);
            return;
        }

        if (_listed?.Contains(value) == true) return;
        _hashes.Add(CellOrder.Hash(value));
        _listedBytes += 64 + value.Size();
        if (_listed is { Count: < MostListed } && value.Size() <= MostListedBytes && _listedBytes <= mostBytes / 2) _listed.Add(value.Copy());
        else _listed = null;
    }

    /// <summary>Null: the values were too many.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public KeyFilter? Close()
    {
        if (_isFull) return null;
        var (count, areWhole) = (_numbers.Count + _hashes.Count, true);
        foreach (var number in _numbers)
            (_least, _greatest, areWhole) = (Math.Min(_least, number), Math.Max(_greatest, number), areWhole && double.IsInteger(number));
        if (count > 0 && _hashes.Count == 0) Range = (_least, _greatest);
        _isDense = Range is not null && areWhole && _greatest - _least < Math.Min(4d * mostBytes, (1024d * count) + (1 << 18));
        _bits = new ulong[_isDense ? ((long)(_greatest - _least) >> 6) + 2 : BitOperations.RoundUpToPowerOf2((uint)(count / 3) + 64)];
        foreach (var hash in _hashes) Set(WordOf(hash), BitsOf(hash));
        foreach (var number in _numbers)
        {
            if (_isDense) Set((int)((long)(number - _least) >> 6), 1UL << (int)((long)(number - _least) & 63));
            else Set(WordOf(CellOrder.Hash(number)), BitsOf(CellOrder.Hash(number)));
        }

        _hashes = [];
        if (Count > MostListed) (_numbers, _listed) = ([], null);
        return this;
    }

    /// <summary>Each value once, in their order; null: they are too many or too long.</summary>
    public List<object?>? Values() => _listed?.Select(value => value.Box()).Concat(_numbers.Distinct().Cast<object?>()).Distinct(SqlOrder.Equality)
        .Order(Comparer<object?>.Create(SqlOrder.Compare)).ToList();

    /// <summary>A boxed value may be a big integer that equals a number.</summary>
    public bool Passes(in Cell value) => !value.IsNull
        && (!_isDense ? HasHash(CellOrder.Hash(value)) : value.IsNumeric ? BitOf(_bits, value.Number - _least) != 0 : value.Kind == CellKind.Boxed);

    public NumberLane Test(Lane lane, RowBlock block) =>
        lane is NumberLane { IsNumeric: true } numbers ? Test(numbers, block) : block.Test(lane, row => Passes(lane[row]) ? 1 : 0)!;

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private NumberLane Test(NumberLane lane, RowBlock block)
    {
        var truths = block.NewLane(CellKind.Truth);
        var (bits, least, truth) = (_bits, _least, BitConverter.DoubleToInt64Bits(1));
        var values = lane.Values.AsSpan(0, block.Count);
        var into = MemoryMarshal.Cast<double, long>(truths.Values.AsSpan());
        if (_isDense)
            for (var row = 0; row < values.Length; row++) into[row] = -BitOf(bits, values[row] - least) & truth;
        else
            for (var row = 0; row < values.Length; row++) into[row] = HasHash(CellOrder.Hash(values[row])) ? truth : 0;
        return truths;
    }

    /// <summary>Numbers out of the range are led to the last word, which is empty. A branch would often be mispredicted.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static long BitOf(ulong[] bits, double distance)
    {
        var place = double.ConvertToIntegerNative<long>(distance);
        var beyond = (place >>> 6) - (bits.Length - 1);
        return (long)(bits[(int)(bits.Length - 1 + (beyond & (beyond >> 63)))] >> (int)place) & 1;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool HasHash(int hash) => (~_bits[WordOf(hash)] & BitsOf(hash)) == 0;

    private static ulong BitsOf(int hash) => (1UL << (hash >> 26)) | (1UL << (hash >> 20));

    private int WordOf(int hash) => hash & (_bits.Length - 1);

    private void Set(int word, ulong bits)
    {
        if ((~_bits[word] & bits) != 0) Count++;
        _bits[word] |= bits;
    }
}
