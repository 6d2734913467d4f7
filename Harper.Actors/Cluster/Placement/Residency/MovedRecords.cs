using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Search;
using Harper.Core.Values;

namespace Harper.Actors.Residency;

internal readonly record struct PlacedRecord(IndexPlace Place, VisibleRecord Record);

/// <summary>
/// Adds the records to the scans of one search that they would miss because these have moved. When a scan comes to a place that a record has left, the record
/// is read by its key. If it now stands where the scan has been, it is given as it was, so the order holds. Used by one thread at a time.
/// </summary>
/// <param name="plan">Null: the scan belongs to no search.</param>
internal sealed class MovedRecords(EarlierRecords earlier, SearchPlan? plan)
{
    private const long MostBytes = 32 << 20, MostPassedBytes = 8 << 20, EntryBytes = 200;

    /// <summary>For each record: a form of it whose place the current scan has yet to reach.</summary>
    private readonly Dictionary<RecordKey, PlacedRecord> _ahead = [];

    /// <summary>The forms that a later scan of a union or an order may need.</summary>
    private readonly Dictionary<RecordKey, List<VisibleRecord>> _forLater = [];

    /// <summary>The last forms whose places the scan had passed. A scan of ties may come to those again.</summary>
    private readonly Queue<VisibleRecord> _passed = new();

    /// <summary>The branches of a union that have ended. They are kept only while an <see cref="EarlierReplica"/> is asked.</summary>
    private readonly List<(IndexWalk Walk, GivenKeys Given)> _ended = [];
    private GivenKeys _given = new();
    private IndexWalk? _walk;
    private IndexPlace? _reached;
    private bool _hasEnded;
    private long _bytes, _passedBytes;

    /// <summary>The last scan of ties, which gives all records with one value in the place of this scan; and the scan to which one of ties belongs.</summary>
    private MovedRecords? _ties, _outer;

    /// <summary>Reads the records that exist under these keys, as they are now.</summary>
    public delegate Task<List<VisibleRecord>> Reader(List<RecordKey> keys, CancellationToken cancellation);

    public EarlierRecords Earlier => earlier;

