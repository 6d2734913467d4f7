using System.Collections.Immutable;

namespace Harper.Core.BulkLoad;

/// <summary>Some records as a JSON array, ready to be written as one transaction.</summary>
public readonly record struct RecordBatch(ReadOnlyMemory<byte> Json, int Count)
{
    /// <summary>The line of the file on which each record begins; empty: not known.</summary>
    public ImmutableArray<int> Lines { get; init; } = [];

    /// <summary>Lines among these records that were refused, with the reasons.</summary>
    public ImmutableArray<RefusedLine> Refused { get; init; } = [];
}
