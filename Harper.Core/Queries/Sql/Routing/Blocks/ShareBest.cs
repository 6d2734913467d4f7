using Harper.Core.Sql.Cells;

namespace Harper.Core.Sql.Sharing;

/// <summary>Keeps the first rows of a statement's order on a holder, for each of its partitions. Equal rows come by their keys.</summary>
internal sealed class ShareBest
{
    private const int RowBytes = 64;

    private readonly StatementPart _part;
    private readonly Comparer<Ranked> _lastFirst;
    private readonly Dictionary<Cell[], PriorityQueue<Ranked, Ranked>> _partitions = new(new PartialGroups.KeyEquality());
    private readonly Cell[] _terms, _partition;
    private long _bytes, _turn;

    public ShareBest(StatementPart part)
    {
        (_part, _terms, _partition) = (part, new Cell[part.Order.Length], new Cell[part.Keys.Length]);
        _lastFirst = Comparer<Ranked>.Create((left, right) =>
            Compare(right.Terms, left.Terms) is var order and not 0 ? order : right.Turn.CompareTo(left.Turn));
    }

    /// <summary>Rows come in the order of their keys.</summary>
    /// <param name="lanes">Those of the order, and then those of the partition.</param>
    /// <returns>About the bytes of all rows that are kept.</returns>
    public long Add(SharePiece piece, Lane[] lanes, long bytesOfRow)
    {
        PriorityQueue<Ranked, Ranked>? kept = null;
        for (var place = 0; place < piece.Rows.Length; place++)
        {
            for (var term = 0; term < _terms.Length; term++) _terms[term] = lanes[term][place].AsStored();
            for (var part = 0; part < _partition.Length; part++) _partition[part] = lanes[_terms.Length + part][place].AsStored();
            if ((kept is null || _partition.Length > 0) && !_partitions.TryGetValue(_partition, out kept))
                _partitions[Array.ConvertAll(_partition, cell => cell.Copy())] = kept = new(_lastFirst);
            if (kept.Count >= _part.Keep)
            {
                if (kept.Count == 0 || Compare(_terms, kept.Peek().Terms) >= 0) continue;
                _bytes -= kept.Dequeue().Bytes;
            }

            var bytes = RowBytes + bytesOfRow + _terms.Concat(_partition).Sum(cell => cell.Size());
            var ranked = new Ranked([.. _terms], _turn++, piece, piece.Rows[place], bytes);
            kept.Enqueue(ranked, ranked);
            _bytes += bytes;
        }

        return _bytes;
    }

    public List<SharePiece> Pieces() =>
    [
        .. _partitions.Values.SelectMany(kept => kept.UnorderedItems).Select(item => item.Element).OrderBy(ranked => ranked.Turn)
            .GroupBy(ranked => ranked.Piece).Select(rows => rows.Key with { Rows = [.. rows.Select(ranked => ranked.Row)] }),
    ];

    private int Compare(Cell[] left, Cell[] right)
    {
        for (var term = 0; term < left.Length; term++)
            if (CellOrder.Compare(left[term], right[term], _part.Order[term].Direction) is var order and not 0) return order;
        return 0;
    }

    private sealed record Ranked(Cell[] Terms, long Turn, SharePiece Piece, int Row, long Bytes);
}
