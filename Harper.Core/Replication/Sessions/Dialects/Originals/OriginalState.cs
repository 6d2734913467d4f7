using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Sessions;

/// <summary>What a receiving session keeps for an original of any version.</summary>
[WrittenBy(typeof(ReceivingFromOriginal))]
internal sealed record OriginalState
{
    /// <summary>
    /// The original announced no table of the database, so the database did not exist there yet. A copy that is asked for on this socket would be empty,
    /// whatever the database holds by then.
    /// </summary>
    public bool WasEmpty { get; init; }

    /// <summary>All tables that the original said the database has, whether they pass or not.</summary>
    public ImmutableHashSet<TableName> Tables { get; init; } = [];

    /// <summary>
    /// When the original was asked for writes of this node that are lost here. Null when it was not asked, has answered, or has had enough time to begin to
    /// send them.
    /// </summary>
    public double? OwnWritesAskedAt { get; init; }

    /// <summary>What the original said last of each table, which shows when it made one again.</summary>
    [WrittenBy(typeof(RemadeTables))]
    public ImmutableDictionary<TableName, TableOfOriginal> TablesSeen { get; init; } = ImmutableDictionary<TableName, TableOfOriginal>.Empty;

    /// <summary>Where the last copy began, or the highest cursor of v5 that was handed to the writer since; 0 when there was none.</summary>
    [WrittenBy(typeof(OriginalCursor))]
    public double CursorAt { get; init; }

    /// <summary>When the original was asked for its time, by this node's clock. Null when it was not asked, or has answered.</summary>
    [WrittenBy(typeof(OriginalClock))]
    public double? ClockAskedAt { get; init; }

    /// <summary>When that question was asked, by the original's clock or by this node's, whichever is earlier. Null until it is answered.</summary>
    [WrittenBy(typeof(OriginalClock))]
    public double? ClockAtCopy { get; init; }
}
