using Harper.Core;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Permissions;
using Harper.Core.Rest;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Resources;

/// <summary>An entry of the log as a subscriber takes it.</summary>
/// <param name="Only">The changes that may concern the subscriber, in order; null: all.</param>
/// <param name="Before">Nothing else up to this place concerns the subscriber; null: no entry was left out.</param>
internal readonly record struct WaitingEntry(LoggedTransaction Entry, List<int>? Only = null, LogPlace? Before = null)
{
    /// <summary>Subscribers share a sorted entry, so each counts its own part.</summary>
    public long Bytes => Only is null ? Entry.Bytes : (long)Entry.Bytes * Only.Count / Entry.Changes.Length;

    /// <summary>The first of the changes from an index on.</summary>
    public int From(int index) => Only?.BinarySearch(index) is not (< 0 and var at) ? index : ~at < Only.Count ? Only[~at] : Entry.Changes.Length;
}

/// <param name="End">Nothing else up to this place concerns the subscriber.</param>
/// <param name="GoesOn">False: the subscriber reads by itself after these.</param>
internal sealed record SortedPage(List<WaitingEntry> Entries, LogPlace End, bool GoesOn);

/// <summary>
/// What a <see cref="ChangeSorter"/> has found for one subscriber. The sorter guards it. When it is full, the subscriber reads the log by itself.
/// </summary>
/// <param name="after">The subscriber has read up to this position.</param>
internal sealed class Pigeonhole(RowTest rule, HeldRecords held, double after)
{
    private const int MostEntries = 1024, MostOwnBytes = 256 << 10, MostSharedBytes = 4 << 20;

    private List<WaitingEntry> _entries = [];
    private TaskCompletionSource _bell = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private LogPlace? _closedAt;
    private long _ownBytes, _sharedBytes;

    public RowTest Rule => rule;

    /// <summary>Only for the subscriber's own thread.</summary>
    public HeldRecords Held => held;

    public double After => after;

    /// <summary>The keys of which the subscriber gets every change.</summary>
    public HashSet<RecordKey> Watched { get; } = [];

    /// <summary>Watched keys that the subscriber may no longer hold. Only for its own thread.</summary>
    public List<RecordKey> Unsettled { get; } = [];

    public Task Bell => _bell.Task;

    public bool TryPut(LoggedTransaction entry, int index, LogPlace before)
    {
        if (_closedAt is not null || entry.Position <= after) return false;
        if (_entries is not [.., var last] || !ReferenceEquals(last.Entry, entry))
        {
            if (Threshold.FedPublications.IsReached(_entries.Count, MostEntries) || _ownBytes > MostOwnBytes || (_sharedBytes += entry.Bytes) > MostSharedBytes)
            {
                Close(before);
                return false;
            }
            _entries.Add(new WaitingEntry(entry, [], before));
        }
        _entries[^1].Only!.Add(index);
        _ownBytes += entry.Bytes / entry.Changes.Length;
        Ring();
        return true;
    }

    public SortedPage Empty(LogPlace reached)
    {
        var page = new SortedPage(_entries, _closedAt ?? reached, GoesOn: _closedAt is null);
        Unsettled.Clear();
        foreach (var (entry, only, _) in _entries)
            foreach (var index in only!) Unsettled.Add(new RecordKey(entry.Changes[index].Change.Key.Span.ToArray()));
        (_entries, _ownBytes, _sharedBytes) = ([], 0, 0);
        if (Bell.IsCompleted) _bell = new(TaskCreationOptions.RunContinuationsAsynchronously);
        return page;
    }

    public void Close(LogPlace at)
    {
        _closedAt ??= at;
        Ring();
    }

    public void Ring() => _bell.TrySetResult();
}
