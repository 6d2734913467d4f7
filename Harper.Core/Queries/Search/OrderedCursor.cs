using Harper.Core.Reading;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>
/// Returns records in the order of an indexed attribute. Those whose value is not in the index follow, and then those without a value, each in the order of
/// their keys.
/// </summary>
internal sealed class OrderedCursor(IReadView view, SearchPlan plan, AccessPath.Ordered path) : IRecordCursor
{
    private readonly ByteBuilder _scratch = new(64);
    private readonly List<(int Start, int Length)> _found = [];
    private IRecordCursor _cursor =
        view.ScanIndex(plan.Table, path.Attribute, ValueRanges.All with { Watch = plan.Watch, TurnsTies = plan.TurnsTies }, plan.Descending);

    private SortPlace _part;
    private bool _hasMissing;

    public VisibleRecord Current => _cursor.Current;

    public bool MoveNext()
    {
        while (true)
        {
            while (_cursor.MoveNext())
            {
                if (_part == SortPlace.Single || PartOf(_cursor.Current.Record) == _part) return true;
                plan.Watch?.Tick();
            }

            if (_part == SortPlace.Missing || (_part == SortPlace.Other && (path.OnlyValues || !_hasMissing))) return false;
            _cursor.Dispose();
            _cursor = view.Scan(plan.Table, null, plan.Order?.KeysDescend ?? false, plan.Watch);
            _part++;
        }
    }

    public void Dispose() => _cursor.Dispose();

    private SortPlace PartOf(in EncodedRecord record)
    {
        var part = RecordReader.TryFind(record, path.Attribute.Name, out var value) ? SortPlaces.Of(value) : SortPlace.Missing;
        _hasMissing |= part == SortPlace.Missing;
        if (part != SortPlace.Other) return part;
        IndexKeys.Collect(value, _scratch, _found);
        return _found.Count > 0 ? SortPlace.Single : SortPlace.Other;
    }
}
