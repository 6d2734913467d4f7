using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>A request to the committer. Either everything in it gets into the batch, or nothing.</summary>
public abstract record CommitRequest
{
    /// <summary>Encoded size. It counts towards the limits of the commit group, of the queue and of the connection.</summary>
    public long Bytes { get; init; }

    /// <summary>Null: the request depends on no other.</summary>
    internal RequestChain? Chain { get; init; }

    /// <summary>On an edge: how far it has applied a hub's log once this request is committed. Null otherwise.</summary>
    internal Edges.HubPosition? HubPosition { get; init; }

    /// <summary>Writes of a client of this node. The answer is <see cref="CommitResult.Written"/>.</summary>
    public sealed record Local(ImmutableArray<LocalWrite> Writes, string? User) : CommitRequest
    {
        /// <summary>For writes whose key was converted to the declared type: the key as it was sent, by the index of the write.</summary>
        public IReadOnlyDictionary<int, RecordKey>? SentKeys { get; init; }

        /// <summary>Where the written records shall lie; null: where their tables say.</summary>
        public Placement? Holders { get; init; }

        /// <summary>Values from other nodes that are needed to judge the writes. They are filled in first.</summary>
        public FillValues? Lent { get; init; }

        /// <summary>One for each routed table that is written; default: none is.</summary>
        internal ImmutableArray<Routing.TableLoan> Loans { get; init; }

        /// <summary>For each write to an incomplete replica: whether a complete one has the record, if it has answered. Null: none was asked.</summary>
        internal bool?[]? ExistsOnPeer { get; init; }

        /// <summary>Null if no default of a table with local constraints needs a sequence.</summary>
        internal Constraints.SequenceDefaults? SequenceDefaults { get; init; }

        /// <summary>Null: every write may be skipped.</summary>
        internal WriteSteps? Steps { get; init; }

        /// <summary>Null: the client cannot repeat the writes.</summary>
        internal Agreement.WriteName? Name { get; init; }

        /// <summary>Null: the writes come from no session of SQL.</summary>
        internal Agreement.LockRequest? Locks { get; init; }

        /// <summary>Set by the leader for a draft whose writes apply the committed write intents of this table.</summary>
        internal TableName? Resolves { get; init; }

        /// <summary>Set by the leader for a draft, unless the caller already holds the locks of its constraints.</summary>
        internal Agreement.ILockGate? Gate { get; init; }

        /// <summary>The rules by row of the caller, for the tables that have some; null: none has.</summary>
        internal Dictionary<TableName, Permissions.RowRights>? Rights { get; init; }

        internal Permissions.RowRights? RightsOn(TableName table) => Rights?.GetValueOrDefault(table);

        /// <summary>In a draft with declarations: the head of the asking node, whose earlier writes to an ordinary table must not outlast a TRUNCATE.</summary>
        internal double After { get; init; }

        /// <summary>In a draft: the filter of the edge that proposes the writes; null: no edge does.</summary>
        internal Edges.RowFilter? Rows { get; init; }
    }

    /// <summary>Judges writes to agreed tables at the leader, and writes nothing. The answer is <see cref="CommitResult.Drafted"/>.</summary>
    /// <param name="Basis">The last change that was decided. The draft is refused unless the database is exactly there.</param>
    /// <param name="Time">The time of the cluster, which stands in for this node's.</param>
    internal sealed record Draft(ImmutableArray<Local> Requests, Stamp Basis, double Time) : CommitRequest
    {
        /// <summary>The transactions up to the basis that the database may not have yet, because they are still being committed.</summary>
        public ImmutableArray<Transaction> InFlight { get; init; } = [];

        /// <summary>The version before the first of <see cref="InFlight"/>.</summary>
        public double InFlightAfter { get; init; }
    }

