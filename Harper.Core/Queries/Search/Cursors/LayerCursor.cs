using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Core.Search;

/// <summary>Reads a table that has write intents by its indexes, of which each layer has its own entries.</summary>
internal sealed class LayerCursor(IEnumerable<VisibleRecord> records) : IPacedCursor
{
    private readonly IEnumerator<VisibleRecord> _records = records.GetEnumerator();

    public VisibleRecord Current => _records.Current;

    public long Entries { get; private set; }

    public static LayerCursor Merging(AccessPath.Layered path) => new(Merge(path));

    public static LayerCursor Fetching(IReadView view, SearchPlan plan, KeyList keys) => new(
        from at in Enumerable.Range(0, keys.Count)
        let key = new RecordKey(keys[plan.Descending ? keys.Count - 1 - at : at])
        select view.TryRead(plan.Table, key, out var record) ? record : default);

    public bool MoveNext()
    {
        Entries++;
        return _records.MoveNext();
    }

    public void Dispose() => _records.Dispose();

    private static IEnumerable<VisibleRecord> Merge(AccessPath.Layered path)
    {
        var cursors = Array.ConvertAll(path.Layers, layer => new EntriesCursor(layer, path.Scan.IsBackward, path.Scan.ReversesTies));
        var rows = Array.ConvertAll(path.Layers, layer => new RowFetcher(layer.Store));
        try
        {
            var open = Enumerable.Range(0, cursors.Length).Where(layer => cursors[layer].MoveNext()).ToList();
            while (open.Count > 0)
            {
                var first = open.Aggregate((best, layer) => path.Scan.Precedes(cursors[layer].Entry, cursors[best].Entry) ? layer : best);
                var record = cursors[first].Current;
                var isHidden = record.Key.Length == 0 || WriteIntents.IsDeletion(record.Record)
                    || rows.Take(first).Any(later => later.TryRead(record.Key.Span, out _));
                yield return isHidden ? default : record;
                if (!cursors[first].MoveNext()) open.Remove(first);
            }
        }
        finally
        {
            foreach (var each in cursors.Concat<IDisposable>(rows)) each.Dispose();
        }
    }
}
