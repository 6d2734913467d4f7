using Harper.Actors.Residency;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Search;

namespace Harper.Actors.Routing;

/// <summary>The reads of a <see cref="SpreadView"/> in one routed table.</summary>
/// <param name="plan">The search whose own cursor reads through the view; null: any reader may.</param>
internal sealed class RoutedView(SpreadView view, RoutedReader reader, SearchPlan? plan, SearchQuery? query)
{
    private const int MostAhead = 100;

    /// <summary>The keys that the search will read one by one.</summary>
    private Queue<RecordKey>? _expected;

    public RoutedReader Reader => reader;

    public async ValueTask<VisibleRecord?> FindAsync(KeyName name, CancellationToken cancellation) =>
        TryHere(name.Key, out var record) && (record is not null || reader.Table.OtherKeysOf(name).IsEmpty) ? record
        : (await RoutedKeys.FindAsync(reader, [name], view.Local, cancellation).ConfigureAwait(false))[0];

    public bool TryRead(RecordKey key, out VisibleRecord record)
    {
        if (!TryHere(key, out var found) && !view.Lent.TryFind(reader.Table, key, out found))
        {
            var lacking = new RecordKey(key.Span.ToArray());
            if (view.Lent.Noted is { } noted) noted.Add(lacking);
            else view.Wait(async cancellation => found = await FetchAsync(lacking, cancellation).ConfigureAwait(false));
        }

        record = found.GetValueOrDefault();
        return found is not null;
    }

    public IFetchingCursor Scan(RecordKey? after, bool descending)
    {
        var range = plan?.Path is AccessPath.KeyScan scan ? scan.Range : default;
        IndexPlace? start = after is { } key ? new IndexPlace(default, new RecordKey(key.Span.ToArray())) : null;
        return Scan(StretchQuestion.OfKeys(range, descending).After(start));
    }

    public IFetchingCursor Scan(IndexWalk walk) => Scan(new StretchQuestion(walk));

    public IFetchingCursor Over(List<KeyName> names) => new RoutedCursor(view, RoutedKeys.Of(reader, names, view.Local));

    /// <summary>The records under these very keys. The session remembers those that there are not, since a reader will ask for them.</summary>
    public IFetchingCursor Over(List<RecordKey> keys)
    {
        var done = 0;
        return new RoutedCursor(view, async (wanted, cancellation) =>
        {
            var batch = keys.GetRange(done, Math.Min(wanted, keys.Count - done));
            var (rows, records) = (await reader.FindAsync(batch, view.Local, cancellation).ConfigureAwait(false), new List<VisibleRecord>());
            for (var i = 0; i < batch.Count; i++)
            {
                if (reader.See(batch[i], rows[i]) is { } record) records.Add(record);
                else view.Lent.Keep(reader.Table, batch[i], null);
            }

            return (records, (done += batch.Count) == keys.Count);
        })
        { Batch = SpreadView.PageRecords };
    }

    public long Count(bool exact)
    {
        if (!exact) return RoutedTally.Estimate(reader.Routed, view.Local.Count(reader.Table, exact: false));
        var count = 0L;
        using var records = view.Scan(reader.Table);
        while (records.MoveNext()) count++;
        return count;
    }

    private RoutedCursor Scan(StretchQuestion question)
    {
        var sieve = plan?.Filter is { } filter ? Sieve.Of(filter, isRouted: true) : null;

        // A holder may leave out all but the first of its records only if the search keeps all that the holder finds.
        var isWhole = plan is { Path: AccessPath.KeyScan or AccessPath.IndexScan or AccessPath.Merged { IsOrder: false } };
        var statement = isWhole || query?.Statement is null ? query?.Statement : query.Statement.WithoutPage();
        var best = isWhole && query is { Statement: null } && (plan!.Filter is null || sieve is { IsExact: true })
            ? BestRecords.Of(plan.SortInMemory, query) : null;
        question = question with { Sieve = sieve, Best = best, Statement = statement, Needs = Needs() };
        var moved = view.MovedIn(reader.Table, question.IsByKey ? null : question.Walk);
        var scan = new RoutedScan(reader, question, query?.Condition ?? plan?.Filter, moved);
        return new RoutedCursor(view, scan.NextAsync) { Given = question.IsByKey || moved is not null ? null : new() };
    }

    /// <summary>Computed attributes and relationships may read any attribute.</summary>
    private HashSet<string>? Needs()
    {
        if (query?.Needs is not { } needs) return null;
        HashSet<string> names = [reader.Table.PrimaryKey, .. needs, .. query.Condition?.Attributes ?? [], .. query.Sort.Select(term => term.Path[0])];
        return names.Any(name => reader.Table.Derived.Find(name) is not null) ? null : names;
    }

    private bool TryHere(RecordKey key, out VisibleRecord? record)
    {
        var row = view.Local.ReadRow(reader.Table, key);
        var isHere = RoutedLookup.IsHere(reader.Routed, reader.Table, key, row, reader.AtLeast);
        record = isHere ? reader.See(key, row) : null;
        return isHere;
    }

    /// <summary>A search for a list of keys fetches the next of them along with the one that it lacks.</summary>
    private async Task<VisibleRecord?> FetchAsync(RecordKey key, CancellationToken cancellation)
    {
        _expected ??= new(plan?.Path is AccessPath.Union union ? union.Branches.Select(branch => branch.Path).OfType<AccessPath.ByKey>()
            .SelectMany(path => path.Others.Prepend(path.Key)) : []);
        List<RecordKey> keys = [key];
        while (keys.Count < MostAhead && _expected.TryDequeue(out var next)) keys.Add(next);
        var options = new LookupOptions { Own = view.Local, AtLeast = reader.AtLeast };
        var rows = await RoutedLookup.FindAsync(reader.Routed.Table, keys, options, cancellation).ConfigureAwait(false);
        if (!rows.IsKnown(0))
        {
            view.Lent.NoteSilence(rows.Failure!);
            throw rows.Failure!;
        }

        // The wanted record is kept last, so that the others cannot push it out.
        var (bytes, record) = (0L, default(VisibleRecord?));
        for (var i = keys.Count - 1; i >= 0; i--)
        {
            if (i > 0 && (!rows.IsKnown(i) || (bytes += rows[i]?.Value.Values.Length ?? 0) > SpreadTable.BatchBytes)) continue;
            view.Lent.Keep(reader.Table, keys[i], record = reader.See(keys[i], rows[i]));
        }

        return record;
    }
}
