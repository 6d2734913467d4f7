using Harper.Core.Keys;
using Harper.Core.Residency;

namespace Harper.Actors.Residency;

/// <summary>The records that a scan of an index has given. Holders answer as of now, so a record whose value has changed may come again further on.</summary>
internal sealed class GivenKeys
{
    /// <summary>So many hashes take about 6 MB.</summary>
    private const int MostKept = 250_000;

    private readonly HashSet<ulong> _hashes = [];

    /// <summary>False: the record was given before.</summary>
    public bool Add(RecordKey key)
    {
        var hash = StableHash.Of(key.Span);
        return _hashes.Count < MostKept ? _hashes.Add(hash) : !_hashes.Contains(hash);
    }
}
