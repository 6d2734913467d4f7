using Harper.Core.Keys;
using Harper.Core.Residency;

namespace Harper.Actors.Residency;

/// <summary>
/// The records that a scan of an index has given, each with the value at which it stood. Holders answer as of now, so a record whose value has changed may
/// come again further on.
/// </summary>
internal sealed class GivenKeys
{
    /// <summary>The first number of hashes takes about 8 MB. Beyond it only records are noted that have moved.</summary>
    private const int MostKept = 250_000, MostWithMoved = 2_000_000;

    private const int NotGiven = 0;

    private readonly Dictionary<ulong, int> _values = [];

    public bool IsFull => _values.Count >= MostKept;

    public bool Has(RecordKey key) => ValueOf(key) != NotGiven;

    public bool HasAtOtherValue(IndexPlace place) => ValueOf(place.Key) is not NotGiven and var value && value != HashOf(place.Value);

    /// <summary>False: the record was given before.</summary>
    public bool Add(RecordKey key, RecordKey value = default)
    {
        var hash = StableHash.Of(key.Span);
        var isNoted = _values.TryGetValue(hash, out var known);
        if (known == NotGiven && (isNoted || !IsFull)) _values[hash] = HashOf(value);
        return known == NotGiven;
    }

    /// <summary>Notes a record that has left a place, so that it is known in any case. False: there is no room.</summary>
    /// <param name="isPassed">The scan has been at that place.</param>
    public bool NoteMoved(IndexPlace left, bool isPassed)
    {
        _values.TryAdd(StableHash.Of(left.Key.Span), isPassed && IsFull ? HashOf(left.Value) : NotGiven);
        return _values.Count <= MostWithMoved;
    }

    private static int HashOf(RecordKey value) => (int)StableHash.Of(value.Span) | 1;

    private int ValueOf(RecordKey key) => _values.GetValueOrDefault(StableHash.Of(key.Span));
}
