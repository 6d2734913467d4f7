using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;
using Harper.Core.Values;

namespace Harper.Core.Sql.Sharing;

/// <summary>Answers a <see cref="ShareQuestion"/> on a holder, with the steps that a statement takes on a whole table.</summary>
internal sealed class ShareWalk
{
    /// <summary>The asker holds a page of each node, so the pages of many nodes are smaller.</summary>
    private const int BytesOfAll = 2 << 20, LeastBytes = 64 << 10, NumberBytes = 6;

    private readonly ShareQuestion _question;
    private readonly ShareBlocks _blocks;
    private readonly int[] _sent;
    private readonly Dictionary<NodeName, double> _latest = [];
    private readonly List<SharePiece> _pieces = [];
    private long _bytes;
    private int _rows;

    /// <summary>The horizon of a page that ends within a block.</summary>
    private byte[]? _cut;

    private ShareWalk(ShareQuestion question, ShareBlocks blocks) =>
        (_question, _blocks, _sent) = (question, blocks, Array.ConvertAll(question.Sent, slot => Array.IndexOf(blocks.Slots, slot)));

    /// <summary>Null: the asker must read the records, because it alone can judge some row, or knows the statement to blame for a formula that fails.</summary>
    /// <param name="open">Begins a scan of the table.</param>
    public static SharePage? Answer(ShareQuestion question, TableStore store, NodeName self, Func<Stretch, string[], IBlockCursor> open)
    {
        var (layout, run) = (store.Table.Routing!.Layout, HolderHost.RunOf(question.Statement));
        var range = new IndexRange(question.From, true, question.To is { } to ? to : (ReadOnlyMemory<byte>?)null, false);
        var (rows, attributes) = (Stretch.OfRows(store.Table.Id, range), ShareBlocks.Attributes(question.Statement, layout));
        using var cursor = SoughtBlocks.Open(store, question.Sought, rows, attributes) ?? open(rows, attributes);
        var blocks = new ShareBlocks(question, cursor, layout, layout.IndexOf(self), run);
        try
        {
            return question.IsTally ? ShareGroups.Of(question.Statement, blocks, run) : new ShareWalk(question, blocks).Rows(run);
        }
        catch (OperationError)
        {
            return null;
        }
    }

    private static bool HasBlob(ReadOnlySpan<byte> value) => value[0] is not (< Token.FirstInlineRecord or (>= Token.FixText and <= Token.True) or Token.Text8)
        && new ValueReader(value).Kind is ValueKind.Blob or ValueKind.Array or ValueKind.Record or ValueKind.Map && SqlCodec.HasBlob(SqlCodec.Decode(value));

    private SharePage Rows(SqlRun run)
    {
        var statement = _question.Statement;
        var best = statement.Order.Length > 0 || statement.IsOfPartitions ? new ShareBest(statement) : null;
        var values = RowFormula.Of(best is null ? [] : statement.Order.Select(term => term.Value).Concat(statement.Keys), new Formulas(run));
        foreach (var _ in _blocks.Flow().Into(values, Take))
        {
        }

        Stamp[] latest = [.. _latest.Select(each => new Stamp(each.Value, each.Key))];
        return new SharePage(best?.Pieces() ?? _pieces, _cut ?? _blocks.Horizon, latest) { IsOwn = true, Bytes = _bytes };

        void Take(RowBlock block, Lane[] lanes)
        {
            var piece = PieceOf(block, best is null ? _question.Limit - _rows : block.Count);
            if (best is null) _pieces.Add(piece);
            var bytes = Weigh(piece);
            (_rows, _bytes) = best is null ? (_rows + piece.Rows.Length, _bytes + bytes) : (0, best.Add(piece, lanes, bytes / piece.Rows.Length));
            _blocks.IsFull = _rows >= _question.Limit || _bytes >= Math.Max(LeastBytes, BytesOfAll / _question.Among.Length);
        }
    }

    private SharePiece PieceOf(RowBlock block, int most)
    {
        var (numbers, rows) = (((NumberLane)block[_blocks.RowSlot]).Values, new int[Math.Min(most, block.Count)]);
        for (var place = 0; place < rows.Length; place++) rows[place] = (int)numbers[place];
        if (rows.Length < block.Count) _cut = _blocks.Keys.KeyOf((int)numbers[rows.Length]).ToArray();
        foreach (var stamp in _blocks.Holders.Latest) _latest[stamp.Origin] = Math.Max(stamp.Version, _latest.GetValueOrDefault(stamp.Origin));
        return new SharePiece(Array.ConvertAll(_sent, column => _blocks.Current.Columns[column]), _blocks.Keys, rows);
    }

    /// <summary>About the bytes that the rows take on the wire. A row with a long text is refused.</summary>
    private long Weigh(SharePiece piece)
    {
        var bytes = (long)piece.Rows.Length * (_blocks.Keys.Values.Length / _blocks.Current.Rows);
        foreach (var column in piece.Columns)
        {
            if (column is not StoredColumn stored) bytes += NumberBytes * piece.Rows.Length;
            else
            {
                foreach (var row in piece.Rows)
                {
                    var value = stored[row].Span;
                    bytes += HasBlob(value) ? throw HolderHost.Refusal() : value.Length;
                }
            }
        }

        return bytes;
    }
}
