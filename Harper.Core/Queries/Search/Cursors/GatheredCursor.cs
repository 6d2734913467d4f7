using Harper.Core.Reading;

namespace Harper.Core.Search;

/// <summary>
/// Gathers the keys of the first source, keeps those that the other sources have too, and returns their records in the order of the keys. If there are too
/// many keys to keep, it walks the table, which has the same order.
/// </summary>
internal sealed class GatheredCursor : IPacedCursor
{
    private const int EntriesBetweenPauses = 32;

    private readonly IEnumerator<VisibleRecord> _records;

    public GatheredCursor(IReadView view, SearchPlan plan, AccessPath.Gathered path) => _records = Read(view, plan, path).GetEnumerator();

    public VisibleRecord Current => _records.Current;

    public long Entries { get; private set; }

    public bool MoveNext() => _records.MoveNext();

    public void Dispose() => _records.Dispose();

    private IEnumerable<VisibleRecord> Read(IReadView view, SearchPlan plan, AccessPath.Gathered path)
    {
        var keys = new KeyList();
        foreach (var key in path.Sources[0].Keys) keys.Add(key.Span);
        foreach (var walk in Walk(path.Store, path.Sources[0]))
        {
            keys.Add(walk.Key);
            if (keys.IsFull) break;
            if (++Entries % EntriesBetweenPauses == 0) yield return default;
        }

        if (keys.IsFull)
        {
            keys = null;
            using var table = view.Scan(plan.Table, null, plan.Descending, plan.Watch);
            while (table.MoveNext()) yield return table.Current;
            yield break;
        }

        keys.Sort();
        foreach (var source in path.Sources.Skip(1))
        {
            var (kept, most) = (new bool[keys.Count], Entries + Costs.EntriesWorthFetching(keys.Count));
            foreach (var key in source.Keys) Mark(keys, kept, key.Span);
            foreach (var walk in Walk(path.Store, source))
            {
                Mark(keys, kept, walk.Key);
                if (++Entries > most) break;
                if (Entries % EntriesBetweenPauses == 0) yield return default;
            }

            // A source that is far larger than its estimate is given up, and the filter does its work.
            if (Entries <= most) keys.Keep(kept);
        }

        using var rows = new RowFetcher(path.Store);
        for (var index = 0; index < keys.Count; index++)
            yield return rows.TryRead(keys[plan.Descending ? keys.Count - 1 - index : index].Span, out var record) ? record : default;
    }

    private static void Mark(KeyList keys, bool[] kept, ReadOnlySpan<byte> key)
    {
        if (keys.IndexOf(key) is var index and >= 0) kept[index] = true;
    }

    private static IEnumerable<EntryWalk> Walk(TableStore store, KeySource source)
    {
        using var cursors = new StoreCursors(store);
        foreach (var stretch in source.Stretches)
            for (var walk = new EntryWalk(cursors.Of(stretch), stretch); walk.MoveNext();) yield return walk;
    }
}
