using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Harper.Core.Sql.Cells;

/// <summary>Rows of one table that a <see cref="RowBlock"/> refers to by their numbers.</summary>
internal interface ILaneSource
{
    /// <summary>The slot of each column.</summary>
    int[] Slots { get; }

    Lane Read(int column, int[] rows, RowBlock block);
}

/// <summary>The second core has met work that only the thread of the statement may do.</summary>
internal sealed class BlockLeftException : Exception;

/// <summary>
/// About a thousand rows on their way through conditions and joins (ADR 23). A row is only its number in each of its tables. So an attribute is read when a
/// step asks for it, and only for the rows that have come so far.
/// </summary>
/// <param name="run">Null: another thread than that of the statement fills the block, and may use nothing of the run.</param>
internal sealed class RowBlock(int width, SqlRun? run)
{
    /// <summary>What a test of cells gives for one that only the general formula can judge.</summary>
    public const double Undecided = -1;

    private const int Padding = 8, UsualRows = 1024, WorkOfCell = 16;

    private readonly List<ILaneSource> _sources = [];
    private readonly List<int[]> _rows = [], _places = [];
    private readonly List<double[]> _numbers = [];
    private readonly Lane?[] _lanes = new Lane?[width];
    private int _usedNumbers, _usedPlaces;
    private long _bytes;
    private RowBlock? _joined;
    private Cell[]? _row;

    public int Count { get; private set; }

    /// <summary>It still has all the rows that it began with, and no other table.</summary>
    public bool IsWhole { get; private set; }

    public SqlRun? Run { get; set; } = run;

    /// <summary>A condition that the rows have yet to pass, one by one.</summary>
    public RowFormula? Untested { get; set; }

    /// <summary>Grows with the values that were read and computed, so that steps can compare their costs.</summary>
    public long Work { get; private set; }

    public long Bytes => _bytes + (_joined?.Bytes ?? 0);

    public Lane this[int slot] => _lanes[slot] ??= Read(slot);

    /// <summary>The number of each row in the table that the block began with. It counts as the reading of a column.</summary>
    public ReadOnlySpan<int> ScannedRows()
    {
        Work += Count;
        return _rows[0].AsSpan(0, Count);
    }

    /// <summary>For work that only the thread of the statement may do. On another thread it gives up the block.</summary>
    public SqlRun NeedRun() => Run ?? throw new BlockLeftException();

    /// <summary>Takes the first rows of a table.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public RowBlock Begin(ILaneSource source, int count)
    {
        Reset(count);
        var rows = Add(source);
        for (var row = 0; row < count; row += Vector128<int>.Count) Vector128.CreateSequence(row, 1).CopyTo(rows, row);
        IsWhole = true;
        return this;
    }

    /// <summary>A block with some of these rows, each beside a row of a further table. It is valid until the next call.</summary>
    public RowBlock Joined(ReadOnlySpan<int> own, ILaneSource source, ReadOnlySpan<int> partners)
    {
        var joined = _joined ??= new RowBlock(width, Run);
        joined.Run = Run;
        joined.Reset(own.Length);
        for (var table = 0; table < _sources.Count; table++) Pick(_rows[table], own, joined.Add(_sources[table]));
        partners[..own.Length].CopyTo(joined.Add(source));
        return joined;
    }

    /// <summary>Drops the rows for which a condition is not true.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Keep(NumberLane truths)
    {
        var (places, kept) = (NewPlaces(Count), 0);
        var values = MemoryMarshal.Cast<double, Vector128<double>>(truths.Values.AsSpan(0, Count + 1));
        for (var first = 0; first < Count; first += 64)
        {
            var (bits, rows) = (0UL, Math.Min(64, Count - first));
            var pairs = values.Slice(first / 2, (rows + 1) / 2);
            for (var pair = 0; pair < pairs.Length; pair++)
                bits |= (ulong)Vector128.Equals(pairs[pair], Vector128<double>.One).ExtractMostSignificantBits() << (2 * pair);
            for (bits &= ulong.MaxValue >> (64 - rows); bits != 0; bits &= bits - 1) places[kept++] = first + BitOperations.TrailingZeroCount(bits);
        }

        for (var table = 0; table < _sources.Count && kept < Count; table++) Pick(_rows[table], places.AsSpan(0, kept), _rows[table]);
        if (kept < Count) Forget(kept);
    }

