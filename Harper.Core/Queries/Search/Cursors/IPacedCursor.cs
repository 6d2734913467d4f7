using Harper.Core.Reading;

namespace Harper.Core.Search;

/// <summary>A cursor that may work long between two records. It then moves to a record without a key now and then, so that its reader can pause.</summary>
internal interface IPacedCursor : IRecordCursor
{
    /// <summary>The entries that it has walked.</summary>
    long Entries { get; }
}
