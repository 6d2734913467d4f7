using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;

namespace Harper.Actors.Residency;

/// <summary>Walks through whole records of a spread table. A record that cannot be fetched fails the reader only when its turn comes.</summary>
internal sealed class SpreadCursor : BatchCursor<SpreadCursor.Entry>, IRowCursor
{
    /// <summary>Stands for the row of a record that has moved, and is whole already.</summary>
    private static readonly Row Standing = new(default, Alive: true, Core.Values.EncodedRecord.Empty, [], [], null);

    private readonly TableDefinition _table;
    private readonly Places _next;
    private readonly IDisposable? _source;
    private readonly IndexWalk? _walk;
    private readonly Queue<IndexPlace> _places = new();
    private Entry _at;
    private GivenKeys? _given;
    private OperationError? _failure;
    private bool _isLast;

    /// <summary>Some record of the last batch did not pass the sieve.</summary>
    private bool _hadMisfits;

    /// <param name="walk">The scan of an index that the places come from; null: only their keys count.</param>
    public SpreadCursor(SpreadView view, TableDefinition table, Places next, IDisposable? source, IndexWalk? walk = null) : base(view) =>
        (_table, _next, _source, _walk) = (table, next, source, walk);

    /// <summary>Gives about so many further places, and says whether they are the last.</summary>
    public delegate Task<(List<IndexPlace> Places, bool AreLast)> Places(int wanted, CancellationToken cancellation);

    public RecordKey Key => _at.Loan.Key;

    public Row Row => _at.Loan.Seen!;

    /// <inheritdoc cref="RowLoan.IsForCopy"/>
    public bool IsForCopy { get; init; }

    /// <inheritdoc cref="SpreadView.Sieve"/>
    public Sieve? Sieve { get; init; }

    /// <summary>Null: no record can move within the search.</summary>
    public MovedRecords? Moved { get; init; }

    protected override bool HasMoreBatches => _places.Count > 0 || !_isLast;

    bool IRowCursor.MoveNext()
    {
        while (TryTake(out var entry))
            if (MoveTo(entry)) return true;
        return false;
    }

    protected override async Task FetchAsync(CancellationToken cancellation)
    {
        while (NeedsRefill)
        {
            if (_places.Count == 0)
            {
                (var places, _isLast) = await _next(Batch, cancellation).ConfigureAwait(false);
                places.ForEach(_places.Enqueue);
            }

            var (loans, upTo) = (new Dictionary<RecordKey, RowLoan>(), default(IndexPlace?));
            for (var bytes = 0L; loans.Count < Batch && bytes < SpreadTable.BatchBytes && _places.TryDequeue(out var place);)
            {
                upTo = place;
                if (View.ReadRow(_table, place.Key) is not { } row) continue;
                loans.TryAdd(place.Key, new RowLoan(place.Key, row) { IsForCopy = IsForCopy });
                Ready.Enqueue(new Entry(place, loans[place.Key]));
                bytes += PartialRow.Weight(row.Value);
            }

            // Sifting costs a round trip, which does not pay for a short answer or where all records are found.
            _failure = await View.BorrowAsync(_table, [.. loans.Values], _hadMisfits ? Sieve : null, cancellation).ConfigureAwait(false);
            if (Moved is not null) await AddMovedAsync(Moved, _isLast && _places.Count == 0 ? null : upTo, cancellation).ConfigureAwait(false);
            _hadMisfits = false;
            Batch = Math.Min(Batch * Growth, HolderQuestion.MaxKeys);
        }
    }

    public override void Dispose()
    {
        base.Dispose();
        _source?.Dispose();
    }

    private async Task AddMovedAsync(MovedRecords moved, IndexPlace? upTo, CancellationToken cancellation)
    {
        if (_walk is null)
        {
            var hasChanged = Ready.Any(each => each.Loan.Seen is { } seen && seen.Latest != each.Loan.Own.Latest);
            if (hasChanged) await moved.Earlier.AskAllAsync(cancellation).ConfigureAwait(false);
            await moved.FollowAsync(ReadAsync, cancellation).ConfigureAwait(false);
            return;
        }

        if (_walk.Order is Core.Search.MergedScan { Obstacle: not Core.Search.ScanObstacle.None }) return;
        var strays = new List<PlacedRecord>();
        foreach (var (place, loan, _) in Ready.Where(each => each.Loan is { IsOpen: false, IsRuledOut: false }))
            if (View.See(_table, loan) is { } record && _walk.PlaceOf(record) != place) strays.Add(new PlacedRecord(place, record));
        if (await moved.LateAsync(strays, upTo, ReadAsync, cancellation).ConfigureAwait(false) is not [_, ..] late) return;
        Ready = new(Ready.Concat(late.Select(each => new Entry(each.Place, new RowLoan(each.Record.Key, Standing), each.Record)))
            .OrderBy(each => each.Place, _walk));
    }

    private async Task<List<VisibleRecord>> ReadAsync(List<RecordKey> keys, CancellationToken cancellation)
    {
        var records = new List<VisibleRecord>();
        using var cursor = View.Over(_table, keys);
        while (await cursor.NextAsync(cancellation).ConfigureAwait(false) is { } record) records.Add(record);
        return records;
    }

    protected override VisibleRecord? RecordOf(Entry entry)
    {
        if (!MoveTo(entry)) return null;
        var seen = _at.Late ?? View.See(_table, _at.Loan);
        if (_walk is null && seen is { } listed && Moved is not null) seen = Moved.BesideIndex(listed);
        if (seen is not { } record) return null;

        // A node that is behind may have the record at another place of its index.
        if (_walk is not null && !_at.Loan.IsRuledOut && _at.Late is null && _walk.PlaceOf(record) != _at.Place) return null;
        if (_walk is not null && !_at.Loan.IsRuledOut && !(Moved?.Give(new PlacedRecord(_at.Place, record)) ?? (_given ??= new()).Add(Key))) return null;
        _hadMisfits = _hadMisfits || _at.Loan.IsRuledOut || Sieve?.Passes(record.Record) == false;
        return record;
    }

    /// <returns>Whether the entry has a row.</returns>
    private bool MoveTo(Entry entry)
    {
        _at = entry;
        return entry.Loan.IsOpen ? throw _failure! : entry.Loan.Seen is not null;
    }

    /// <param name="Late">A record that has moved, as it is given at this place.</param>
    internal readonly record struct Entry(IndexPlace Place, RowLoan Loan, VisibleRecord? Late = null);
}
