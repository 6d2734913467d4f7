using Harper.Core.Keys;
using Harper.Core.Records;

namespace Harper.Core.Routing;

/// <param name="Holders">See <see cref="Layout.HashOfHolders"/>.</param>
internal readonly record struct Arrival(RecordKey Key, ulong Holders);

/// <summary>
/// The rows that have come to this node's share of a scattered table, until its keeper has asked all nodes about them (rule 44). Of two rows of one key in
/// different places, the later is such a row, whatever has brought it. Safe for any thread.
/// </summary>
internal sealed class Arrivals
{
    private const int MostBytes = 128 << 10, BytesOfEntry = 16, MostTaken = 1000;

    private readonly Lock _lock = new();
    private readonly Queue<(Arrival Arrival, double Position)> _listed = new();

    /// <summary>The rows that were handed over. No entry of the log leads the keeper to them.</summary>
    private readonly HashSet<RecordKey> _taken = [];

    /// <summary>The log up to here has rows that are not listed; null: it has none.</summary>
    private double? _unlistedTo = 0;

    /// <summary>Rows were handed over that only their givers know of: before the start, or when the list was full.</summary>
    private bool _hasForgotten = true;
    private double _clearedAt = double.NegativeInfinity, _doubtedAt = double.NegativeInfinity;
    private int _bytes;

    /// <summary>Some row has moved here, was handed over, or has found no room in the list.</summary>
    public bool IsInDoubt
    {
        get
        {
            lock (_lock) return _unlistedTo is not null || _taken.Count > 0;
        }
    }

    public bool IsEmpty
    {
        get
        {
            lock (_lock) return !IsInDoubt && _listed.Count == 0;
        }
    }

    /// <summary>Called with each row that a commit stores, before readers see it.</summary>
    /// <param name="position">The head of the log after the commit.</param>
    public void Note(Layout layout, RecordKey key, Row? stored, Row? current, double position)
    {
        if (!Counts(current)) return;
        var (holders, isNew) = (layout.HashOfHolders(key, current), !Counts(stored));
        if (!isNew && holders == layout.HashOfHolders(key, stored)) return;
        lock (_lock)
        {
            if (isNew && _bytes < MostBytes)
            {
                _listed.Enqueue((new Arrival(new RecordKey(key.Span.ToArray()), holders), position));
                _bytes += BytesOfEntry + key.Length;
            }
            else _unlistedTo = Math.Max(_unlistedTo ?? position, position);
        }

        static bool Counts(Row? row) => row is { HasValues: true, IsPassing: false };
    }

    public void NoteTaken(RecordKey key)
    {
        lock (_lock)
        {
            if (_taken.Count < MostTaken) _taken.Add(new RecordKey(key.Span.ToArray()));
            else (_hasForgotten, _unlistedTo) = (true, _unlistedTo ?? 0);
        }
    }

    public List<RecordKey> Taken()
    {
        lock (_lock) return [.. _taken];
    }

    /// <summary>Null: see <see cref="IsInDoubt"/>.</summary>
    public TwinCheck? Read(double now)
    {
        lock (_lock) return IsInDoubt ? null : new TwinCheck(now - _doubtedAt, now - _clearedAt, [.. _listed.Select(each => each.Arrival)]);
    }

    public void ClearTaken(IEnumerable<RecordKey> keys, double now)
    {
        lock (_lock)
            foreach (var key in keys)
                if (_taken.Remove(key)) _doubtedAt = now;
    }

    /// <summary>The keeper has put every row in place up to a position.</summary>
    /// <param name="areAllPresent">A giver that is away cannot answer for the hand-overs that this node has forgotten.</param>
    public void Clear(double placedTo, double head, bool areAllPresent, double now)
    {
        lock (_lock)
        {
            if (_hasForgotten && !areAllPresent) return;
            if (_hasForgotten) (_unlistedTo, _hasForgotten) = (Math.Max(_unlistedTo ?? head, head), false);
            if (_unlistedTo <= placedTo) (_unlistedTo, _doubtedAt) = (null, now);
            while (_listed.TryPeek(out var oldest) && oldest.Position <= placedTo)
                (_bytes, _clearedAt) = (_bytes - BytesOfEntry - _listed.Dequeue().Arrival.Key.Length, now);
        }
    }
}
