using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Reading;

/// <summary>
/// Returns the records whose index entries lie in a range. If the index holds only the beginning of a value, the record itself is compared. A record whose
/// attribute is an array is returned once, at the first of its elements in the range.
/// </summary>
internal sealed class IndexScan : IRecordCursor
{
    /// <summary>From this size on a list is worth a note: reading it again at each of its elements would cost the square of its length.</summary>
    private const int LongListBytes = 64;

    private readonly ReadView _view;
    private readonly IStoreCursor _cursor;
    private readonly TableDefinition _table;
    private readonly AttributeDefinition _attribute;
    private readonly IndexRange _range;
    private readonly bool _descending;
    private readonly byte[] _prefix;
    private readonly ByteBuilder _value = new(256);
    private readonly ByteBuilder _elements = new(256);
    private readonly List<(int Start, int Length)> _found = [];
    private KeyNotes<byte[]>? _firstOfLongLists;
    private ByteBuilder? _ties;
    private VisibleRecord _current;
    private bool _started;

    public IndexScan(ReadView view, IStoreCursor cursor, TableDefinition table, AttributeDefinition attribute, IndexRange range, bool descending)
    {
        (_view, _cursor, _table, _attribute, _range, _descending) = (view, cursor, table, attribute, range, descending);
        _prefix = StoreKeys.Attribute(table.Id, attribute.Id);
        var bounds = Stretch.OfIndex(attribute.Name, _prefix, range with { FromInclusive = true, ToInclusive = true });
        cursor.SetBounds(bounds.From, range.To is null ? StoreKeys.After(_prefix) : bounds.To);
        Position();
    }

    public VisibleRecord Current => _current;

    public bool MoveNext()
    {
        while (Step())
        {
            _range.Watch?.Tick();
            var stored = IndexKeys.Split(_cursor.Key, _value);
            if (IsBeyond(_value.Written)) return false;
            var mayBeCut = _value.Length == IndexKeys.MaxValueBytes;
            if (!mayBeCut && !IsIn(_range, _value.Written)) continue;
            var key = new RecordKey(stored.ToArray());
            if (_range.Watch?.Known?.Has(key) == true) continue;
            if (_firstOfLongLists is not null && _firstOfLongLists.TryGet(key, out var first) && !_value.Written.SequenceEqual(first)) continue;
            if (!_view.TryRead(_table, key, out _current)) continue;
            if (IsTheEntryOf(_current, mayBeCut)) return true;
        }

        return false;
    }

    public void Dispose() => _cursor.Dispose();

    private bool Step()
    {
        if (_range.TurnsTies) return StepTurned();
        if (_started && _cursor.Valid)
        {
            if (_descending) _cursor.Previous();
            else _cursor.Next();
        }

        _started = true;
        return _cursor.Valid && _cursor.Key.StartsWith(_prefix);
    }

    /// <summary>Goes from value to value in the direction of the scan, and through the entries of each in the other one.</summary>
    private bool StepTurned()
    {
        if (_ties is not null)
        {
            if (_descending) _cursor.Next();
            else _cursor.Previous();
            if (_cursor.Valid && _cursor.Key.StartsWith(_ties.Written)) return true;
            if (_descending) _cursor.SeekForPrevious(_ties.Written);
            else _cursor.Seek(StoreKeys.After(_ties.Written));
        }

        if (!_cursor.Valid || !_cursor.Key.StartsWith(_prefix)) return false;
        var keyLength = IndexKeys.Split(_cursor.Key, _value).Length;
        (_ties ??= new ByteBuilder(64)).Clear().Bytes(_cursor.Key[..^keyLength]);
        if (_descending) _cursor.Seek(_ties.Written);
        else _cursor.SeekForPrevious(StoreKeys.After(_ties.Written));
        return _cursor.Valid;
    }

    private void Position()
    {
        var start = new ByteBuilder(64).Bytes(_prefix);
        if (_range.After is { } after)
        {
            IndexKeys.Escape(start, after.Value.Span);
            start.UInt16(0).Bytes(after.Key.Span);
            if (_descending) _cursor.SeekForPrevious(start.Written);
            else _cursor.Seek(start.Written);
            _started = _cursor.Valid && _cursor.Key.SequenceEqual(start.Written);
            return;
        }

        if (!_descending)
        {
            if (_range.From is { } from) IndexKeys.Escape(start, IndexKeys.Cut(from.Span));
            _cursor.Seek(start.Written);
            return;
        }

        // This key comes after all entries of the value, and before those of any longer value.
        if (_range.To is { } to) IndexKeys.Escape(start, IndexKeys.Cut(to.Span));
        var end = _range.To is null ? StoreKeys.After(_prefix) : start.Byte(0).Byte(1).Written.ToArray();
        _cursor.SeekForPrevious(end);
        if (_cursor.Valid && _cursor.Key.SequenceEqual(end)) _cursor.Previous();
    }

    /// <summary>Whether no entry from here on can be in the range.</summary>
    private bool IsBeyond(ReadOnlySpan<byte> value) => _descending
        ? _range.From is { } from && value.SequenceCompareTo(IndexKeys.Cut(from.Span)) < 0
        : _range.To is { } to && value.SequenceCompareTo(to.Span) > 0;

    internal static bool IsIn(in IndexRange range, ReadOnlySpan<byte> value)
    {
        if (range.From is { } from)
        {
            var order = value.SequenceCompareTo(from.Span);
            if (order < 0 || (order == 0 && !range.FromInclusive)) return false;
        }

        if (range.To is not { } to) return true;
        var orderTo = value.SequenceCompareTo(to.Span);
        return orderTo < 0 || (orderTo == 0 && range.ToInclusive);
    }

    /// <summary>Whether the scan returns the record at this entry, and not at that of another element.</summary>
    private bool IsTheEntryOf(in VisibleRecord record, bool mayBeCut)
    {
        if (!RecordReader.TryFind(record.Record, _attribute.Name, out var value)) return false;
        var isList = new ValueReader(value).Kind == ValueKind.Array;
        if (!mayBeCut && !isList) return true;
        var isInRange = TryFirst(value, _range, _descending, _elements, _found, out var first);
        if (isList && Threshold.LongList.IsReached(value.Length, LongListBytes))
            (_firstOfLongLists ??= new(new NoteRoom())).TryAdd(record.Key, first.ToArray(), first.Length);
        return isInRange && first.SequenceEqual(_value.Written);
    }

    /// <summary>Finds the first entry of a value that a scan of the range meets, as far as the index holds it.</summary>
    internal static bool TryFirst(
        ReadOnlySpan<byte> value, scoped in IndexRange range, bool descending, ByteBuilder elements, List<(int Start, int Length)> found, out ReadOnlySpan<byte> first)
    {
        IndexKeys.Collect(value, elements, found, Math.Max(range.From?.Length ?? 0, range.To?.Length ?? 0));
        first = default;
        var any = false;
        foreach (var (start, length) in found)
        {
            var element = elements.Slice(start, length);
            if (!IsIn(range, element)) continue;
            if (any && (element.SequenceCompareTo(first) < 0) == descending) continue;
            first = element;
            any = true;
        }

        first = IndexKeys.Cut(first);
        return any;
    }
}