    /// <summary>A transaction that arrived in a peer's stream.</summary>
    /// <param name="Previous">Version of the origin's transaction before this one, as its log states it; null from originals. A gap against
    /// <c>through</c> rejects with <see cref="CommitRejection.Gap"/> (rule 17).</param>
    /// <param name="Via">The peer whose stream it came in.</param>
    /// <param name="FromOriginal">True: the stream is an original's; duplicates are found by row stamp and rule 33, not by <c>through</c>.</param>
    /// <param name="IssuerPosition">The log position that an original stated after this transaction. It becomes the cursor for that peer.</param>
    public sealed record Remote(
        Transaction Transaction, double? Previous, NodeName Via, bool FromOriginal, double? IssuerPosition) : CommitRequest
    {
        /// <summary>The tables whose changes could pass on the whole way from the origin to this node (rule 20); null: all.</summary>
        public TableFilter? Under { get; init; }

        /// <summary>True when values refer to blobs. <see cref="Via"/> sent their content under its own names for them.</summary>
        public bool HasBlobs { get; init; }

        /// <summary>
        /// True when this is only a part of the transaction, because there was no memory for all its changes at once. The others follow, and the transaction
        /// counts as received only with the last of them.
        /// </summary>
        public bool IsPiece { get; init; }

        /// <summary>This node's log of the consensus has the transaction on the disk, and brings it again after a loss of power (rule 39).</summary>
        internal bool IsInAgreedLog { get; init; }

        /// <summary>The sender has said that nothing waits for the confirmation, so the sync may come with a later group.</summary>
        internal bool IsPatient { get; init; }

        /// <summary>The version after which this node has asked the origin itself for its transactions; null: it comes by another way.</summary>
        internal double? AskedAfter { get; init; }

        /// <summary>The changes that came without their values, and are therefore not in the transaction (rule 9).</summary>
        internal ImmutableArray<Change> Stubs { get; init; } = [];

        /// <summary>The filter on rows with <see cref="Via"/>; null: there is none.</summary>
        internal Edges.RowFilter? Rows { get; init; }

        /// <summary>Null unless an edge writes a spread table.</summary>
        internal Routing.EdgeLoan? Lent { get; init; }

        /// <summary>The run that brought the messages of the transaction; null: it has none, or cannot come twice.</summary>
        internal Messages.MessageRun? Run { get; init; }
    }

    /// <summary>Rows of a base copy, merged by their true stamps, not logged (rules 9, 21, 22). Empty when only the cursor moves.</summary>
    public sealed record CopyChunk(ImmutableArray<CopiedChange> Changes, CopyCursor Cursor) : CommitRequest
    {
        /// <summary>When this node sent the request that the copy answers.</summary>
        internal double AskedAt { get; init; } = double.PositiveInfinity;

        /// <summary>The copy begins or resumes at this cursor, which may be behind the rows that an earlier session has delivered.</summary>
        internal bool IsStart { get; init; }

        /// <summary>The floor of the source's log, at the start of a copy. Null if the source is a Harper node, a leaf or an edge.</summary>
        internal ImmutableDictionary<NodeName, double>? SourceFloor { get; init; }

        /// <summary>The rows that the source has sent, in order, if some of them are committed separately; null: those of <see cref="Changes"/>.</summary>
        internal List<(TableName Table, Keys.RecordKey Key)>? SentKeys { get; init; }

        /// <summary>A table in which the source has found no row.</summary>
        internal TableName? EmptyTable { get; init; }
    }

    /// <summary>Rows of a copy that refer to blobs. They are merged once the content is here, which <paramref name="Via"/> sent under its own names.</summary>
    public sealed record BlobRows(ImmutableArray<CopiedChange> Changes, NodeName Via) : CommitRequest
    {
        /// <summary>The copy has ended, so others may have copied from here without these rows. They get them by the log.</summary>
        internal bool IsLate { get; init; }

        /// <inheritdoc cref="CopyChunk.AskedAt"/>
        internal double AskedAt { get; init; } = double.PositiveInfinity;
    }

