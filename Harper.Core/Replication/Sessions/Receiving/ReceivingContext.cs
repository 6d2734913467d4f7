using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Core.Sessions;

/// <summary>The task of a receiving session.</summary>
/// <param name="Peer">The name under which this node dialled the peer.</param>
/// <param name="Filter">The tables that this node may take.</param>
/// <param name="StartTime">The first copy from this peer takes only data that changed after this time (R-SYN-05).</param>
public sealed record ReceivingContext(
    NodeName Self, Guid NodeId, NodeName Peer, DatabaseName Database, TableFilter Filter, double? StartTime, SessionDeadlines Deadlines)
{
    /// <summary>The same for a database that is still empty, whichever peer it is copied from.</summary>
    public double? FirstStartTime { get; init; }

    /// <summary>Null: whole tables pass.</summary>
    internal Edges.RowFilter? Rows { get; init; }

    /// <inheritdoc cref="DatabaseLink.WithheldFrom"/>
    internal TableFilter Withheld { get; init; } = TableFilter.None;

    /// <summary>An edge gives only its own changes, because it has only a part of those of others (rule 48).</summary>
    internal bool IsFromEdge => Rows?.Edge == Peer;

    /// <summary>This node is an edge, and the peer is one of its hubs.</summary>
    internal bool IsFromHub => Rows?.Edge == Self;

    internal bool IsFromLeaf { get; init; }

    public V5Handover Before { get; init; } = V5Handover.None;
}

/// <summary>How long a session waits, in milliseconds.</summary>
/// <param name="Name">For the peer's NODE_NAME.</param>
/// <param name="Progress">For progress while work is pending, between ours.</param>
/// <param name="ProgressOfOriginals">The same towards originals.</param>
/// <param name="Copy">For progress of a copy, when this is less than the limit that holds otherwise.</param>
/// <param name="SilentCopy">An original that was asked for a copy and sends nothing at all for this long has nothing to send: not all say when an empty
/// copy ends.</param>
/// <param name="OwnWritesOfOriginals">An original that was asked for lost writes of this node and sends none for this long has no more of them.</param>
/// <param name="Blobs">For content of blobs, counted from the last piece of any blob. After that the transactions that wait for content are applied without
/// it.</param>
/// <param name="CopyAnswer">For a source that was asked for a copy to begin it. After that another source may be asked.</param>
public sealed record SessionDeadlines(
    double Name = 20_000, double Progress = 60_000, double ProgressOfOriginals = 120_000, double SilentCopy = 10_000, double CopyAnswer = 5_000,
    double OwnWritesOfOriginals = 1_000, double Copy = 300_000, double Blobs = 120_000);
