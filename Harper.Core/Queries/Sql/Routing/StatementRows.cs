using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Routing;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;
using Harper.Core.Values;

namespace Harper.Core.Sql.Sharing;

/// <summary>
/// Runs a <see cref="StatementPart"/> on the records of a holder. A record with a long text that is stored beside it, or for which a formula fails, is left to
/// the asker, who can read the text and knows the statement to blame.
/// </summary>
internal sealed class StatementRows
{
    private readonly StatementPart _part;
    private readonly SqlRun _run;
    private readonly object?[] _row;
    private readonly Formula? _filter;
    private readonly Formula[] _keys, _values, _order;

    /// <summary>The row holds the record that was last tested.</summary>
    private bool _isRead;

    public StatementRows(StatementPart part)
    {
        _part = part;
        _run = HolderHost.RunOf(part);
        _row = new object?[part.Fields.Select(field => field.Slot + 1).DefaultIfEmpty().Max()];
        var formulas = new Formulas(_run);
        _filter = part.Filter is { } filter ? formulas.Of(filter) : null;
        (_keys, _values) = (formulas.Of(part.Keys), formulas.Of(part.Aggregates.Select(call => call.Arguments[0])));
        _order = formulas.Of(part.Order.Select(term => term.Value));
    }

    /// <summary>Comes before the other members for each record. Null: that cannot be told here.</summary>
    public bool? Passes(in VisibleRecord record)
    {
        _isRead = false;
        _run.BeginRow();
        foreach (var (name, slot) in _part.Fields)
            if (SqlCodec.HasBlob(_row[slot] = RecordReader.TryFind(record.Record, name, out var value) ? SqlCodec.Decode(value) : null)) return null;
        try
        {
            return _isRead = Formulas.Holds(_filter, _row);
        }
        catch (OperationError)
        {
            return null;
        }
    }

    public bool TryAdd(in VisibleRecord record, PartialGroups groups)
    {
        if (Evaluated(_keys) is not { } key || Evaluated(_values) is not { } values) return false;
        groups.Add(key, record.Key, _row, values);
        return true;
    }

    /// <summary>Null: the statement has no page to be sorted for.</summary>
    public IRecordChoice? Choice() => _order.Length == 0 && !_part.IsOfPartitions ? null : new Page(this);

    private Cell[]? Evaluated(Formula[] formulas)
    {
        try
        {
            return _isRead ? Array.ConvertAll(formulas, formula => Cell.Unbox(formula(_row)).AsStored()) : null;
        }
        catch (OperationError)
        {
            return null;
        }
    }

    /// <summary>Equal rows come in the order of their keys, as the asker has them. Otherwise two pages could show the same row.</summary>
    private int Compare(Ranked left, Ranked right)
    {
        for (var term = 0; term < left.Terms.Length; term++)
            if (CellOrder.Compare(left.Terms[term], right.Terms[term], _part.Order[term].Direction) is var order and not 0) return order;
        return left.Key.CompareTo(right.Key);
    }

    private readonly record struct Ranked(Cell[] Terms, RecordKey Key);

    /// <summary>The last of the rows that it keeps is the first to go.</summary>
    private sealed class Page(StatementRows rows) : IRecordChoice
    {
        private const int MostTermBytes = 8 << 10, MostBytes = 16 << 20;

        private readonly Comparer<Ranked> _lastFirst = Comparer<Ranked>.Create((left, right) => rows.Compare(right, left));
        private readonly Dictionary<Cell[], PriorityQueue<RecordKey, Ranked>> _partitions = new(new PartialGroups.KeyEquality());
        private long _bytes;

        public IEnumerable<RecordKey> Chosen => _partitions.Values.SelectMany(kept => kept.UnorderedItems).Select(item => item.Element);

        public bool TryAdd(in VisibleRecord record)
        {
            if (_bytes > MostBytes || rows.Evaluated(rows._order) is not { } terms || rows.Evaluated(rows._keys) is not { } partition) return false;
            var (key, bytes) = (new RecordKey(record.Key.Span.ToArray()), terms.Concat(partition).Sum(term => term.Size()));
            if (bytes > MostTermBytes) return false;
            if (!_partitions.TryGetValue(partition, out var kept)) _partitions[partition] = kept = new(_lastFirst);
            kept.Enqueue(key, new Ranked(terms, key));
            if (kept.Count > rows._part.Keep) kept.Dequeue();
            else _bytes += bytes;
            return true;
        }
    }
}
