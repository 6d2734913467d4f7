using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;

namespace Harper.Actors.Residency;

/// <summary>
/// Walks through whole records of a spread table. It fetches in batches that grow, so that a short page costs little and a long scan few round trips. A record
/// that cannot be fetched fails the reader only when its turn comes.
/// </summary>
internal sealed class SpreadCursor : IFetchingCursor, IRowCursor
{
    private const int FirstBatch = 32;

    /// <summary>Stands for the row of a record that has moved, and is whole already.</summary>
    private static readonly Row Standing = new(default, Alive: true, Core.Values.EncodedRecord.Empty, [], [], null);

    private readonly SpreadView _view;
    private readonly TableDefinition _table;
    private readonly Places _next;
    private readonly IDisposable? _source;
    private readonly IndexWalk? _walk;
    private readonly Queue<IndexPlace> _places = new();
    private Queue<Entry> _ready = new();
    private Entry _at;
    private GivenKeys? _given;
    private OperationError? _failure;
    private bool _isLast;

    /// <summary>Some record of the last batch did not pass the sieve.</summary>
    private bool _hadMisfits;

    /// <param name="walk">The scan of an index that the places come from; null: only their keys count.</param>
    public SpreadCursor(SpreadView view, TableDefinition table, Places next, IDisposable? source, IndexWalk? walk = null)
    {
        (_view, _table, _next, _source, _walk) = (view, table, next, source, walk);
        view.Lent.Dry = this;
    }

    /// <summary>Gives about so many further places, and says whether they are the last.</summary>
    public delegate Task<(List<IndexPlace> Places, bool AreLast)> Places(int wanted, CancellationToken cancellation);

    public VisibleRecord Current { get; private set; }

    public RecordKey Key => _at.Loan.Key;

    public Row Row => _at.Loan.Seen!;

    /// <inheritdoc cref="RowLoan.IsForCopy"/>
    public bool IsForCopy { get; init; }

    /// <inheritdoc cref="SpreadView.Sieve"/>
    public Sieve? Sieve { get; init; }

    /// <summary>Null: no record can move within the search.</summary>
    public MovedRecords? Moved { get; init; }

    /// <summary>How many records are fetched next.</summary>
    public int Batch { get; set; } = FirstBatch;

    private bool IsDry => _ready.Count == 0 && (_places.Count > 0 || !_isLast);

    public bool MoveNext()
    {
        while (NextRow())
            if (TrySee()) return true;
        return false;
    }

    public async ValueTask<VisibleRecord?> NextAsync(CancellationToken cancellation)
    {
        do
        {
            await RefillAsync(cancellation).ConfigureAwait(false);
            if (!TakeRow()) return null;
        }
        while (!TrySee());
        return Current;
    }

    bool IRowCursor.MoveNext() => NextRow();

    public async Task RefillAsync(CancellationToken cancellation)
    {
        while (IsDry)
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
                if (_view.ReadRow(_table, place.Key) is not { } row) continue;
                loans.TryAdd(place.Key, new RowLoan(place.Key, row) { IsForCopy = IsForCopy });
                _ready.Enqueue(new Entry(place, loans[place.Key]));
                bytes += PartialRow.Weight(row.Value);
            }

            // Sifting costs a round trip, which does not pay for a short answer or where all records are found.
            _failure = await _view.BorrowAsync(_table, [.. loans.Values], _hadMisfits ? Sieve : null, cancellation).ConfigureAwait(false);
            if (Moved is not null) await AddMovedAsync(Moved, _isLast && _places.Count == 0 ? null : upTo, cancellation).ConfigureAwait(false);
            _hadMisfits = false;
            Batch = Math.Min(Batch * 4, HolderQuestion.MaxKeys);
        }

        if (_view.Lent.Dry == this) _view.Lent.Dry = null;
    }

    public void Dispose()
    {
        if (_view.Lent.Dry == this) _view.Lent.Dry = null;
        _source?.Dispose();
    }

    private async Task AddMovedAsync(MovedRecords moved, IndexPlace? upTo, CancellationToken cancellation)
    {
        if (_walk is null)
        {
            var hasChanged = _ready.Any(each => each.Loan.Seen is { } seen && seen.Latest != each.Loan.Own.Latest);
            if (hasChanged) await moved.Earlier.AskAllAsync(cancellation).ConfigureAwait(false);
            await moved.FollowAsync(ReadAsync, cancellation).ConfigureAwait(false);
            return;
        }

        if (_walk.Order is Core.Search.MergedScan { Obstacle: not Core.Search.ScanObstacle.None }) return;
        var strays = new List<PlacedRecord>();
        foreach (var (place, loan, _) in _ready.Where(each => each.Loan is { IsOpen: false, IsRuledOut: false }))
            if (_view.See(_table, loan) is { } record && _walk.PlaceOf(record) != place) strays.Add(new PlacedRecord(place, record));
        if (await moved.LateAsync(strays, upTo, ReadAsync, cancellation).ConfigureAwait(false) is not [_, ..] late) return;
        _ready = new(_ready.Concat(late.Select(each => new Entry(each.Place, new RowLoan(each.Record.Key, Standing), each.Record)))
            .OrderBy(each => each.Place, _walk));
    }

    private async Task<List<VisibleRecord>> ReadAsync(List<RecordKey> keys, CancellationToken cancellation)
    {
        var records = new List<VisibleRecord>();
        using var cursor = _view.Over(_table, keys);
        while (await cursor.NextAsync(cancellation).ConfigureAwait(false) is { } record) records.Add(record);
        return records;
    }

    private bool TrySee()
    {
        var seen = _at.Late ?? _view.See(_table, _at.Loan);
        if (_walk is null && seen is { } listed && Moved is not null) seen = Moved.BesideIndex(listed);
        if (seen is not { } record) return false;

        // A node that is behind may have the record at another place of its index.
        if (_walk is not null && !_at.Loan.IsRuledOut && _at.Late is null && _walk.PlaceOf(record) != _at.Place) return false;
        if (_walk is not null && !_at.Loan.IsRuledOut && !(Moved?.Give(new PlacedRecord(_at.Place, record)) ?? (_given ??= new()).Add(Key))) return false;
        _hadMisfits = _hadMisfits || _at.Loan.IsRuledOut || Sieve?.Passes(record.Record) == false;
        Current = record;
        return true;
    }

    private bool NextRow()
    {
        do
        {
            if (IsDry) _view.Wait(RefillAsync);
            if (!TakeRow()) return false;
        }
        while (_at.Loan.Seen is null);
        if (IsDry) _view.Lent.Dry = this;
        return true;
    }

    private bool TakeRow() => _ready.TryDequeue(out _at) && (_at.Loan.IsOpen ? throw _failure! : true);

    /// <param name="Late">A record that has moved, as it is given at this place.</param>
    private readonly record struct Entry(IndexPlace Place, RowLoan Loan, VisibleRecord? Late = null);
}