    /// <summary>Rows of a peer that a comparison found to differ from ours. They are merged like rows of a copy, but no copy is running (rule 28).</summary>
    public sealed record MergeRows(ImmutableArray<CopiedChange> Changes, NodeName From) : CommitRequest
    {
        /// <summary>False: nobody asked for the comparison, so tables from which rows were deleted on this node alone are left as they are (R-NRP-10).</summary>
        public bool IsAsked { get; init; } = true;

        /// <summary>What the peer's table had taken before the rows were read (<see cref="RowHealing.Taken"/>); null: the peer did not say.</summary>
        internal ImmutableDictionary<NodeName, double>? Taken { get; init; }

        /// <summary>The peer's vector before the rows were read; null: the peer did not say.</summary>
        internal ImmutableDictionary<NodeName, double>? Vector { get; init; }

        /// <summary>The table that must still have the name of the rows; null: any.</summary>
        internal TableDefinition? Compared { get; init; }
    }

    /// <summary>Rows of filtered tables that come outside transactions: they enter, leave or are copied (rules 49, 50).</summary>
    internal sealed record FilteredRows(Edges.RowFilter Filter, NodeName Via, ImmutableArray<Edges.FilteredChange> Changes, Edges.RowSweep? Sweep)
        : CommitRequest
    {
        /// <inheritdoc cref="Remote.Lent"/>
        public Routing.EdgeLoan? Lent { get; init; }

        /// <inheritdoc cref="CopyChunk.AskedAt"/>
        public double AskedAt { get; init; } = double.PositiveInfinity;

        /// <summary>The filtered tables of which this edge sends nothing to that hub, or of which that hub accepts nothing.</summary>
        public TableFilter Withheld { get; init; } = TableFilter.None;

        /// <summary>In a copy: the version up to which a file repair makes the source's rows unreliable. 0 if there is none.</summary>
        public double SourceDamagedUpTo { get; init; }
    }

    /// <summary>Ends a copy: <c>through</c> and the floor rise to its vector, and its cursor is removed (rule 21).</summary>
    public sealed record CopyComplete(CopyCursor Cursor, double? IssuerPosition) : CommitRequest
    {
        /// <summary>The part of the source's log that must be applied after the rows (rule 23); null from originals, which do not state it.</summary>
        public CopyRest? Rest { get; init; }
    }

    /// <summary>Positions without data: cursor moves from 143, confirmations from 144, incarnations of peers.</summary>
    public sealed record Positions(ImmutableArray<PositionUpdate> Updates) : CommitRequest;

    /// <summary>A transaction that cannot be applied and is kept whole beside the rows (rule 24). It still moves the cursor or <c>through</c>.</summary>
    public sealed record Quarantine(Transaction Transaction, NodeName Via, string Reason, double? IssuerPosition, double? ReleaseAt) : CommitRequest
    {
        /// <summary>As in <see cref="Remote"/>.</summary>
        public double? Previous { get; init; }

        /// <summary>As in <see cref="Remote"/>.</summary>
        public bool FromOriginal { get; init; }

        /// <summary>As in <see cref="Remote"/>.</summary>
        public TableFilter? Under { get; init; }

        /// <summary>True for a row of a copy, which is not logged and moves no position.</summary>
        public bool Copied { get; init; }

        /// <summary>The blobs to which its values refer. <see cref="Via"/> sent their content, which is kept with the transaction.</summary>
        public IReadOnlyList<string>? BlobFiles { get; init; }

        /// <summary>
        /// The kind of each change, with which our nodes can get the transaction from here as it came. Default: the kinds are not known, and peers get stubs.
        /// </summary>
        public ImmutableArray<HeldKind> Kinds { get; init; }
    }

    /// <summary>Content of a blob. It is kept under the sender's name for it until the record that refers to it is here.</summary>
    public sealed record LooseBlob(NodeName Via, BlobPiece Piece) : CommitRequest
    {
        /// <summary>Content that no peer has sent: it comes from a bucket, or from a database that was set aside.</summary>
        internal static LooseBlob Restored(BlobPiece piece) => new(new NodeName("bucket"), piece) { IsAwaited = true, Bytes = piece.Content.Length };

