using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;

namespace Harper.Core.Sessions;

/// <summary>What a sending session streams: which entries of the log, and from where.</summary>
/// <param name="After">The log is read strictly after this position.</param>
/// <param name="Starts">Origin → where it starts: a version when <paramref name="ByVersion"/>, else a position of this log.</param>
/// <param name="ByVersion">True between ours: an origin's changes above a version are sent (rule 12). False: entries above a position are.</param>
/// <param name="OnlyStarts">True: only origins that the request names are sent. False: every origin that is not excluded, from 0 when it is not
/// named.</param>
/// <param name="Ends">Origin → the last position to send, for entries of the request that had an end.</param>
public sealed record SendPlan(
    double After, ImmutableDictionary<NodeName, double> Starts, bool ByVersion, bool OnlyStarts, ImmutableHashSet<NodeName> Excluded,
    ImmutableDictionary<NodeName, double> Ends, TableFilter Filter)
{
    /// <summary>The stream states this position even if the log has no entry there, because of a trim or a copy to this node.</summary>
    public double Reaches { get; init; }

    /// <inheritdoc cref="SentMessages.HeardTo"/>
    internal ImmutableDictionary<NodeName, double>? HeardTo { get; init; }

    /// <summary>An original has this node's changes for so long beyond their start, so the log need not reach back further.</summary>
    internal double OwnOverlapMs { get; init; }

    /// <summary>
    /// The position up to which a peer that asks by vector has the entries without order, from this log or from the copy before this stream. To send one
    /// again could bring back a row whose tombstone is purged.
    /// </summary>
    internal double Passed { get; init; }

    /// <inheritdoc cref="ReplicationPositions.RecoveredAt"/>
    internal double RecoveredAt { get; init; }

    /// <summary>Original → the position in its log after which the peer lacks its messages, whatever the peer has confirmed.</summary>
    internal ImmutableDictionary<NodeName, double> MessagesAfter { get; init; } = [];

    /// <summary>An original asks for nodes only, so it gets what the cluster has decided together with the changes of this node (rule 39).</summary>
    internal NodeName? Carrier { get; init; }

    /// <summary>Tells the leaves and edges whose changes go that way too, because the original cannot ask them; null: none.</summary>
    internal Predicate<NodeName>? Carries { get; init; }

    /// <summary>Null: whole tables pass.</summary>
    internal Edges.RowFilter? Rows { get; init; }

    /// <summary>This node, if it is the peer's edge and so gives only its own changes (rule 48).</summary>
    internal NodeName? OnlyOrigin { get; init; }

    /// <summary>With a filter on rows: the version up to which the peer had this node's changes before any copy.</summary>
    internal double OwnStart { get; init; }

    /// <summary>The versions above <see cref="OwnStart"/> that the peer has too. Their rows may have been deleted and purged there.</summary>
    internal (double After, double UpTo) OwnAtPeer { get; init; }

    /// <summary>Up to this position the peer has the rows of filtered tables, by what it has confirmed or by the copy before this stream.</summary>
    internal double RowsAfter { get; init; }

    /// <summary>The position up to which an edge says it has applied this hub's log. After a rollback, that includes entries which the hub has lost.</summary>
    internal double AppliedByEdge { get; init; }

    public bool Wants(NodeName origin) =>
        !Excluded.Contains(origin) && (OnlyOrigin is null || OnlyOrigin == origin) && (!OnlyStarts || Starts.ContainsKey(AskedAs(origin)));

    /// <summary>
    /// The tables that the peer follows by position, because no vector tells what this hub has of them: an edge its rows, and any other node what this hub
    /// has taken from edges (rules 49, 51).
    /// </summary>
    internal TableFilter ByPosition(ReplicationPositions positions) => !ByVersion || OnlyOrigin is not null ? TableFilter.None
        : (Rows?.Limited(toEdge: true) ?? TableFilter.Only(positions.FiltersOfEdges.Where(rows => Wants(rows.Edge)).SelectMany(rows => rows.Tables).Distinct()))
            .And(Filter);

    /// <summary>The name under which a request asks for the changes of an origin.</summary>
    internal NodeName AskedAs(NodeName origin) =>
        Carrier is { } carrier && (AgreedOrigin.Is(origin) || (!Starts.ContainsKey(origin) && Carries?.Invoke(origin) == true)) ? carrier : origin;
}

