using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Cells;

/// <summary>
/// The values that one side of a join has, as bits. Every value that equals one of them passes, and a few others do. Whole numbers that lie close together have
/// a bit each, and other values two bits by their hash. Once it is closed, any thread may test.
/// </summary>
/// <param name="mostBytes">With more values than fit into these it is given up.</param>
internal sealed class KeyFilter(long mostBytes)
{
    /// <summary>Up to so many values can be told one by one.</summary>
    public const int MostListed = 4096;

    private const int MostListedBytes = 512;

    private const byte OfList = 0, OfRange = 1, OfHashes = 2;

    private List<double> _numbers = [];
    private List<int> _hashes = [];
    private HashSet<Cell>? _listed = new(CellOrder.Equality);
    private ulong[] _bits = [];
    private long _listedBytes;
    private bool _isFull, _isDense, _staysHere;
    private double _least = double.MaxValue, _greatest = double.MinValue;

    /// <summary>About how many values differ. It is 0 only if there is none.</summary>
    public int Count { get; private set; }

    /// <summary>Null: not all values are numbers.</summary>
    public (double Least, double Greatest)? Range { get; private set; }

    public long Bytes => (8L * (_bits.Length + _numbers.Capacity)) + (4L * _hashes.Capacity) + (_listed is null ? 0 : _listedBytes);

    /// <summary>The closed filter for another node. Null: it has values whose hash only this process knows.</summary>
    public byte[]? Written => field ??= _staysHere ? null : Write();

    /// <summary>A filter that only tests.</summary>
    /// <exception cref="InvalidDataException">The bytes are no filter.</exception>
    public static KeyFilter Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        var (form, filter) = (from.Byte(), new KeyFilter(1 << 20));
        if (form == OfList)
        {
            for (var left = Math.Min(from.Count(), MostListed + 1); left > 0; left--) filter.Add(Cell.Of(from.Double()));
            return from.AtEnd ? filter.Close()! : throw Malformed();
        }

        (filter._isDense, filter._least) = (form == OfRange, from.Double());
        filter._bits = MemoryMarshal.Cast<byte, ulong>(from.Rest().Span).ToArray();
        return (form == OfRange ? filter._bits is [.., 0] : form == OfHashes && int.IsPow2(filter._bits.Length)) ? filter : throw Malformed();
    }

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
        _hashes.Add(HashOf(value));
        _staysHere |= value.Kind == CellKind.Boxed && value.Box() is var boxed && boxed is not string && !SqlOrder.IsNumber(boxed);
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
            else Set(WordOf(HashOf(number)), BitsOf(HashOf(number)));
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
        && (!_isDense ? HasHash(HashOf(value)) : value.IsNumeric ? BitOf(_bits, value.Number - _least) != 0 : value.Kind == CellKind.Boxed);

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
            for (var row = 0; row < values.Length; row++) into[row] = HasHash(HashOf(values[row])) ? truth : 0;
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

    /// <summary>The same on every node, but for lists and objects. Values that were chosen to share a hash only let more pass.</summary>
    private static int HashOf(in Cell value) => value.IsNumeric ? HashOf(value.Number) : value.IsText ? (int)StableHash.Of(value.Text) : value.Box() switch
    {
        string => HashOf(value.AsStored()),
        bool truth => truth ? 1 : 0,
        var other => SqlOrder.IsNumber(other) ? HashOf(SqlValue.Number(other)!.Value) : CellOrder.Hash(value),
    };

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int HashOf(double number) => (int)StableHash.Mix(BitConverter.DoubleToUInt64Bits(number + 0d));

    private static InvalidDataException Malformed() => new("The filter of keys is malformed.");

    /// <summary>A few numbers take less room than their bits.</summary>
    private byte[] Write()
    {
        var bytes = new ByteBuilder();
        if (Range is null || _numbers.Count == 0 || _numbers.ToHashSet() is not { Count: <= MostListed } numbers || numbers.Count >= _bits.Length)
            return bytes.Byte(_isDense ? OfRange : OfHashes).Double(_least).Bytes(MemoryMarshal.AsBytes(_bits.AsSpan())).Written.ToArray();
        bytes.Byte(OfList).Number(numbers.Count);
        foreach (var number in numbers) bytes.Double(number);
        return bytes.Written.ToArray();
    }

    private static ulong BitsOf(int hash) => (1UL << (hash >> 26)) | (1UL << (hash >> 20));

    private int WordOf(int hash) => hash & (_bits.Length - 1);

    private void Set(int word, ulong bits)
    {
        if ((~_bits[word] & bits) != 0) Count++;
        _bits[word] |= bits;
    }
}
