using Harper.Actors.TransactionLog;
using Harper.Core.Messages;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Rest;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Actors.Resources;

/// <summary>Reads the changes that one subscriber has not seen from the transaction log, and knows its place there.</summary>
internal sealed class ChangeFeed : IChangeFeed
{
    private const int SmallBytes = 4 << 10;

    private readonly SubscribedQuery _query;
    private readonly Queue<WaitingEntry> _waiting = new();
    private readonly long _begun = Environment.TickCount64;

    /// <summary>The reader's records hold the log up to here, although its end was not synced yet.</summary>
    private readonly double _shownTo;
    private LooseMarks _loose;
    private int _index;

    /// <summary>The records that the reader began with. They may hold the first changes of the log, which are then not told again.</summary>
    private IDisposable? _first;
    private IReadView? _firstView;

    /// <param name="positions">Read before the reader's records, so that they hold at least this much.</param>
    /// <param name="place">Where the reader goes on; null: after the positions.</param>
    public ChangeFeed(SubscribedQuery query, ReplicationPositions positions, EventId? place)
    {
        (var database, _query) = (query.Table.Database, query);
        _shownTo = database.Engine.Shown.Head;
        Seen = place is null ? new EventId(positions.Through) : place with { Loose = null };
        Position = IsOwn(place, positions) ? place!.Marks!.Position : positions.Head;
        _loose = place is { Loose: { Since: > 0 } loose, Marks: { } marks }
            ? IsOwn(place, positions) ? loose : loose.In(database.ReadLog, marks.Position)
            : LooseMarks.At(Position);
        _loose = _loose with { Since = Math.Min(_loose.Since, Position) };
        Log = new LogFollower(database, positions, Math.Min(IsOwn(place, positions) ? Position : _loose.Since, Seen.StartIn(positions)));
    }

    public LogFollower Log { get; }

    public bool SkipsRecords { get; init; }

    /// <summary>The last read has stopped before a change that is too large for it.</summary>
    public bool IsHeldUp { get; private set; }

    public LooseMarks? Loose => _loose.Last.IsEmpty && Log.Known.Cursors.IsEmpty ? null : _loose;

    public LogPlace Place => new(Seen, _loose, EventMarks.LogOf(Log.Known), Position);

    public EventId Seen { get; private set; }

    public double Position { get; private set; }

    public long Bytes { get; private set; }

    public bool HasWaiting => _waiting.Count > 0;

    public bool HoldsView => _first is not null;

    /// <summary>Whether a place was reached in this very log.</summary>
    public static bool IsOwn(EventId? place, ReplicationPositions positions) =>
        place?.Marks is { } marks && marks.Log == EventMarks.LogOf(positions) && marks.Position <= positions.Head;

    /// <summary>Takes over the reading whose records the reader was sent.</summary>
    public void BeginsWith(SubscribedQuery.Reading first) => (_first, _firstView) = (first, first.View);

    public bool IsWhole() => Log.IsWhole(Seen, static (seen, positions) => seen.IsWithin(positions));

    /// <summary>Reads the next stretch of the log. False: there is none.</summary>
    /// <param name="mostBytes">Of the transactions that concern the reader.</param>
    public bool Read(long mostBytes = long.MaxValue)
    {
        var stretch = Log.ReadEvents();
        IsHeldUp = false;
        if (stretch.Transactions.IsEmpty)
        {
            OnEnd();
            return false;
        }

        foreach (var transaction in stretch.Transactions)
        {
            // Of what is for other readers only the stamp is kept, so that it does not count as this reader's memory.
            var kept = transaction.Bytes < SmallBytes || Concerns(transaction) ? transaction : transaction with { Changes = [], Bytes = 0 };
            if (IsHeldUp = Bytes + kept.Bytes > mostBytes) return HasWaiting;
            _waiting.Enqueue(new WaitingEntry(kept));
            (Bytes, Log.After) = (Bytes + kept.Bytes, transaction.Position);
        }

        Log.After = stretch.ReadThrough;
        return true;
    }