    /// <summary>Drops the rows that do not pass <see cref="Untested"/>.</summary>
    public RowBlock Tested()
    {
        if (Untested is { } condition && Count > 0) Keep(Truths(ByRow(condition)));
        Untested = null;
        return this;
    }

    public Lane Of(RowFormula formula) => formula.Of(this) ?? ByRow(formula);

    public NumberLane Truths(Lane lane) => lane is NumberLane { Kind: CellKind.Truth } truths ? truths : Test(lane, row => NumberLane.Of(lane[row].Truth))!;

    /// <summary>Judges row after row, but each value only once if the lane has codes. Null: some row is <see cref="Undecided"/>.</summary>
    /// <param name="lane">All that the test depends on; null: it depends on several.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public NumberLane? Test(Lane? lane, Func<int, double> test)
    {
        var truths = NewLane(CellKind.Truth);
        var into = truths.Values.AsSpan(0, Count);
        if (lane?.Codes is null || lane.CodeCount > Count)
        {
            Work += WorkOfCell * Count;
            for (var row = 0; row < into.Length; row++)
                if ((into[row] = test(row)) == Undecided) return null;
            return truths;
        }

        var (codes, known) = (lane.Codes(), this.Filled(Undecided, CellKind.Truth).Values);
        for (var row = 0; row < into.Length; row++)
        {
            ref var truth = ref known[codes[row]];
            if (truth == Undecided && (truth = test(row)) == Undecided) return null;
            into[row] = truth;
        }

        return truths;
    }

    public void Load(int row, int[] slots, Cell[] into)
    {
        foreach (var slot in slots) into[slot] = this[slot][row];
    }

    public NumberLane NewLane(CellKind kind) => new(Room(_numbers, _usedNumbers++, Count), kind);

    /// <summary>Room for so many numbers of rows, which is valid as long as a lane.</summary>
    public int[] NewPlaces(int count) => Room(_places, _usedPlaces++, count);

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void Pick(int[] from, ReadOnlySpan<int> places, int[] into)
    {
        for (var at = 0; at < places.Length; at++) into[at] = from[places[at]];
    }

    private CellLane ByRow(RowFormula formula) => new(row =>
    {
        NeedRun().BeginRow();
        Load(row, formula.Slots, _row ??= new Cell[width]);
        return formula.Cells.Of(_row);
    });

    /// <summary>A slot that no table fills is null.</summary>
    private Lane Read(int slot)
    {
        for (var table = 0; table < _sources.Count; table++)
            if (Array.IndexOf(_sources[table].Slots, slot) is >= 0 and var column) return _sources[table].Read(column, _rows[table], this);
        return new CellLane(static _ => default);
    }

    private int[] Add(ILaneSource source)
    {
        _sources.Add(source);
        return Room(_rows, _sources.Count - 1, Count);
    }

    private void Reset(int count)
    {
        _sources.Clear();
        Untested = null;
        Forget(count);
    }

    private void Forget(int count)
    {
        (Count, IsWhole, _usedNumbers, _usedPlaces) = (count, false, 0, 0);
        Array.Clear(_lanes);
    }

    private T[] Room<T>(List<T[]> arrays, int place, int count)
    {
        Work += count;
        if (place == arrays.Count) arrays.Add([]);
        if (arrays[place].Length >= count + Padding) return arrays[place];
        var length = Padding + Math.Max(count, Math.Min(4 * count, UsualRows));
        _bytes += (length - arrays[place].Length) * Unsafe.SizeOf<T>();
        return arrays[place] = new T[length];
    }
}
