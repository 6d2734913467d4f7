using Harper.Actors.Routing.Following;
using Harper.Core.Messages;
using Harper.Core.Rest;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Resources;

/// <summary>Reads the changes that one subscriber of a routed table has not seen from the table's feed.</summary>
internal sealed class RoutedChanges(SubscribedQuery query, RoutedFeed feed, LogPlace place) : IChangeFeed
{
    private readonly Queue<WaitingEntry> _waiting = new();
    private bool _hasGap;
    private int _index;

    public LogPlace Place { get; private set; } = place;

    public EventId Seen => Place.Seen;

    public double Position => Place.Position;

    public LooseMarks? Loose => null;

    public long Bytes { get; private set; }

    public bool HasWaiting => _waiting.Count > 0;

    /// <summary>The reader has its records from a later place, and is owed only the messages.</summary>
    public bool SkipsRecords { get; init; }

    public bool IsWhole() => !_hasGap;

    /// <summary>Reads the next stretch. False: there is none.</summary>
    public async ValueTask<bool> ReadAsync(CancellationToken cancellation)
    {
        if (feed.Read(Place) is { } known) return Take(known);
        Take(await feed.CatchUpAsync(Place, change => !SkipsRecords && query.Concerns(change), cancellation).ConfigureAwait(false));
        return true;
    }

    public void Take(SortedPage page)
    {
        page.Entries.ForEach(_waiting.Enqueue);
        Bytes += page.Entries.Sum(sorted => sorted.Bytes);
        if (!HasWaiting) Pass(page.End);
    }

    public FedChange? Next()
    {
        while (_waiting.TryPeek(out var waiting))
        {
            var entry = waiting.Entry;
            if (_index == 0 && waiting.Before is { } before) Pass(before);
            FedChange? found = null;
            for (; found is null && (_index = waiting.From(_index)) < entry.Changes.Length; _index++)
            {
                var logged = entry.Changes[_index];
                if (!(logged.IsMessage ? query.TakesMessages : !SkipsRecords) || !query.Concerns(logged.Change) || !Place.IsNew(entry, _index)) continue;
                found = new FedChange(logged.Change, entry.Stamp, entry.Stamp.Version, IsStub: false) { Found = entry.Found?[_index] };
            }

            Place = Place.After(entry, _index - 1);
            if (_index == entry.Changes.Length) (Bytes, _index) = (Bytes - _waiting.Dequeue().Bytes, 0);
            if (found is not null) return found;
        }

        return null;
    }

    public void Dispose() => _waiting.Clear();

    private void Pass(LogPlace until) => Place = Place with { Seen = Seen.With(until.Seen), Position = Math.Max(Position, until.Position) };

    private bool Take(FeedPage page)
    {
        (Place, _hasGap) = (page.From, _hasGap || page.HasGap);
        foreach (var entry in page.Entries)
        {
            // Of what is for other readers only the stamp is kept, so that it does not count as this reader's memory.
            var kept = entry.Changes.Any(logged => query.Concerns(logged.Change)) ? entry : entry with { Changes = [], Found = null, Bytes = 0 };
            _waiting.Enqueue(new WaitingEntry(kept));
            Bytes += kept.Bytes;
        }

        return HasWaiting;
    }
}
