using Harper.Core.Transactions;

namespace Harper.Core.Json;

/// <summary>How records of one table are read from JSON.</summary>
public sealed record JsonRecordOptions
{
    /// <summary>The attribute whose place in the record is reported; null: none.</summary>
    public string? PrimaryKey { get; init; }

    /// <summary>
    /// The name of the slot for the updated time at the end of each record; null: there is none. The time is filled in when the record is committed, and a
    /// client's own attribute with this name is left out.
    /// </summary>
    public string? UpdatedTime { get; init; }

    /// <summary>The name of the slot for the created time, the last value of each record; null: there is none.</summary>
    public string? CreatedTime { get; init; }

    /// <summary>Which of the slots are dates instead of numbers.</summary>
    public TimeSlots Dates { get; init; }

    public IAttributePolicy? Policy { get; init; }
}