/// <summary>A base copy and the stream that follows it.</summary>
/// <param name="Start">Where the walk begins: after this key of this table.</param>
/// <param name="Vector">The rows are complete up to this vector, which is fixed before the walk (rule 21).</param>
/// <param name="StartPosition">The position of this log at that moment.</param>
/// <param name="Then">What is streamed after the copy.</param>
/// <param name="KeepAfter">The log is kept from this position on while the copy lives.</param>
public sealed record CopyPlan(
    CopyPlace Start, ImmutableDictionary<NodeName, double> Vector, double StartPosition, SendPlan Then, double KeepAfter)
{
    /// <summary>Why this node lacked rows when the vector was fixed.</summary>
    internal Positions.MissingCause Lacks { get; init; }

    /// <summary>
    /// Of the tables that are streamed afterwards, only these are copied, because the peer follows the others already (rule 20). Null: all are copied.
    /// </summary>
    public TableFilter? Only { get; init; }

    /// <summary>Null: the next chunk has no rows of other nodes.</summary>
    internal Routing.CopiedPages? Pages { get; init; }

    /// <summary>The tables that are walked.</summary>
    public TableFilter Filter => Only ?? Then.Filter;

    /// <summary>The number of the request that the copy answers (<see cref="Wire.Control.CopyResume.Number"/>); null when the copy is sent unasked.</summary>
    public int? Answers { get; init; }

    /// <summary>Not null: a snapshot may be sent in place of the rows.</summary>
    internal Snapshots.SnapshotRequest? Snapshot { get; init; }

    /// <summary>Rows whose last change is not newer than this are left out (R-SYN-05).</summary>
    public double Since { get; init; }

    /// <summary>
    /// The vector of a whole copy. Changes of this node that no peer gave back are gone. The vector passes over their versions, or the copy would never be
    /// enough for the peer.
    /// </summary>
    internal static ImmutableDictionary<NodeName, double> VectorOfAll(ReplicationPositions positions, NodeName self) =>
        PeerMarks.RecoversOwn(positions, self) ? positions.CopyVector.SetItem(self, positions.Floor[self]) : positions.CopyVector;
}

/// <summary>A place in the walk of a copy.</summary>
/// <param name="Table">Null: before the first table.</param>
/// <param name="After">The walk goes on after this key; null: from the table's first row.</param>
public sealed record CopyPlace(TableName? Table, Keys.RecordKey? After)
{
    public static readonly CopyPlace Beginning = new(null, null);

    /// <summary>The peer has installed a snapshot, and so has all rows.</summary>
    internal bool IsAfterSnapshot => Table == Snapshots.SnapshotRules.AfterAllTables;

    /// <summary>The declarations that the peer has been sent.</summary>
    internal Schema.DatabaseSchema Sent { get; init; } = Schema.DatabaseSchema.None;
}

/// <summary>The answer to a request.</summary>
public abstract record SendAnswer
{
    private SendAnswer()
    {
    }

    public sealed record Stream(SendPlan Plan) : SendAnswer;

    /// <param name="Reason">Why there is a full copy, for the log.</param>
    public sealed record Copy(CopyPlan Plan, string Reason) : SendAnswer
    {
        /// <summary>The log is too short for changes that the cluster has decided, which a request never excludes.</summary>
        internal bool IsForDecided { get; init; }
    }

    /// <summary>One of ours has changes of this node that are newer than the newest here: they were lost here (rule 16).</summary>
    public sealed record OwnWritesAhead(double Seen) : SendAnswer;
}