        /// <summary>
        /// True when the content belongs to rows that a comparison brings. It is kept apart from that of the peer's stream, because both may send the same blob
        /// at once.
        /// </summary>
        public bool IsCompared { get; init; }

        /// <summary>The row that names the content comes in a later request, so the content is kept from its last piece on.</summary>
        internal bool IsAwaited { get; init; }
    }

    /// <summary>Removes incomplete blobs that an earlier connection to the peer left behind. The peer sends them again.</summary>
    public sealed record DropLooseBlobs(NodeName Via) : CommitRequest
    {
        /// <summary>Contents that are named by their digest stay, because the peer resumes them.</summary>
        internal bool KeepsResumable { get; init; }
    }

    /// <inheritdoc cref="BlobReferences.Doubt"/>
    internal sealed record DoubtBlobs(ImmutableArray<string> Digests) : CommitRequest;

    /// <summary>Content of a blob that is kept in the quarantine, as earlier versions did. It comes before the transaction that refers to it.</summary>
    public sealed record HeldBlob(BlobPiece Piece) : CommitRequest;

    /// <summary>A transaction that was set aside at the source of a copy.</summary>
    public sealed record Held(HeldTransaction Transaction, NodeName Via) : CommitRequest;

    /// <summary>Removes transactions from the quarantine that will never be applied, a bounded number at a time.</summary>
    /// <param name="Version">Only those of this version; null: all.</param>
    public sealed record ClearQuarantine(double? Version) : CommitRequest;

    /// <summary>Takes conflicts off the list (rule 38).</summary>
    internal sealed record ForgetConflicts(ImmutableArray<Guid> Ids) : CommitRequest;

    public sealed record Schema(ImmutableArray<SchemaEdit> Edits) : CommitRequest;

    /// <summary>
    /// A peer has changes of this node that are missing here (rule 16). The committer raises the clock above <paramref name="Seen"/>, takes a new incarnation
    /// and sets the floor of this node's own changes there. The next session copies from the peer that has them. Nothing happens if the log has a local write
    /// of exactly that version, because the peer is then merely behind.
    /// </summary>
    /// <param name="At">The peer to copy them from; null: no copy is needed.</param>
    public sealed record OwnWritesAhead(double Seen, NodeName? At) : CommitRequest
    {
        /// <summary>The peer that reported them, also if nothing is copied from it.</summary>
        public NodeName? Claimant { get; init; } = At;
    }

    /// <summary>Every peer that could be asked has given back the lost changes of this node, so no more of them will come (rule 16).</summary>
    public sealed record OwnWritesBack : CommitRequest;

    /// <summary>Removes what is stored about a node that left the cluster: its cursor, confirmation and incarnation. Its changes and stamps stay.</summary>
    public sealed record ForgetPeer(NodeName Peer) : CommitRequest;

    /// <summary>Removes log entries at or below a position and raises the floor (rule 13).</summary>
    public sealed record TrimLog(double UpTo) : CommitRequest;

    /// <summary>Removes tombstones at or below a version that every member has confirmed, and folds counters there (rules 4, 25).</summary>
    public sealed record Settle(double UpTo) : CommitRequest
    {
        /// <summary>Every change that any member made up to this time is here. Unlike <see cref="UpTo"/>, it moves while nothing is written (rule 10).</summary>
        internal double QuietTo { get; init; }

        /// <summary>The leaves of this node, whose writes reach the other members through it.</summary>
        internal ImmutableArray<NodeName> Leaves { get; init; } = [];
    }

    /// <summary>Takes rows that expired out of the count and the indexes, at most <paramref name="MaxRows"/> at a time (rule 10).</summary>
    public sealed record Evict(TableName Table, int MaxRows) : CommitRequest
    {
        /// <summary>The time of most nodes, which counts where this node's clock is ahead of it.</summary>
        internal double ClusterTime { get; init; } = double.PositiveInfinity;
    }

