using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Search;

namespace Harper.Actors.Residency;

internal readonly record struct PlacedRecord(IndexPlace Place, VisibleRecord Record);

/// <summary>
/// Adds the records to the scans of one search that they would miss because these have moved. When a scan comes to a place that a record has left, the record
/// is read by its key. If it now stands where the scan has been, it is given as it was, so the order holds. Used by one thread at a time.
/// </summary>
/// <param name="whole">A union or an order, which scans several times; null: the search has one scan.</param>
internal sealed class MovedRecords(EarlierRecords earlier, AccessPath? whole)
{
    private const long MostBytes = 32 << 20, EntryBytes = 200;

    /// <summary>For each record: a form of it whose place the current scan has yet to reach.</summary>
    private readonly Dictionary<RecordKey, PlacedRecord> _ahead = [];

    /// <summary>The forms that a later scan may need.</summary>
    private readonly Dictionary<RecordKey, List<VisibleRecord>> _forLater = [];
    private IndexWalk? _walk;
    private IndexPlace? _reached;
    private bool _hasEnded;
    private long _bytes;

    /// <summary>Reads the records that exist under these keys, as they are now.</summary>
    public delegate Task<List<VisibleRecord>> Reader(List<RecordKey> keys, CancellationToken cancellation);

    public EarlierRecords Earlier => earlier;

    /// <summary>The records that the last scan of an index has given.</summary>
    public GivenKeys Given { get; private set; } = new();

    /// <summary>Begins the next scan of an index.</summary>
    public MovedRecords Begin(IndexWalk walk)
    {
        (_walk, _reached, _hasEnded, Given) = (walk, null, false, new GivenKeys());
        foreach (var left in _ahead.Values) _bytes -= BytesOf(left.Record);
        _ahead.Clear();
        foreach (var forms in _forLater.Values) forms.ForEach(NoteIfAhead);
        return this;
    }

    /// <summary>The records that belong among those of a batch, in no order.</summary>
    /// <param name="strays">Records that a node has named at a place where they no longer stand.</param>
    /// <param name="upTo">Where the batch ends; null: it is the last.</param>
    /// <exception cref="Core.Operations.OperationError">502: a record cannot be given at its place.</exception>
    public async Task<List<PlacedRecord>> LateAsync(List<PlacedRecord> strays, IndexPlace? upTo, Reader read, CancellationToken cancellation)
    {
        strays.RemoveAll(stray => !IsOwed(stray.Record));

        // Such a record may have moved since the nodes answered.
        if (strays.Exists(stray => _walk!.PlaceOf(stray.Record) is { } place && !IsAhead(place))) await earlier.AskAllAsync(cancellation).ConfigureAwait(false);
        TakeHeard();
        var (due, late) = (TakeDue(upTo), new List<PlacedRecord>());
        foreach (var keys in due.Keys.Chunk(HolderQuestion.MaxKeys))
        {
            var present = await read([.. keys], cancellation).ConfigureAwait(false);
            strays.AddRange(present.Where(IsOwed).Select(record => due[record.Key] with { Record = record }));
        }

        foreach (var stray in strays)
            if (Settle(stray, due, upTo) is { } placed) late.Add(placed);
        (_reached, _hasEnded) = (upTo, upTo is null);
        return late;
    }

    /// <summary>
    /// An order ends with scans of the keys for the records that its index lacks. Returns a record of such a scan as it was while the index was read;
    /// null: the index has given it.
    /// </summary>
    public VisibleRecord? BesideIndex(VisibleRecord record)
    {
        TakeHeard();
        if (whole is not AccessPath.Ordered) return record;
        if (Given.Has(record.Key)) return null;
        if (!_forLater.TryGetValue(record.Key, out var forms) || _walk!.PlaceOf(record) is null) return record;
        return Given.IsFull ? throw earlier.TooMany() : forms[0];
    }

    private static long BytesOf(in VisibleRecord record) => EntryBytes + record.Record.Values.Length;

    private bool IsOwed(VisibleRecord record) => !Given.Has(record.Key) && earlier.MayMatch(record);

    private bool IsAhead(IndexPlace place) =>
        !_hasEnded && (_reached is not { } reached || _walk!.Compare(place, reached) > 0) && (_walk!.Order as MergedScan)?.BreaksOrder(place) != true;

    private bool IsWithin(IndexPlace place, IndexPlace? upTo) => upTo is not { } end || _walk!.Compare(place, end) <= 0;

    /// <summary>Null: the record is given later, or does not belong to this scan.</summary>
    private PlacedRecord? Settle(PlacedRecord stray, Dictionary<RecordKey, PlacedRecord> due, IndexPlace? upTo)
    {
        var record = stray.Record;
        if (_walk!.PlaceOf(record) is not { } place)
        {
            // A union takes the record here if an earlier branch has missed it.
            if (whole is not AccessPath.Union) return null;
            KeepForLater(record);
            return stray;
        }

        if (IsAhead(place) && IsWithin(place, upTo)) return new PlacedRecord(place, record);
        if (IsAhead(place)) NoteIfAhead(record);
        else if (due.TryGetValue(record.Key, out var was)) return was;
        else if (!_ahead.ContainsKey(record.Key) && !Given.IsFull) throw earlier.Refusal("just changed in a record that its replicas do not have yet");
        return null;
    }

    private void TakeHeard()
    {
        foreach (var record in earlier.Take())
        {
            var place = _walk?.PlaceOf(record);
            if (place is null ? whole is not null : whole is AccessPath.Union && _bytes < MostBytes / 2) KeepForLater(record);
            if (place is null) continue;
            if (IsAhead(place.Value)) NoteIfAhead(record);
            else if (Given.IsFull && !Given.AddMoved(record.Key)) throw earlier.TooMany();
        }
    }

    private Dictionary<RecordKey, PlacedRecord> TakeDue(IndexPlace? upTo)
    {
        var due = new Dictionary<RecordKey, PlacedRecord>();
        foreach (var (key, form) in _ahead)
        {
            if (!IsWithin(form.Place, upTo)) continue;
            _ahead.Remove(key);
            _bytes -= BytesOf(form.Record);
            if (!Given.Has(key)) due.Add(key, form);
        }

        return due;
    }

    private void NoteIfAhead(VisibleRecord record)
    {
        if (_walk!.PlaceOf(record) is not { } place || !IsAhead(place)) return;
        if (_ahead.Remove(record.Key, out var older)) _bytes -= BytesOf(older.Record);
        _ahead.Add(record.Key, new PlacedRecord(place, record));
        Count(record);
    }

    private void KeepForLater(VisibleRecord record)
    {
        if (!_forLater.TryAdd(record.Key, [record])) _forLater[record.Key].Add(record);
        Count(record);
    }

    private void Count(in VisibleRecord record)
    {
        if ((_bytes += BytesOf(record)) > MostBytes) throw earlier.TooMany();
    }
}
