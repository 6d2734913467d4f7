using System.Runtime.CompilerServices;
using Harper.Core.Reading;
using Harper.Core.Routing;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Running;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Sharing;

/// <summary>
/// The blocks of one page on a holder, with only the rows that this node answers for and that pass the statement's conditions. It throws the
/// <see cref="HolderHost.Refusal"/> at a row that it cannot vouch for, or whose long text only the asker can read.
/// </summary>
/// <param name="cursor">Has the columns of <see cref="Attributes"/>.</param>
/// <param name="self">The index of this node in the layout.</param>
internal sealed class ShareBlocks(ShareQuestion question, IBlockCursor cursor, Layout layout, int self, SqlRun run) : ILaneSource
{
    /// <summary>A page ends after so many kept blocks, so that no question holds a thread for long. One from the store counts for more.</summary>
    private const int MostBlocks = 256, StoredBlock = 16;

    private const double Doubtful = -1;

    private readonly int _fields = question.Statement.Fields.Length;
    private readonly bool[] _isAsked = [.. Enumerable.Range(0, layout.Nodes.Length).Select(question.Among.Contains)];
    private ScannedLanes? _lanes;
    private int _blocks;

    /// <summary>What <see cref="Judge"/> says of each list of the current block's holders.</summary>
    private double[] _verdicts = [];

    /// <summary>Those of the statement, and then <see cref="KeySlot"/> and <see cref="RowSlot"/>.</summary>
    public int[] Slots { get; } = SlotsOf(question.Statement);

    /// <summary>Has the bytes of a row's key as if they were a text.</summary>
    public int KeySlot => Slots[^2];

    /// <summary>Has the number of a row in <see cref="Current"/>.</summary>
    public int RowSlot => Slots[^1];

    public ColumnBlock Current { get; private set; } = new(0, [], 0);

    public StoredColumn Keys => (StoredColumn)Current.Columns[_fields];

    public HoldersColumn Holders => (HoldersColumn)Current.Columns[_fields + 1];

    /// <summary>The reader sets it to get no further block.</summary>
    public bool IsFull { get; set; }

    /// <inheritdoc cref="SharePage.Horizon"/>
    public byte[]? Horizon => cursor.Place is not { } place || (question.To is { } to && place.AsSpan().SequenceCompareTo(to) >= 0) ? null
        : place.AsSpan().SequenceCompareTo(question.From) < 0 ? question.From : place;

    public static string[] Attributes(StatementPart part, Layout layout) =>
        [.. part.Fields.Select(field => field.Name), ColumnScan.Keys, HoldersColumn.NameOf(layout)];

    public BlockFlow Flow()
    {
        var flow = new BlockFlow(Next, RowSlot + 1, run) { ReadsStore = () => true };
        var condition = question.Statement.Filter is { } filter ? RowFormula.Of(filter, new Formulas(run)) : null;
        flow.Add(Vouched);
        flow.Add(new BlockFilter(condition, question.Sieves.Select(sieve => new KeySieve(new Field(0, 0, sieve.Slot, "", null), sieve.Keys)), Own).Of);
        return flow;
    }

    public Lane Read(int column, int[] rows, RowBlock block)
    {
        if (column < _fields) return _lanes!.Read(column, rows, block);
        var keys = Keys;
        if (column == _fields) return new CellLane(row => Cell.OfText(keys.Values, keys.StartOf(rows[row]) + 2, keys.KeyOf(rows[row]).Length));
        var numbers = block.NewLane(CellKind.Number);
        for (var row = 0; row < block.Count; row++) numbers.Values[row] = rows[row];
        return numbers;
    }

    private static int[] SlotsOf(StatementPart part)
    {
        var width = part.Fields.Select(field => field.Slot + 1).DefaultIfEmpty().Max();
        return [.. part.Fields.Select(field => field.Slot), width, width + 1];
    }

    private (ILaneSource, int)? Next()
    {
        var isLong = Threshold.RowsOfHolder.IsReached(_blocks, MostBlocks) || ((HolderHost)run.Host).Steps > HolderHost.MostSteps / 4;
        if (IsFull || (isLong && _blocks > 0) || cursor.Next() is not { } block) return null;
        (Current, _blocks) = (block, _blocks + (block.WasKept ? 1 : StoredBlock));
        _lanes = new ScannedLanes(block.Columns, Slots, static _ => throw HolderHost.Refusal());
        return (this, block.Rows);
    }

    /// <summary>
    /// Drops the rows that no condition may see: those that are not whole, and those beyond the keys of the question. Most blocks have neither, and there
    /// <see cref="Own"/> can wait for the tests that drop more.
    /// </summary>
    private IEnumerable<RowBlock?> Vouched(RowBlock block)
    {
        var (first, end) = (question.From is [] ? 0 : PlaceOf(question.From), question.To is { } to ? PlaceOf(to) : block.Count);
        _verdicts = Array.ConvertAll(Holders.Lists, Judge);
        if (end - first == block.Count && !_verdicts.AsSpan().Contains(Doubtful) && Array.TrueForAll(Holders.Lists, list => list.IsWhole)) return [block];
        var truths = Own(block);
        var values = truths.Values.AsSpan(0, block.Count);
        values[..first].Clear();
        values[end..].Clear();
        if (values.Contains(Doubtful)) throw HolderHost.Refusal();
        block.Keep(truths);
        return [block];
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private NumberLane Own(RowBlock block)
    {
        var (verdicts, places, truths) = (_verdicts, Holders.Places, block.NewLane(CellKind.Truth));
        var rows = block.ScannedRows();
        var values = truths.Values.AsSpan(0, rows.Length);
        for (var row = 0; row < rows.Length; row++) values[row] = verdicts[places[rows[row]]];
        return truths;
    }

    /// <summary>1: this node sends such rows. In a scattered table a row on a node that is no holder may be the only one of its record.</summary>
    private double Judge(RowHolders holders)
    {
        if (layout.IsScattered && (!holders.IsWhole || !holders.Nodes.Contains(self))) return Doubtful;
        var sender = holders.Nodes.Contains(question.Among[0]) ? question.Among[0] : holders.Nodes.FirstOrDefault(node => _isAsked[node], -1);
        return sender != self ? 0 : holders.IsWhole ? 1 : Doubtful;
    }

    /// <summary>The first row whose key is not less.</summary>
    private int PlaceOf(byte[] key)
    {
        var (low, high) = (0, Current.Rows);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = Keys.KeyOf(middle).SequenceCompareTo(key) < 0 ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