    /// <summary>Begins the next scan of an index. In a search that takes its order from the index, each but the first is one of ties.</summary>
    public MovedRecords Begin(IndexWalk walk)
    {
        if (_walk is not null && plan?.Order is not null)
        {
            _ties = new MovedRecords(earlier, plan: null) { _walk = walk, _outer = this };
            foreach (var form in _passed.Concat(_ahead.Values.Select(each => each.Record))) _ties.NoteIfAhead(form);
            return _ties;
        }

        if (_walk is not null && earlier.HasEarlierReplicas) _ended.Add((_walk, _given));
        (_walk, _reached, _hasEnded, _given) = (walk, null, false, new GivenKeys());
        foreach (var left in _ahead.Values) _bytes -= BytesOf(left.Record);
        _ahead.Clear();
        foreach (var form in _forLater.Values.SelectMany(forms => forms)) NoteIfAhead(form);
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
        if (strays.Exists(stray => _walk!.PlaceOf(stray.Record) is { } place ? !IsAhead(place) : _outer is not null))
            await earlier.AskAllAsync(cancellation).ConfigureAwait(false);
        await (_outer ?? this).FollowAsync(read, cancellation).ConfigureAwait(false);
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

    /// <summary>Takes what the replicas have told. One of an earlier version names only the keys, so its records cannot be given as they were.</summary>
    /// <exception cref="Core.Operations.OperationError">502: such a record now stands where the search has been.</exception>
    public async Task FollowAsync(Reader read, CancellationToken cancellation)
    {
        TakeHeard();
        foreach (var keys in earlier.TakeChanged().Chunk(HolderQuestion.MaxKeys))
        {
            foreach (var record in await read([.. keys], cancellation).ConfigureAwait(false))
            {
                if (!IsOwed(record) || _ahead.ContainsKey(record.Key) || _ended.Exists(branch => branch.Given.Has(record.Key))) continue;
                if (_walk?.PlaceOf(record) is null && _ended.TrueForAll(branch => branch.Walk.PlaceOf(record) is null)) continue;
                if (_ties?.NoteIfAhead(record) != true && !NoteIfAhead(record) && !earlier.IsAsCreated(record))
                    throw earlier.Refusal("changed on a replica that is not upgraded yet");
            }
        }
    }

    /// <summary>Called for each record as the scan of an index gives it. False: the search has had it before.</summary>
    public bool Give(PlacedRecord found)
    {
        var (place, record) = found;

        // The reader drops the ties that this scan brings after their own scan.
        if (IsTie(place)) return !_given.Has(record.Key);
        if (_outer is not null && _outer._given.HasAtOtherValue(place)) return false;
        if (_outer is not null && RecordReader.TryFind(record.Record, _walk!.Attribute, out var value) && SortPlaces.Of(value) == SortPlace.Single)
            _outer._given.Add(record.Key, place.Value);
        return _given.Add(record.Key, place.Value);
    }

    /// <summary>
    /// An order ends with scans of the keys for the records that its index lacks. Returns a record of such a scan as it was while the index was read;
    /// null: the index has given it.
    /// </summary>
    public VisibleRecord? BesideIndex(VisibleRecord record)
    {
        TakeHeard();
        if (plan?.Path is not AccessPath.Ordered) return record;
        if (_given.Has(record.Key)) return null;
        if (!_forLater.TryGetValue(record.Key, out var forms) || _walk!.PlaceOf(record) is null) return record;
        return _given.IsFull ? throw earlier.TooMany() : forms[0];
    }

    /// <summary>Whether the plan that takes over from a scan that was given up must leave a record out.</summary>
    /// <exception cref="Core.Operations.OperationError">502: the record may have moved to where the scan has been.</exception>
    public bool IsDoneWith(in VisibleRecord record, MergedScan scan)
    {
        if (_given.Has(record.Key)) return true;
        if (!scan.HasGiven(record) || (plan?.Path is AccessPath.Merged { IsOrder: false } && !_given.IsFull)) return false;
        var mayHaveMoved = _ahead.ContainsKey(record.Key) || earlier.IsNew(record);
        return mayHaveMoved ? throw earlier.Refusal("changed while the replicas could not go on in its index") : true;
    }

    private static long BytesOf(in VisibleRecord record) => EntryBytes + record.Record.Values.Length;

    private bool IsOwed(VisibleRecord record) => !_given.Has(record.Key) && earlier.MayMatch(record);

    private bool IsTie(IndexPlace place) => _ties?._walk!.Range.From is { } value && value.Span.SequenceEqual(place.Value.Span);

    private bool IsAhead(IndexPlace place) => !_hasEnded && !IsTie(place) && (_reached is not { } reached || _walk!.Compare(place, reached) > 0)
        && (_walk!.Order as MergedScan)?.BreaksOrder(place) != true;

    private bool IsWithin(IndexPlace place, IndexPlace? upTo) => upTo is not { } end || _walk!.Compare(place, end) <= 0;

    /// <summary>Null: the record is given later, or does not belong to this scan.</summary>
    private PlacedRecord? Settle(PlacedRecord stray, Dictionary<RecordKey, PlacedRecord> due, IndexPlace? upTo)
    {
        var (record, place) = (stray.Record, _walk!.PlaceOf(stray.Record));
        if (place is { } ahead && IsAhead(ahead))
        {
            if (IsWithin(ahead, upTo)) return new PlacedRecord(ahead, record);
            NoteIfAhead(record);
            return null;
        }

        if (place is null && plan?.Path is AccessPath.Union)
        {
            // The union takes the record here if an earlier branch has missed it.
            KeepForLater(record);
            return stray;
        }

        if (place is null && _outer?.Gives(stray) != false) return null;
        if (due.TryGetValue(record.Key, out var was)) return was;
        return _ahead.ContainsKey(record.Key) || (_outer ?? this)._given.IsFull ? null
            : throw earlier.Refusal("just changed in a record that its replicas do not have yet");
    }

    /// <summary>Whether this scan has given, or will give, a record that has left the ties.</summary>
    private bool Gives(PlacedRecord left) => _given.Has(left.Record.Key) ? _given.HasAtOtherValue(left.Place)
        : _walk!.PlaceOf(left.Record) is null || NoteIfAhead(left.Record);

    private void TakeHeard()
    {
        foreach (var record in earlier.Take())
        {
            var place = _walk?.PlaceOf(record);

            // A form with a place in this branch is seldom needed by a later one, so it may take only half of the room.
            var mayBeNeeded = place is null ? plan?.Path is AccessPath.Union or AccessPath.Ordered : plan?.Path is AccessPath.Union && _bytes < MostBytes / 2;
            if (mayBeNeeded) KeepForLater(record);
            if (place is not { } left) continue;
            if (!_given.NoteMoved(left, isPassed: !IsAhead(left))) throw earlier.TooMany();
            _ties?.NoteIfAhead(record);
            if (NoteIfAhead(record) || plan?.Order is null) continue;
            _passed.Enqueue(record);
            for (_passedBytes += BytesOf(record); _passedBytes > MostPassedBytes;) _passedBytes -= BytesOf(_passed.Dequeue());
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
            if (!_given.Has(key) && !IsTie(form.Place)) due.Add(key, form);
        }

        return due;
    }

    private bool NoteIfAhead(VisibleRecord record)
    {
        if (_walk!.PlaceOf(record) is not { } place || !IsAhead(place)) return false;
        if (_ahead.Remove(record.Key, out var older)) _bytes -= BytesOf(older.Record);
        _ahead.Add(record.Key, new PlacedRecord(place, record));
        if (!_given.NoteMoved(place, isPassed: false)) throw earlier.TooMany();
        Count(record);
        return true;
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