    /// <summary>
    /// Deletes rows on this node only (R-NRP-10), each only if it still has the given stamp. Like <see cref="Evict"/>, this is not logged. From then on the
    /// table counts as thinned.
    /// </summary>
    public sealed record DeleteHere(TableName Table, ImmutableArray<(RecordKey Key, Stamp Stamp)> Rows) : CommitRequest;

    /// <summary>Releases quarantined transactions whose time has come, in version order (rule 24).</summary>
    public sealed record ReleaseQuarantine : CommitRequest;

    /// <summary>Takes the values out of rows that their holders have vouched for, each only if it still has that fingerprint (rule 31).</summary>
    public sealed record ReleaseValues(TableName Table, ImmutableArray<(RecordKey Key, ulong Fingerprint)> Rows) : CommitRequest;

    /// <summary>Gives partial rows the values that other nodes have lent (rule 29).</summary>
    /// <param name="PartialSums"><see cref="EngineStatistics.PartialSums"/> from before the rows were asked for.</param>
    public sealed record FillValues(ImmutableArray<LentRow> Rows, long PartialSums) : CommitRequest;

    /// <summary>Ends the passing rows whose versions lie in a range, as far as they may end. The answer is <see cref="CommitResult.Swept"/>.</summary>
    internal sealed record SweepPassing(TableName Table, double After, double UpTo) : CommitRequest
    {
        /// <summary>The routing for which <see cref="Delivered"/> holds; null: only the rows of earlier layouts are ended.</summary>
        public Routing.TableRouting? Under { get; init; }

        public ImmutableDictionary<NodeName, double> Delivered { get; init; } = [];

        /// <summary>The rows of these versions stay, even if their replicas have them.</summary>
        public (double After, double UpTo) Kept { get; init; }
    }

    /// <summary>Unites rows of a routed table with those here, if this node holds them under that layout, and puts them on the disk (rule 42).</summary>
    internal sealed record TakeRows(TableName Table, Routing.Layout Under, ImmutableArray<(RecordKey Key, Row Row)> Rows) : CommitRequest
    {
        /// <summary>The table has got rows that no log shows, so its subscribers must read it anew.</summary>
        public bool AreNews { get; init; }

        /// <summary>Null: they come from this node.</summary>
        public NodeName? From { get; init; }
    }

    /// <summary>Removes rows that their holders have, each only if it still has that fingerprint, and leaves no tombstone (rule 42).</summary>
    internal sealed record DropRows(TableName Table, Routing.TableRouting Under, ImmutableArray<(RecordKey Key, ulong Fingerprint)> Rows) : CommitRequest
    {
        /// <summary>The head of the log before the rows were read; null: another node has read them.</summary>
        public double? ReadAt { get; init; }

        /// <summary>The records were deleted long ago, so they go from their holder too (rule 47).</summary>
        public bool WereDeleted { get; init; }

        /// <summary>That is not certain, so they become <see cref="Routing.WithheldRecords"/>.</summary>
        public bool Withholds { get; init; }
    }

    internal sealed record StoreCursor(TableName Table, Routing.KeeperCursor Cursor) : CommitRequest;

    /// <summary>Stores the <see cref="DisguisedAttributes"/> that this node has learned of without a write.</summary>
    internal sealed record StoreDisguised(TableName Table) : CommitRequest;

    /// <summary>Goes on with the look of a <see cref="FormerValueWatch"/>.</summary>
    internal sealed record LookForFormerValues(TableName Table) : CommitRequest;

    /// <summary>Sets <see cref="FormerValues.OnPeers"/>, unless the table's <see cref="StoredTypes.Hash"/> has changed meanwhile.</summary>
    internal sealed record HearOfFormerValues(TableName Table, ulong Types, ImmutableSortedSet<string> OnPeers) : CommitRequest;

