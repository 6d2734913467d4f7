using Harper.Core.Reading;
using Harper.Core.Residency;

namespace Harper.Actors.Residency;

/// <summary>An application's rule for where the records of a table lie (R-SHD-09). It must answer the same on every node.</summary>
/// <param name="Place">Called in the background, on any thread. Null: on every node.</param>
/// <param name="ByKey">The function looks only at the key, so that no record has to be fetched for it.</param>
public sealed record ResidencyFunction(Func<VisibleRecord, CancellationToken, ValueTask<Placement?>> Place, bool ByKey);
