using System.Runtime.CompilerServices;
using Harper.Core.Reading;
using Harper.Core.Sql.Cells;

namespace Harper.Core.Sql.Sharing;

/// <summary>Makes blocks in the order of the keys from the pieces of several holders. It copies no value, and each block is valid until the next.</summary>
/// <param name="slots">Those of <see cref="ShareQuestion.Sent"/>.</param>
internal sealed class MergedLanes(int holders, int[] slots) : ILaneSource
{
    private const int MostRows = 1024;

    private readonly Source[] _sources = [.. Enumerable.Range(0, holders).Select(_ => new Source())];

    /// <summary>For each row of the block its source, and its place in the piece of that.</summary>
    private readonly (Source Source, int Place)[] _rows = new (Source, int)[MostRows];
    private readonly double[] _numbers = new double[MostRows + holders];
    private Source[] _used = [];

    public int[] Slots => slots;

    /// <summary>The key of the last row that was merged; null: there was none.</summary>
    public byte[]? Last { get; private set; }

    public bool IsDry(int holder) => _sources[holder] is { Waiting.Count: 0, IsSpent: true };

    public void Add(int holder, List<SharePiece> pieces) => pieces.ForEach(_sources[holder].Waiting.Enqueue);

    /// <summary>Merges rows until the piece of some holder ends. Only holders that have no more rows may be dry.</summary>
    /// <returns>How many; 0: there are no more.</returns>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public int Next()
    {
        var (open, count) = (Array.FindAll(_sources, source => source.Begin()), 0);
        for (var goesOn = open.Length > 0; goesOn;)
        {
            var (least, hasTwin) = (open[0], false);
            for (var other = 1; other < open.Length; other++)
                if (open[other].Key.SequenceCompareTo(least.Key) is <= 0 and var order) (least, hasTwin) = order < 0 ? (open[other], false) : (least, true);
            if (hasTwin) PassTwins(open, least);
            _rows[count++] = (least, least.End++);
            goesOn = count < MostRows && !least.IsSpent && !hasTwin;
        }

        _used = Array.FindAll(open, source => source.End > source.Start);
        if (count > 0) Last = _rows[count - 1].Source.Piece.KeyAt(_rows[count - 1].Place).ToArray();
        return count;
    }

    public Lane Read(int column, int[] rows, RowBlock block)
    {
        var lane = (Lane?)NumbersOf(column, rows, block) ?? new CellLane(row => CellOf(column, rows[row]));
        if (Array.TrueForAll(_used, source => source.Piece.Columns[column].Codes is not null))
            (lane.Codes, lane.CodeCount) = (() => CodesOf(column, rows, block), _used.Sum(source => source.Piece.Columns[column].CodeCount));
        return lane;
    }

    /// <summary>The new holder of a record may send it while the old one has yet to hear that it has moved.</summary>
    private static void PassTwins(Source[] open, Source taken)
    {
        foreach (var source in open)
            if (source != taken && source.Key.SequenceEqual(taken.Key)) source.End++;
    }

    /// <summary>Null: the values are not all numbers or all dates.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private NumberLane? NumbersOf(int column, int[] rows, RowBlock block)
    {
        var (isDates, done) = (_used[0].Piece.Columns[column] is NumberColumn { IsDates: true }, 0);
        foreach (var source in _used)
        {
            if (source.Piece.Columns[column] is not NumberColumn numbers || numbers.IsDates != isDates) return null;
            numbers.Read(source.Piece.Rows.AsSpan(source.Start..source.End), _numbers.AsSpan(done));
            (source.Shift, done) = (done - source.Start, done + source.End - source.Start);
        }

        var lane = block.NewLane(isDates ? CellKind.Date : CellKind.Number);
        var values = lane.Values.AsSpan(0, block.Count);
        for (var row = 0; row < values.Length; row++) values[row] = _numbers[_rows[rows[row]].Source.Shift + _rows[rows[row]].Place];
        return lane;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private int[] CodesOf(int column, int[] rows, RowBlock block)
    {
        var (codes, done) = (block.NewPlaces(block.Count), 0);
        foreach (var source in _used) (source.Shift, done) = (done, done + source.Piece.Columns[column].CodeCount);
        for (var row = 0; row < block.Count; row++)
        {
            var (source, place) = _rows[rows[row]];
            codes[row] = source.Shift + source.Piece.Columns[column].Codes![source.Piece.Rows[place]];
        }

        return codes;
    }

    private Cell CellOf(int column, int merged)
    {
        var (source, place) = _rows[merged];
        var (row, number) = (source.Piece.Rows[place], 0d);
        if (source.Piece.Columns[column] is StoredColumn stored && stored.StartOf(row) is var at) return CellCodec.Read(stored.Values, ref at);
        var numbers = (NumberColumn)source.Piece.Columns[column];
        numbers.Read([row], new Span<double>(ref number));
        return double.IsNaN(number) ? default : numbers.IsDates ? Cell.OfDate(number) : Cell.Of(number);
    }

    private sealed class Source
    {
        public Queue<SharePiece> Waiting { get; } = new();

        public SharePiece Piece { get; private set; } = new([], StoredColumn.OfKeys([], 0), []);

        /// <summary>With <see cref="End"/>: the places of the piece that the block has.</summary>
        public int Start { get; private set; }

        public int End { get; set; }

        /// <summary>What the lane that is being read adds to the places or codes of this source.</summary>
        public int Shift { get; set; }

        public bool IsSpent => End == Piece.Rows.Length;

        public ReadOnlySpan<byte> Key => Piece.KeyAt(End);

        /// <returns>Whether it has a row.</returns>
        public bool Begin()
        {
            if (IsSpent && Waiting.TryDequeue(out var next)) (Piece, End) = (next, 0);
            Start = End;
            return !IsSpent;
        }
    }
}