    /// <summary>A step of <see cref="Scrubbing"/> under a rule. The answer is <see cref="CommitResult.Scrubbed"/>.</summary>
    /// <param name="After">With <paramref name="UpTo"/>: the part of the log that is left to do.</param>
    internal sealed record Scrub(TableName Table, TableResidency Under, ScrubStep Step, double After = 0, double UpTo = 0) : CommitRequest;

    /// <summary>Puts everything that was committed before on the disk, also where commits are not synced.</summary>
    public sealed record Sync : CommitRequest;

    /// <summary>Begins a new run of the <see cref="Journal.RowJournal"/>; null: none is kept any more.</summary>
    internal sealed record KeepJournal(Guid? Run) : CommitRequest;

    /// <summary>The bucket has the log up to a position, and the journal up to a number.</summary>
    internal sealed record ConfirmJournal(Guid Run, double Position, long Number) : CommitRequest;

    /// <summary>In a restore: applies and logs an entry again.</summary>
    /// <param name="Shared">The tables whose rows will be united with those of other nodes.</param>
    internal sealed record Replay(TransactionLog.LoggedTransaction Entry, IReadOnlySet<TableName> Shared) : CommitRequest
    {
        /// <summary>The tables up to this ID have the entry's changes already, so these are only logged.</summary>
        public int AppliedUpToTable { get; init; }
    }

    /// <summary>In a restore: replaces rows.</summary>
    internal sealed record PutRows(List<Journal.RowImage> Rows) : CommitRequest
    {
        /// <summary>The tables whose rows are united with those here instead.</summary>
        public IReadOnlySet<TableName>? United { get; init; }

        /// <summary>The vector that the database has reached without its log.</summary>
        public ImmutableDictionary<NodeName, double> Copied { get; init; } = [];
    }

    /// <summary>In a restore: makes an empty table as another node has it, in the place of any of that name.</summary>
    internal sealed record PutTable(Storage.Layout.StoredTable Table) : CommitRequest;

    /// <summary>Ends a restore: the database gets a new incarnation, and forgets all peers.</summary>
    /// <param name="Joins">It is the first copy of a node that joins the cluster which wrote it.</param>
    internal sealed record BeginLife(bool Joins) : CommitRequest;
}

/// <summary>A position that moves without data.</summary>
public abstract record PositionUpdate
{
    public sealed record Cursor(NodeName Issuer, double Position) : PositionUpdate;

    public sealed record Confirmed(NodeName Peer, double Position) : PositionUpdate;

    /// <summary>Adds to <see cref="ReplicationPositions.SeenRuns"/>.</summary>
    internal sealed record RunsSeen(ImmutableDictionary<NodeName, ImmutableArray<ReplicaRun>> Runs) : PositionUpdate;

    /// <summary>A peer has seen runs of this node that its files lack.</summary>
    internal sealed record RunsLost(ImmutableArray<ReplicaRun> Runs) : PositionUpdate;

    /// <summary>Sets <see cref="ReplicationPositions.ClosedFloors"/>.</summary>
    internal sealed record Closed(NodeName Origin, ClosedFloor Floor) : PositionUpdate;

    /// <summary>
    /// Sets a peer's incarnation if none is stored. Only a finished copy may replace a stored one, because the other socket may have marked it as void a moment
    /// before.
    /// </summary>
    public sealed record PeerIncarnation(NodeName Peer, Guid Incarnation) : PositionUpdate;

    /// <summary>From now on only these tables are taken from a peer. The others no longer count as taken.</summary>
    public sealed record TakesLess(NodeName Peer, TableFilter Filter) : PositionUpdate;

    /// <summary>From now on only these tables are offered to a peer. The others no longer count as given.</summary>
    public sealed record GivesLess(NodeName Peer, TableFilter Filter) : PositionUpdate;

