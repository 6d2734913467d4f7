using Harper.Core.Reading;

namespace Harper.Actors.Data;

/// <summary>The records under some keys, in the order of those keys.</summary>
internal interface IKeyLookup : IDisposable
{
    /// <summary>
    /// Call it once for each key. As many calls give null as there are keys without a record, but not in their places: for a, b and c without b, the answers
    /// may be a, c and null.
    /// </summary>
    ValueTask<VisibleRecord?> NextAsync(CancellationToken cancellation);
}
