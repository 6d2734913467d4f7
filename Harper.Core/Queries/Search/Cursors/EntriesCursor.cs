using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Storage;

namespace Harper.Core.Search;

/// <summary>Returns the records of some stretches in the order of their entries, and passes over those that are only skipped or counted.</summary>
internal sealed class EntriesCursor(AccessPath.Entries path, bool descending, bool turnsTies) : IPacedCursor
{
    /// <summary>A step backwards costs about twice as much as one forwards.</summary>
    private const double FarShare = 0.7;

    private readonly IStoreCursor _cursor = path.Parts[0].Family == Family.Rows ? path.Store.Snapshot.LiveRows() : path.Store.Snapshot.Cursor(Family.Index);
    private readonly IEnumerator<Stretch>? _sequence = path.Sequence?.GetEnumerator();
    private RowFetcher? _rows;
    private EntryWalk? _walk;
    private KeyList? _expired;
    private int _part = -1;
    private bool _knowsExpired;
    private VisibleRecord _current;

    /// <summary>How many records remain to be passed on the way back from the end.</summary>
    private long _back;

    public VisibleRecord Current => _current;

    public long Entries { get; private set; }

    public ReadOnlySpan<byte> Entry => _walk!.Entry;

    public bool IsIndexAlone => path.Cover is not null;

    private bool IsOfRows => path.Parts[0].Values == 0;

    public bool MoveNext()
    {
        if (!Step()) return false;
        if (path.Cover is { } cover) _current = IsSeen() ? cover.Of(_walk!.Entry) : default;
        else (_rows ??= new RowFetcher(path.Store)).TryRead(_walk!.Key, out _current);
        return true;
    }

    /// <summary>Passes over some of the records that are to be skipped, and takes them off the number. False: there are no more records.</summary>
    public bool Skip(ref long records)
    {
        if (_part < 0 && path.IsComplement) records -= path.Store.StoredCount();
        if (_part < 0 && path.IsWhole && !descending && !turnsTies && records > path.Store.Rows * FarShare && Expired() is { } expired)
        {
            var all = path.Store.StoredCount() - expired.Count;
            if (records >= all)
            {
                records -= all;
                return false;
            }

            (_part, _back, _walk) = (0, all - records, new EntryWalk(_cursor, path.Parts[0], descending: true));
        }

        for (var steps = 0; steps < 64 && records > 0; steps++)
        {
            if (!Step()) return false;
            if (!IsSeen()) continue;
            if (_back == 0) records -= path.IsComplement ? -1 : 1;
            else if (--_back == 0) (records, _walk) = (0, new EntryWalk(_cursor, path.Parts[0] with { From = _walk!.Entry.ToArray() }));
        }

        return true;
    }

    public void Dispose()
    {
        _rows?.Dispose();
        _sequence?.Dispose();
        _cursor.Dispose();
    }

    private bool Step()
    {
        while (_walk?.MoveNext() != true)
        {
            _walk = null;
            _part++;
            if (!(_sequence?.MoveNext() ?? _part < path.Parts.Length)) return false;
            var part = _sequence?.Current ?? path.Parts[_part];
            _walk = part.IsPoint ? new EntryWalk(_cursor, part, descending ^ turnsTies) : new EntryWalk(_cursor, part, descending, turnsTies);
        }

        Entries++;
        return true;
    }

    private bool IsSeen()
    {
        if (IsOfRows)
        {
            return RowCodec.IsPlainlySeen(_cursor.Value)
                || (RowCodec.Read(_cursor.Value.ToArray(), path.Store.Names) is { IsPassing: false } row && row.IsSeen(path.Store.Now));
        }

        if (!path.MayExpire) return true;
        return Expired() is { } expired
            ? expired.Count == 0 || expired.IndexOf(_walk!.Key) < 0
            : (_rows ??= new RowFetcher(path.Store)).TryRead(_walk!.Key, out _);
    }

    private KeyList? Expired()
    {
        if (!_knowsExpired) (_knowsExpired, _expired) = (true, path.Store.Expired());
        return _expired;
    }
}
