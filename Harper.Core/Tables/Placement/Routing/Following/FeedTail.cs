using System.Collections.Immutable;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Records;
using Harper.Core.Rest;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Routing.Following;

/// <summary>The last transactions that a node has heard of for the subscribers of a routed table, as a log in memory. Its user guards it.</summary>
/// <param name="id">Names this log in the places of its readers.</param>
/// <param name="first">Its first position, which lies above those that <see cref="Page"/> gives.</param>
internal sealed class FeedTail(double id, double first, EventId seen)
{
    private const long MaxBytes = 8 << 20;

    private readonly List<LoggedTransaction> _entries = [];
    private double _floor = first, _beforeLast = first;
    private long _bytes;

    public LogPlace End { get; private set; } = new(seen, LooseMarks.At(first), id, first);

    /// <summary>The same place for a reader that this log cannot serve yet.</summary>
    public static LogPlace Before(LogPlace end, LogPlace place) => new(place.Seen, end.Loose, end.Log, 0);

    /// <summary>
    /// Orders what the origins have said to a reader that is behind this log. When none of them has more, the last entry leads the reader to the log's end.
    /// </summary>
    /// <param name="stretches">For each origin, with the version at which the reader stands.</param>
    public static ImmutableArray<LoggedTransaction> Page(LogPlace end, IReadOnlyCollection<(Stamp After, OriginStretch Stretch)> stretches)
    {
        var cut = stretches.Where(each => each.Stretch.HasMore).Select(each => each.Stretch.Through).DefaultIfEmpty(double.PositiveInfinity).Min();
        var changes = stretches.SelectMany(each => each.Stretch.Transactions).Where(entry => entry.Stamp.Version <= cut).OrderBy(entry => entry.Stamp);
        var marks = stretches.Select(each => OriginStretch.Mark(each.After.Origin, Math.Max(each.After.Version, Math.Min(cut, each.Stretch.Through))));
        var page = changes.Concat(marks).Select((entry, index) => entry with { Position = index + 1 }).ToImmutableArray();
        return double.IsFinite(cut) ? page : page.SetItem(page.Length - 1, page[^1] with { Position = end.Position });
    }

    /// <summary>Lets each put of a page show its own values where the reader is sure to be told a later change of the record, of whichever origin.</summary>
    public static ImmutableArray<LoggedTransaction> AsWritten(ImmutableArray<LoggedTransaction> page, EventId from, EventId end)
    {
        var last = new Dictionary<RecordKey, Stamp>();
        foreach (var entry in page.Where(each => !from.Has(each.Stamp, 0)))
            foreach (var logged in entry.Changes.Where(each => each.IsApplied)) last[logged.Change.Key] = entry.Stamp;
        return [.. page.Select(entry => entry with { Found = [.. entry.Found!.Select((row, i) => Shown(entry.Stamp, entry.Changes[i].Change, row))] })];

        Row? Shown(Stamp stamp, Change change, Row? row) => change.Kind == ChangeKind.Put && row is not null
            && ((last.TryGetValue(change.Key, out var later) && later > stamp) || (row.Latest > stamp && end.Has(row.Latest, 0) && !from.Has(row.Latest, 0)))
                ? new Row(stamp, true, change.Value, [], [], null) : row;
    }

    public bool Reaches(LogPlace place) => place.Log == id && place.Position >= _floor && place.Position <= End.Position;

    /// <summary>The newest entries stay however large they are, so that readers that keep up find them.</summary>
    public void Add(IEnumerable<LoggedTransaction> transactions)
    {
        if (_bytes > MaxBytes)
        {
            var gone = 0;
            for (; _bytes > MaxBytes / 2 && gone < _entries.Count && _entries[gone].Position <= _beforeLast; gone++)
                (_bytes, _floor) = (_bytes - Weight(_entries[gone]), _entries[gone].Position);
            _entries.RemoveRange(0, gone);
        }

        _beforeLast = End.Position;
        foreach (var transaction in transactions)
        {
            _entries.Add(transaction with { Position = End.Position + 1 });
            (End, _bytes) = (End.After(_entries[^1]), _bytes + Weight(transaction));
        }
    }

    public ImmutableArray<LoggedTransaction> Read(double after, int maxBytes)
    {
        var (found, bytes) = (ImmutableArray.CreateBuilder<LoggedTransaction>(), 0L);
        for (var at = (int)(after - _floor); at < _entries.Count && bytes < maxBytes; bytes += Weight(_entries[at++])) found.Add(_entries[at]);
        return found.DrainToImmutable();
    }

    private static long Weight(LoggedTransaction transaction) => transaction.Bytes + 128;
}
