namespace Harper.Core.Wire.Data;

/// <summary>
/// The form of a data message, told by its first byte. Messages of originals begin with a time, whose first byte is 0x42 for every date that matters. The lower
/// values are ours and are only sent to nodes that announced them.
/// </summary>
public enum MessageForm : byte
{
    /// <summary>Several transactions: <see cref="WireCapabilities.Batches"/>.</summary>
    Batch = 0x01,

    /// <summary>A piece of a batch: <see cref="WireCapabilities.Parts"/>.</summary>
    Part = 0x02,

    /// <summary>One transaction, as all nodes understand it. Any other value below 0x80 is the beginning of a time too.</summary>
    Transaction = 0x42,
}

/// <summary>What a section of a batch holds.</summary>
public enum SectionKind : byte
{
    Transaction = 0,
    CopiedRows = 1,

    /// <summary>A transaction that was set aside at the source of a copy.</summary>
    Held = 2,

    /// <summary>Content of a blob. The transaction that refers to the blob comes after it.</summary>
    Blob = 3,

    /// <summary>Rows of tables with a filter on rows, which enter, leave or are copied.</summary>
    FilteredRows = 4,

    /// <summary>A part of a snapshot, which stands for the rows of a copy.</summary>
    Snapshot = 5,
}
