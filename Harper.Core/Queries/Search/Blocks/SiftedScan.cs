using Harper.Core.Keys;
using Harper.Core.Search;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Reading;

/// <summary>
/// A scan of keys that leaves out most records which do not pass the plan's filter. While few pass, it tests the filter on blocks of its attributes, and reads
/// those few by key. While many pass, it gives every record.
/// </summary>
/// <param name="leftOut">Is called for each record that is left out.</param>
internal sealed class SiftedScan(IReadView view, SearchPlan plan, string[] attributes, Func<Stretch, string[], IBlockCursor> open, Action leftOut)
    : IPacedCursor
{
    /// <summary>Reading a record by its key costs about as much as scanning so many.</summary>
    private const int FewOf = 12;

    private const int Sample = 256, MaxAttributes = 6;

    private readonly Shape?[] _shapes = new Shape?[1 << attributes.Length];
    private readonly ByteBuilder _values = new();
    private IEnumerator<VisibleRecord>? _records;
    private IndexRange _left = ((AccessPath.KeyScan)plan.Path).Range;
    private bool _hasEnded;

    public VisibleRecord Current => _records!.Current;

    public long Entries => 0;

    /// <summary>The attributes that the plan's filter needs; null: the plan is no scan that blocks could speed up.</summary>
    public static string[]? AttributesOf(SearchPlan plan) =>
        plan is { Path: AccessPath.KeyScan, Descending: false, Filter: { } filter } && IsPlain(filter)
        && filter.Attributes.Distinct().ToArray() is { Length: > 0 and <= MaxAttributes } names ? names : null;

    public bool MoveNext() => (_records ??= Records().GetEnumerator()).MoveNext();

    public void Dispose() => _records?.Dispose();

    private static bool IsPlain(SearchCondition condition) => condition switch
    {
        SearchCondition.And all => all.Parts.All(IsPlain),
        SearchCondition.Or any => any.Parts.All(IsPlain),
        _ => condition is SearchCondition.Comparison or SearchCondition.Placed or SearchCondition.InIndex,
    };

    private IEnumerable<VisibleRecord> Records()
    {
        for (var isSparse = false; !_hasEnded; isSparse = !isSparse)
            foreach (var record in isSparse ? FromBlocks() : FromRows()) yield return record;
    }

    private IEnumerable<VisibleRecord> FromRows()
    {
        using var records = SearchCursor.Open(view, plan with { Path = new AccessPath.KeyScan(_left) });
        for (var (read, found) = (1, 0); records.MoveNext(); read++)
        {
            found += plan.Filter!.Matches(records.Current.Record) ? 1 : 0;
            yield return records.Current;
            if (!Threshold.RowsBeforeSifting.IsReached(read, Sample)) continue;
            if (found * FewOf * 2 < read)
            {
                _left = _left with { From = records.Current.Key.Span.ToArray(), FromInclusive = false };
                yield break;
            }
            (read, found) = (0, 0);
        }
        _hasEnded = true;
    }

    private IEnumerable<VisibleRecord> FromBlocks()
    {
        var (rows, keys) = (Stretch.OfRows(plan.Table.Id, _left), new List<RecordKey>());
        using var blocks = open(rows, [.. attributes, ColumnScan.Keys]);
        while (blocks.Next() is { } block)
        {
            for (var left = block.Rows; left > 0; left--)
            {
                if (Sift(block.Columns, block.Rows - left, rows) is { } key) keys.Add(key);
                // A record without a key lets the reader pause.
                if (left % 32 == 1) yield return default;
            }
            if (Threshold.MatchesOfBlock.IsExceeded(keys.Count * FewOf, Math.Max(block.Rows, Sample)))
            {
                _left = _left with { From = keys[0].Bytes, FromInclusive = true };
                yield break;
            }
            foreach (var key in keys)
                if (view.TryRead(plan.Table, key, out var record)) yield return record;
            keys.Clear();
            plan.Watch?.Tick();
        }
        _hasEnded = true;
    }

    /// <summary>The key of a row of a block, if it passes.</summary>
    private RecordKey? Sift(BlockColumn[] columns, int row, Stretch rows)
    {
        var present = 0;
        _values.Clear();
        for (var column = 0; column < attributes.Length; column++) present |= columns[column].TryWrite(row, _values) ? 1 << column : 0;
        var key = ((StoredColumn)columns[^1])[row][2..];
        if (key.Span.SequenceCompareTo(rows.From.AsSpan(StoreKeys.TablePrefix)) < 0) return null;
        if (_left.To is not null && key.Span.SequenceCompareTo(rows.To.AsSpan(StoreKeys.TablePrefix)) >= 0) return null;
        if (plan.Filter!.Matches(new EncodedRecord(_shapes[present] ?? ShapeOf(present), _values.WrittenMemory))) return new RecordKey(key);
        leftOut();
        return null;
    }

    private Shape ShapeOf(int present) => _shapes[present] = new Shape([.. attributes.Where((_, column) => ((present >> column) & 1) != 0)]);
}
