using Harper.Core.Keys;

namespace Harper.Core.Vectors;

/// <summary>
/// The sketches of an index at one moment. They only suggest records: a key may stand here twice, with an earlier vector, or after its record is gone.
/// </summary>
/// <param name="Unsketched">Records that may have changed in ways that the sketches do not show.</param>
internal sealed record Sketches(SketchSpace Space, SketchBlock[] Blocks, int Count, IReadOnlyList<RecordKey> Unsketched)
{
    /// <summary>How many of them may be of vectors that are gone.</summary>
    public long Stale { get; init; }
}