    /// <summary>No node can complete this log's entries of an origin up to a version, so a peer that lacks them must copy.</summary>
    internal sealed record Incomplete(NodeName Origin, double UpTo) : PositionUpdate;

    /// <summary>Sessions with the peer have this filter on rows from now on; null: none.</summary>
    internal sealed record FiltersRows(NodeName Peer, Edges.RowFilter? Filter) : PositionUpdate;

    /// <summary>A peer has confirmed a copy of these tables.</summary>
    public sealed record Given(NodeName Peer, TableFilter Filter) : PositionUpdate;

    public sealed record CopiedTo(NodeName Peer, GivenCopy Copy) : PositionUpdate;

    /// <summary>Sets <see cref="GivenCopy.IsOwed"/>, which <see cref="CopiedTo"/> leaves alone.</summary>
    internal sealed record OwesCopy(NodeName Peer, bool IsOwed) : PositionUpdate;

    /// <summary>Adds an origin to <see cref="ReplicationPositions.LeftOut"/>, or takes it out.</summary>
    internal sealed record LeftOut(NodeName Peer, NodeName Origin, bool Value) : PositionUpdate;

    /// <summary>A node of v5 needs a copy that begins from now on.</summary>
    internal sealed record CopyDue(NodeName Peer) : PositionUpdate;

    /// <summary>Sets <see cref="ReplicationPositions.RowsOwed"/>: to the head if the copy is due, and otherwise to infinity.</summary>
    internal sealed record OwesRows(NodeName Edge, bool IsDue) : PositionUpdate;

    /// <summary>Raises <see cref="ReplicationPositions.Seen"/>.</summary>
    internal sealed record Saw(Stamp Change) : PositionUpdate;

    /// <summary>A copy has taken a peer's vector past lost writes of this node, so that peer needs another copy if they come back (rule 16).</summary>
    internal sealed record LostWritesSkipped : PositionUpdate;

    /// <summary>Sets <see cref="HubProgress.NeedsCopy"/>.</summary>
    internal sealed record NeedsHubCopy(NodeName Hub) : PositionUpdate;

    /// <summary>Moves the head by the smallest step, to a position that no stream has stated.</summary>
    internal sealed record NewHead : PositionUpdate;

    /// <summary>
    /// What this database has stored about a peer's changes cannot be true. All of it is dropped, and the log counts as incomplete up to
    /// <paramref name="UpTo"/>.
    /// </summary>
    public sealed record Doubted(NodeName Peer, double UpTo) : PositionUpdate;

    /// <summary>Removes the cursor for an original's log, because it is unreadable or of another incarnation. The next request asks for a copy.</summary>
    public sealed record DropCursor(NodeName Issuer) : PositionUpdate;

    /// <summary>This database has applied the source's log up to the end of the copy (rule 23).</summary>
    public sealed record CaughtUp(NodeName Source, double Head) : PositionUpdate;

    /// <summary>The database was put back from a backup (<see cref="SetBack"/>).</summary>
    public sealed record Restored : PositionUpdate;

    /// <summary>The database needs no copy, because this is the first node of its cluster.</summary>
    public sealed record MarkHistory : PositionUpdate;

    /// <inheritdoc cref="ReplicaTransitions.OnRowsElsewhere"/>
    internal sealed record RowsElsewhere : PositionUpdate;

    /// <summary>A new peer has earlier writes that this replica may lack.</summary>
    internal sealed record BacklogFound : PositionUpdate;

    /// <summary>The replica has caught up with the logs of its peers.</summary>
    internal sealed record BacklogApplied : PositionUpdate;

    /// <summary>A repair of the files has lost rows that peers may have.</summary>
    internal sealed record RowsLost : PositionUpdate;

    /// <summary>The replica goes on with the rows that it has.</summary>
    /// <param name="Exhausted">The state in which no source was left. Null: an operator has decided.</param>
    internal sealed record AcceptRows(MissingRows? Exhausted) : PositionUpdate;
}
