using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>
/// Finds the records of one view whose attribute has a value. If the attribute has no index, the second search makes one in memory, because reading the table
/// for each record of another would cost the product of their sizes.
/// </summary>
internal sealed class ValueFinder(IReadView view, TableDefinition table, string attribute, Action tick, NoteRoom room)
{
    private KeyNotes<List<RecordKey>>? _keysByValue;
    private int _scans;

    public IReadView View => view;

    /// <param name="known">Records that may be left out.</param>
    public IEnumerable<VisibleRecord> Find(SearchOperand value, KeyNotes<bool>? known)
    {
        var equal = new SearchCondition.Comparison([attribute], Comparator.Equals, value);
        var plan = SearchPlanner.Plan(table, new SearchQuery(equal)) with { Watch = new ScanWatch(tick, known) };
        var isScan = plan.Path is AccessPath.KeyScan && value is { Class: not ValueClass.Other, IndexKey: not null };
        if (isScan && _scans == 1) _keysByValue = ReadKeys();
        if (isScan) _scans++;
        return (isScan && _keysByValue is not null ? Noted(value, known) : Read(plan)).Where(record => equal.Matches(record.Record));
    }

    private IEnumerable<VisibleRecord> Read(SearchPlan plan)
    {
        using var records = SearchCursor.Open(view, plan);
        while (records.MoveNext())
        {
            tick();
            yield return records.Current;
        }
    }

    private IEnumerable<VisibleRecord> Noted(SearchOperand value, KeyNotes<bool>? known)
    {
        var keys = value.Others.Prepend(value).SelectMany(form => _keysByValue!.TryGet(Cut(form.IndexKey), out var found) ? found : []);
        foreach (var key in keys.Distinct().Order())
        {
            tick();
            if (known?.Has(key) != true && view.TryRead(table, key, out var record)) yield return record;
        }
    }

    /// <summary>Null: there is no room for all of them.</summary>
    private KeyNotes<List<RecordKey>>? ReadKeys()
    {
        var (byValue, scratch, found) = (new KeyNotes<List<RecordKey>>(room), new ByteBuilder(64), new List<(int Start, int Length)>());
        using var records = view.Scan(table, null, false, new ScanWatch(tick));
        while (!room.IsFull && records.MoveNext())
        {
            tick();
            if (!RecordReader.TryFind(records.Current.Record, attribute, out var stored)) continue;
            IndexKeys.Collect(stored, scratch, found);
            var key = new RecordKey(records.Current.Key.Span.ToArray());
            foreach (var (start, length) in found)
            {
                var value = Cut(scratch.Slice(start, length));
                if (!byValue.TryGet(value, out var keys)) byValue.TryAdd(value, keys = []);
                if (room.Take(key.Length)) keys.Add(key);
            }
        }

        return room.IsFull ? null : byValue;
    }

    private static RecordKey Cut(ReadOnlySpan<byte> value) => new(IndexKeys.Cut(value).ToArray());
}
