using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Positions;

namespace Harper.Core.Sessions;

/// <summary>
/// None ──request──► Asked ──COPY_START──► Running ──COPY_COMPLETE──► Ending ──durable──► None. Each request begins again, at None or at Asked.
/// </summary>
internal enum CopyStage : byte
{
    None,

    /// <summary>The coordinator allowed a copy, and the last request asked for it.</summary>
    Asked,

    Running,

    /// <summary>The end of the copy was handed to the writer and is not durable yet.</summary>
    Ending,
}

/// <summary>The copy that a receiving session asked for last.</summary>
[WrittenBy(typeof(ReceivingCopy))]
internal sealed record CopyState
{
    /// <summary>Running or Ending while the session's phase is Copying. In any other phase but Ended it is None or Asked.</summary>
    public CopyStage Stage { get; init; }

    /// <summary>The number of the last request for a copy. A copy that begins with another number was asked for earlier, or not at all.</summary>
    public int Number { get; init; }

    /// <summary>When the last request was sent, for a copy or not.</summary>
    public double AskedAt { get; init; }

    /// <summary>An operator asked for it, so it is asked for again when the source does not answer.</summary>
    public bool IsResync { get; init; }

    /// <summary>The copy leaves out rows that did not change after this time.</summary>
    public double? Since { get; init; }

    /// <summary>The cursor from which the copy should resume. Only at Asked: it is compared with the COPY_START that answers.</summary>
    public CopyCursor? Resumes { get; init; }

    /// <summary>The copy as of the last chunk that was handed to the writer. Not null at Running and at Ending, and only then.</summary>
    public CopyCursor? Cursor { get; init; }

    /// <summary>
    /// The position of the source's log that the end of the copy confirms. Null for a resumed copy, whose start position may belong to another node's
    /// log: only the stream brings this source's changes to the rows that were copied earlier.
    /// </summary>
    public double? Confirms { get; init; }

    /// <summary>The row that the last message ended with. It is complete for sure only once another row follows, so the cursor stays before it.</summary>
    public (TableName Table, RecordKey Key)? LastRow { get; init; }

    /// <summary>Where the copy stood some seconds ago, and how many rows the source has. Used to show progress.</summary>
    public CopyMeasure? Measure { get; init; }

    /// <summary>The tables that the peer had confirmed of this node when the copy was asked for.</summary>
    public TableFilter Given { get; init; } = TableFilter.None;

    /// <summary>How many copies this session brought to their end.</summary>
    public int Completed { get; init; }

    /// <summary>A copy has ended on this socket, and the dialect <see cref="ReceivingDialect.CopiesOnce"/>.</summary>
    public bool IsDone { get; init; }

    /// <summary>The last request allowed a snapshot in place of the rows.</summary>
    public bool AcceptsSnapshot { get; init; }

    /// <summary>The last copy that the peer has begun is not the one that this node waits for, so its data is discarded.</summary>
    public bool IsIgnoring { get; init; }

    /// <summary>What has come of that snapshot. Null unless the stage is Running, and once the source sends rows after all.</summary>
    public Snapshots.SnapshotProgress? Snapshot { get; init; }

    public bool HasTurn => Stage != CopyStage.None;
}