    public void Take(SortedPage page)
    {
        foreach (var sorted in page.Entries)
        {
            _waiting.Enqueue(sorted);
            (Bytes, Log.After) = (Bytes + sorted.Bytes, sorted.Entry.Position);
        }
        Seen = Seen.With((page.Entries is [var next, ..] ? next.Before! : page.End).Seen);
        if (HasWaiting) return;
        (Position, Log.After) = (Math.Max(Position, page.End.Position), Math.Max(Log.After, page.End.Position));
        OnEnd();
    }

    public FedChange? Next()
    {
        while (_waiting.TryPeek(out var waiting))
        {
            var transaction = waiting.Entry;
            if (_index == 0 && waiting.Before is { } before) Seen = Seen.With(before.Seen);
            var (stamp, isNew) = (transaction.Stamp, transaction.Position > Position);
            FedChange? found = null;
            for (; found is null && (_index = waiting.From(_index)) < transaction.Changes.Length; _index++)
            {
                var logged = transaction.Changes[_index];
                if (logged.Change.Kind == ChangeKind.Message)
                {
                    if (logged.IsMessage && _query.TakesMessages && _query.Concerns(logged.Change) && IsUnheard(transaction))
                        found = new FedChange(logged.Change, stamp, transaction.Position, IsStub: false);
                    continue;
                }

                if (SkipsRecords || !(logged.IsApplied || logged.IsStub) || !_query.Concerns(logged.Change)) continue;
                if ((isNew && logged.IsApplied ? Seen.HasPart(stamp, _index) : Seen.Has(stamp, _index)) || IsInFirstView(logged, transaction)) continue;
                found = new FedChange(logged.Change with { Key = new(logged.Change.Key.Span.ToArray()) }, stamp, transaction.Position, logged.IsStub);
            }

            if (double.IsNaN(transaction.Previous) && found is { Change.Kind: ChangeKind.Message }) _loose = _loose.After(transaction, _index - 1);
            if (_index < transaction.Changes.Length) Seen = Seen.Within(stamp, _index - 1);
            else (Seen, Position, Bytes, _index) = (Seen.After(stamp), Math.Max(Position, transaction.Position), Bytes - _waiting.Dequeue().Bytes, 0);
            if (found is not null) return found;
        }

        return null;
    }

    public void Dispose()
    {
        _first?.Dispose();
        (_first, _firstView) = (null, null);
    }

    /// <summary>The log shows a commit a moment after the views do.</summary>
    private void OnEnd()
    {
        if (Environment.TickCount64 - _begun > 200) Dispose();
    }

    private bool Concerns(LoggedTransaction transaction) => transaction.Changes.Any(logged => _query.Concerns(logged.Change));

    private bool IsUnheard(LoggedTransaction transaction) => double.IsNaN(transaction.Previous)
        ? _loose.IsNew(transaction, _index)
        : transaction.Position > Position ? !Seen.HasPart(transaction.Stamp, _index) : !Seen.Has(transaction.Stamp, _index);

    /// <summary>Changes become visible in the order of the log, so the view lacks all that follow the first one it lacks.</summary>
    private bool IsInFirstView(in LoggedChange logged, LoggedTransaction transaction)
    {
        if (_firstView?.Catalog.Find(logged.Change.Table) is not { } table) return false;
        if (transaction.Position <= _shownTo) return true;
        var stamp = transaction.Stamp;
        if (_firstView.ReadRow(table, logged.Change.Key) is { } row && (stamp <= row.Base || FedChange.IsIn(row, stamp))) return true;
        if (logged.IsApplied) Dispose();
        return false;
    }
}

/// <param name="IsStub">The change had no effect when it was logged, perhaps because a comparison had brought it before.</param>
internal readonly record struct FedChange(Change Change, Stamp Stamp, double Position, bool IsStub)
{
    /// <summary>See <see cref="LoggedTransaction.Found"/>.</summary>
    public Row? Found { get; init; }

    public static bool IsIn(Row row, Stamp stamp) =>
        row.Base == stamp || row.Patched.Any(patch => patch.Stamp == stamp) || row.Adds.Any(add => add.Stamp == stamp);
}
