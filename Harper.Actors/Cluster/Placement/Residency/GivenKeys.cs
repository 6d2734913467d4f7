using Harper.Core.Keys;
using Harper.Core.Residency;

namespace Harper.Actors.Residency;

/// <summary>The records that a scan of an index has given. Holders answer as of now, so a record whose value has changed may come again further on.</summary>
internal sealed class GivenKeys
{
    /// <summary>The first number of hashes takes about 6 MB. Beyond it only records are noted that have moved.</summary>
    private const int MostKept = 250_000, MostWithMoved = 2_500_000;

    private readonly HashSet<ulong> _hashes = [];

    public bool IsFull => _hashes.Count >= MostKept;

    public bool Has(RecordKey key) => _hashes.Contains(StableHash.Of(key.Span));

    /// <summary>False: the record was given before.</summary>
    public bool Add(RecordKey key) => IsFull ? !Has(key) : _hashes.Add(StableHash.Of(key.Span));

    /// <summary>Notes a record that has left a place which the scan has passed. False: there is no room.</summary>
    public bool AddMoved(RecordKey key)
    {
        _hashes.Add(StableHash.Of(key.Span));
        return _hashes.Count <= MostWithMoved;
    }
}
