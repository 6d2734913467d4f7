using System.Collections.Immutable;
using Harper.Actors.Callers;
using Harper.Actors.Data;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Resources;

/// <summary>
/// Reads the changes of a table once for all its subscribers with rules by row, and wakes only those that a change concerns. It only saves work: each
/// subscriber still tests what it is handed, and reads by itself while it is behind or the sorter has ended. Safe for any thread.
/// </summary>
internal abstract class ChangeSorter(SubscribedQuery first, LogPlace start)
{
    private const long MostBytes = 16 << 20;

    private readonly Lock _gate = new();
    private readonly RuleIndex<Pigeonhole> _rules = new();
    private readonly Dictionary<RecordKey, HashSet<Pigeonhole>> _holders = [];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private LogPlace _place = start;

    public bool HasEnded => _ended.Task.IsCompleted;

    /// <summary>How many subscribers use it. <see cref="ChangeSorters"/> guards it.</summary>
    public int Users { get; set; }

    protected TableAccess Table => first.Table;

    /// <summary>Fills a pigeonhole with what follows its position. False: the sorter has passed that position.</summary>
    public bool TryJoin(Pigeonhole hole)
    {
        lock (_gate)
        {
            if (HasEnded || _place.Position > hole.After) return false;
            _rules.Add(hole, hole.Rule);
            foreach (var key in hole.Held.Keys) Watch(hole, key);
            return true;
        }
    }

    /// <summary>Empties a pigeonhole, whose reader has dealt with all that it took before.</summary>
    public SortedPage Take(Pigeonhole hole)
    {
        lock (_gate)
        {
            foreach (var key in hole.Unsettled)
                if (!hole.Held.Has(key)) Forget(hole, key);
            var page = hole.Empty(_place);
            foreach (var key in hole.Unsettled) Watch(hole, key);
            return page;
        }
    }

    public void Leave(Pigeonhole hole)
    {
        lock (_gate)
        {
            _rules.Remove(hole);
            foreach (var key in hole.Watched.ToList()) Forget(hole, key);
            hole.Empty(_place);
        }
    }

    public void End()
    {
        lock (_gate)
        {
            _ended.TrySetResult();
            foreach (var hole in _rules.All) hole.Close(_place);
        }
    }

    public async Task RunAsync()
    {
        using var ended = new CancellationTokenSource();
        var sorting = SortAsync(ended.Token);
        await Task.WhenAny(sorting, _ended.Task).ConfigureAwait(false);
        End();
        await ended.CancelAsync().ConfigureAwait(false);

        // The subscribers meet the same failure when they read by themselves, and report it.
        await sorting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>The entries after a place, as soon as there are any; none: some are missing.</summary>
    protected abstract ValueTask<ImmutableArray<LoggedTransaction>> NextAsync(LogPlace place, CancellationToken ended);

    protected void WakeAll()
    {
        lock (_gate)
            foreach (var hole in _rules.All) hole.Ring();
    }

    private async Task SortAsync(CancellationToken ended)
    {
        while (await NextAsync(_place, ended).ConfigureAwait(false) is { IsEmpty: false } entries)
        {
            using var session = first.Reader.WithAllRows();
            session.Seen = SessionReads.OfSubscriber(Table.Database.Engine.Catalog);
            foreach (var entry in entries)
            {
                if (await RecordsOfAsync(entry, session, ended).ConfigureAwait(false) is not { } records) return;
                HandOut(entry, records);
            }
        }
    }

    /// <summary>The records that a subscriber may be told for each change: the present one, and the change's own. Null: they are too large.</summary>
    private async ValueTask<List<(int Index, EncodedRecord? Now, EncodedRecord? Own)>?> RecordsOfAsync(
        LoggedTransaction entry, DataSession session, CancellationToken ended)
    {
        List<(int, EncodedRecord?, EncodedRecord?)> records = [];
        var bytes = 0L;
        for (var index = 0; index < entry.Changes.Length; index++)
        {
            var change = entry.Changes[index].Change;
            if (change.Table != Table.Definition.Name) continue;
            if (change.Kind == ChangeKind.Message)
            {
                if (entry.Changes[index].IsMessage) records.Add((index, null, RowRights.RecordOf(Message.Of(change.Value), change.Key, Table.Definition)));
                continue;
            }
            var now = entry.Found?[index] is not { } row ? await session.FindAsync(Table, change.Key, ended).ConfigureAwait(false)
                : new VisibleRecords(Table.Database.Now).TrySee(Table.Definition, change.Key, row, out var seen) ? seen : null;

            // Small patches of large records would fill the memory.
            if ((bytes += now?.Record.Values.Length ?? 0) > MostBytes) return null;
            records.Add((index, now?.Record, change.Kind == ChangeKind.Put ? change.Value : null));
        }
        return records;
    }

    private void HandOut(LoggedTransaction entry, List<(int Index, EncodedRecord? Now, EncodedRecord? Own)> records)
    {
        HashSet<Pigeonhole> found = [];
        lock (_gate)
        {
            foreach (var (index, now, own) in records)
            {
                var key = new RecordKey(entry.Changes[index].Change.Key.Span.ToArray());
                found.Clear();
                if (_holders.TryGetValue(key, out var holders)) found.UnionWith(holders);
                if (now is { } present) _rules.Find(present, found);
                if (own is { } written) _rules.Find(written, found);

                // The reader may come to hold the record, so the next change of it is for this reader too.
                foreach (var hole in found)
                    if (hole.TryPut(entry, index, _place)) Watch(hole, key);
            }
            _place = _place with { Seen = _place.Seen.After(entry.Stamp), Position = entry.Position };
        }
    }

    private void Watch(Pigeonhole hole, RecordKey key)
    {
        if (hole.Watched.Add(key)) (_holders.GetValueOrDefault(key) ?? (_holders[key] = [])).Add(hole);
    }

    private void Forget(Pigeonhole hole, RecordKey key)
    {
        if (hole.Watched.Remove(key) && _holders[key].Remove(hole) && _holders[key].Count == 0) _holders.Remove(key);
    }
}
