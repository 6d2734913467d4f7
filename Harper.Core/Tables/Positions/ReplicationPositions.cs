using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;

namespace Harper.Core.Positions;

/// <summary>How far a copy is. It is stored with every chunk, so that an interrupted copy continues where it stopped (rule 21).</summary>
/// <param name="Source">The node copied from.</param>
/// <param name="SourceIncarnation">Incarnation of the source's database; Guid.Empty when the source is an original.</param>
/// <param name="Vector">The source's <c>through</c> when the copy began; empty for an original.</param>
/// <param name="StartPosition">The source's position when the copy began.</param>
/// <param name="Table">The table being copied; null before the first.</param>
/// <param name="After">The last key merged in that table.</param>
/// <param name="Rows">Rows merged so far, for progress.</param>
/// <param name="Merging">True: the database held data before, or this is a resync. False: a first copy.</param>
public sealed record CopyCursor(
    NodeName Source, Guid SourceIncarnation, ImmutableDictionary<NodeName, double> Vector, double StartPosition,
    TableName? Table, RecordKey After, long Rows, long Bytes, bool Merging)
{
    /// <summary>Only rows that changed after this time are copied (R-SYN-05); null: all.</summary>
    public double? Since { get; init; }

    /// <summary>The tables that are copied. When more tables are wanted, the copy does not continue but begins again (rule 20).</summary>
    public TableFilter Filter { get; init; } = TableFilter.All;

    /// <summary>
    /// Only tables that were not taken before are copied, and positions stay those of the other tables (rule 20). After an interruption the copy begins again,
    /// since its rows are few.
    /// </summary>
    public bool IsPartial { get; init; }

    /// <summary>The tables that a partial copy brings. They are not stored, because such a copy does not continue after an interruption.</summary>
    public TableFilter Only { get; init; } = TableFilter.None;

    /// <summary>Origin → the tables of which the source has all changes up to the vector. An origin that is not listed counts with all tables.</summary>
    public ImmutableDictionary<NodeName, TableFilter> Covers { get; init; } = ImmutableDictionary<NodeName, TableFilter>.Empty;

    /// <summary>How far the source has the tables that are not complete there. Not stored, because another source may have less of them.</summary>
    public ImmutableDictionary<NodeName, ImmutableDictionary<TableName, double>> Parts { get; init; } = OriginParts.None;

    /// <summary>
    /// While this copy ran, a peer said that it has changes of this node that are lost here. Rows that came before may lack them. Not stored: see
    /// <see cref="SetBack.AfterRestart"/>.
    /// </summary>
    public bool IsBehindClaim { get; init; }

    /// <summary>Null if the source runs an earlier release. Not stored, because the source reports it again when the copy resumes.</summary>
    internal PurgeState? Purges { get; init; }

    /// <summary>Null unless the source is an edge of this node. Not stored, like <see cref="Purges"/>.</summary>
    internal EdgeVector? EdgeVector { get; init; }

    /// <summary>An operator has asked for the copy. Not stored.</summary>
    internal bool IsResync { get; init; }

    /// <summary>Why a source of this copy lacks rows itself.</summary>
    internal MissingCause SourceLacks { get; init; }

    /// <summary>Whether a row that the source's vector covers, and that the copy lacks, was deleted.</summary>
    internal bool ShowsDeletes => SourceLacks <= MissingCause.Restore;

    /// <summary>The tables whose rows are copied.</summary>
    public TableFilter Copied => IsPartial ? Filter.And(Only) : Filter;

    /// <summary>The tables of which the copy brings all changes of the origin up to the vector.</summary>
    public TableFilter Brought(NodeName origin) => Copied.And(Covers.GetValueOrDefault(origin, TableFilter.All));
}

/// <summary>
/// What is still missing after the rows of a copy. The rows were read one after the other while the source went on writing, so they may hold halves of
/// transactions. That ends once the log is applied up to the source's head at the end of the copy (rule 23).
/// </summary>
/// <param name="Head">The source's position when it had read the last row.</param>
/// <param name="Vector">The source's <c>through</c> at that moment. Once this node has reached it, the source need not be reachable any more. Empty when the
/// source takes changes of originals: those come in no order, so a vector would say too little.</param>
public sealed record CopyRest(NodeName Source, double Head, ImmutableDictionary<NodeName, double> Vector)
{
    /// <param name="self">This node. It has its own changes, however many of them the source has.</param>
    public bool IsReachedBy(ImmutableDictionary<NodeName, double> through, NodeName self) =>
        !Vector.IsEmpty && Vector.All(wanted => wanted.Key == self || through.GetValueOrDefault(wanted.Key) >= wanted.Value);
}

/// <summary>
/// A place in an original's log (rule 14). It is stored per issuer with a checksum. When it cannot be read, the node copies once and raises an alarm.
/// </summary>
public sealed record IssuerCursor(NodeName Issuer, double Position);

/// <summary>
/// Where this database stands in replication, as of one commit. A position moves only in the batch that holds the data it describes, so it is never ahead of
/// that data. <see cref="Through"/> also holds this node itself, with the version of its last local write.
/// </summary>
public sealed record ReplicationPositions
{
    /// <summary>
    /// Identifies the current state of the database. It changes when the database is made anew or set back; a vector of another incarnation is void (rule 17).
    /// </summary>
    public required Guid Incarnation { get; init; }

    /// <summary>The database's clock: position of the newest log entry (rule 8).</summary>
    public required double Head { get; init; }

    /// <summary>Origin → version up to which all of its changes are here (rule 12).</summary>
    public ImmutableDictionary<NodeName, double> Through { get; init; } = ImmutableDictionary<NodeName, double>.Empty;

    /// <summary>
    /// Origin → the tables of which all its changes up to <see cref="Through"/> are here. An origin that is not listed counts with all tables. Tables are
    /// missing from it when the changes came through a filter that lets fewer pass: of this node, or of a node on the way (rules 12, 20).
    /// </summary>
    public ImmutableDictionary<NodeName, TableFilter> Covers { get; init; } = ImmutableDictionary<NodeName, TableFilter>.Empty;

    /// <summary>How far this database has an origin's changes to the tables that are not in <see cref="Covers"/>.</summary>
    public ImmutableDictionary<NodeName, ImmutableDictionary<TableName, double>> Parts { get; init; } = OriginParts.None;

    /// <summary>
    /// Origin → its highest version that came with copied rows and is above <see cref="Through"/>. If the origin loses that change, only this entry shows it
    /// (rule 16).
    /// </summary>
    public ImmutableDictionary<NodeName, double> Seen { get; init; } = ImmutableDictionary<NodeName, double>.Empty;

    /// <summary>
    /// Origin → the version just before its oldest transaction that waits in quarantine for its time (rule 24). The rows do not hold that transaction yet.
    /// </summary>
    public ImmutableDictionary<NodeName, double> HeldBack { get; init; } = ImmutableDictionary<NodeName, double>.Empty;

    /// <summary>What a copy of the rows brings: <see cref="Through"/>, less what waits in quarantine. COPY_START carries it (rule 21).</summary>
    public ImmutableDictionary<NodeName, double> CopyVector =>
        HeldBack.IsEmpty ? Through : Through.SetItems(HeldBack.Where(held => held.Value < Through.GetValueOrDefault(held.Key)));

    /// <summary>
    /// Origin → the lowest version that reads may not show. Either that change waits in the quarantine without a known predecessor, or a deferred change may
    /// have superseded it before a copy or a stub passed over it. It is rebuilt at each start, without the stubs.
    /// </summary>
    internal ImmutableDictionary<NodeName, double> DeferredCopies { get; init; } = [];

    /// <summary>Whether a change waits in the quarantine for its time (rule 8).</summary>
    internal bool DefersChanges => !HeldBack.IsEmpty || !DeferredCopies.IsEmpty;

    /// <summary>
    /// What reads show, for the check of a session token. A copied change has no known predecessor, so <see cref="CopyVector"/> cannot leave it out.
    /// </summary>
    internal ImmutableDictionary<NodeName, double> VisibleVector => DefersChanges || SetBackAt is not null
        ? CopyVector.ToImmutableDictionary(each => each.Key, each => VisibleVersion(each.Key, each.Value))
        : Through;

    /// <summary>Whether an edge's copy has taken the vector of this recovering hub past deletes that only another peer's copy can apply (rule 22).</summary>
    internal bool MayLackDeletesOf(NodeName edge) => SetBackAt is not null && HasCopiedFromEdge(edge, 0);

    private double VisibleVersion(NodeName origin, double version)
    {
        if (MayLackDeletesOf(origin)) return 0;

        // A hub omits superseded changes to filtered rows, so its edge cannot tell whose writes a deferred change stands for. Raft commits are never deferred.
        if (ReceivesFilteredRows && !RowFilters.Values.Any(filter => filter.Edge == origin) && !Agreement.AgreedOrigin.Is(origin)) return 0;
        return DeferredCopies.TryGetValue(origin, out var oldest) ? Math.Min(version, Math.BitDecrement(oldest)) : version;
    }

    internal ReplicationPositions WithDeferredCopy(Records.Stamp stamp) => DeferredCopies.TryGetValue(stamp.Origin, out var oldest) && oldest <= stamp.Version
        ? this
        : this with { DeferredCopies = DeferredCopies.SetItem(stamp.Origin, stamp.Version) };

    /// <summary>Origin → version up to which this log may lack changes of the origin (rule 13).</summary>
    public ImmutableDictionary<NodeName, double> Floor { get; init; } = ImmutableDictionary<NodeName, double>.Empty;

    /// <summary>Origin → the position of this log at which a copy last raised its floor. Readers that go by position lack those rows below it.</summary>
    internal ImmutableDictionary<NodeName, double> CopiedAt { get; init; } = ImmutableDictionary<NodeName, double>.Empty;

    /// <summary>The highest version that was settled. Rows may have forgotten the changes up to it.</summary>
    internal double SettledTo { get; init; }

    /// <summary>Up to this version, this node may have folded increments without watermarks: in an earlier release, or beside a Harper node.</summary>
    internal double WatermarksAfter { get; init; }

    /// <summary>Origin → which of those changes were here (rule 33).</summary>
    internal ImmutableDictionary<NodeName, SettledOrigin> Settled { get; init; } = ImmutableDictionary<NodeName, SettledOrigin>.Empty;

    /// <summary>
    /// Origin → the version after which its changes of spread tables have receipts (rule 33). Null: an earlier version wrote last, and gave none.
    /// </summary>
    internal ImmutableDictionary<NodeName, double>? ReceiptsFrom { get; init; }

    /// <summary>Node of v5 → what was copied to it.</summary>
    public ImmutableDictionary<NodeName, GivenCopy> CopiedTo { get; init; } = ImmutableDictionary<NodeName, GivenCopy>.Empty;

    /// <summary>The head when the database was opened, and the first position after that. This log never stood between them. Not stored.</summary>
    internal (double After, double? Before)? Skipped { get; init; }

    internal RestartGaps RestartGaps { get; init; } = RestartGaps.None;

    /// <summary>No entry beyond this position was logged out of order. Not stored: it begins at the head when the database is opened.</summary>
    internal double UnorderedTo { get; init; }

    /// <summary>
    /// The highest version of the rows that copies from originals have changed since the last one ended. Not stored: it is infinite when the database is opened
    /// within such a copy.
    /// </summary>
    internal double CopiedUpTo { get; init; }

    /// <summary>Positions in the logs of originals, by issuer (rule 14).</summary>
    public ImmutableDictionary<NodeName, double> Cursors { get; init; } = ImmutableDictionary<NodeName, double>.Empty;

    /// <summary>Node of 5.5 → the last floor that it has sent, once all before it was applied. Not stored, because it sends one every 30 seconds.</summary>
    internal ImmutableDictionary<NodeName, ClosedFloor> ClosedFloors { get; init; } = [];

    /// <summary>Node of 4.7 → the positions in its log between which the messages end that have entered this log, by any way (rule 36).</summary>
    internal ImmutableDictionary<NodeName, (double After, double Until)> MessagesTo { get; init; } = [];

    /// <summary>Peer → the highest position of this log that the peer confirmed with message 144 (rule 15).</summary>
    public ImmutableDictionary<NodeName, double> Confirmed { get; init; } = ImmutableDictionary<NodeName, double>.Empty;

    /// <summary>The last run in which this node has changed a routed table; null: it never has (rule 47).</summary>
    internal ReplicaRun? Run { get; init; }

    /// <summary>The runs before <see cref="Run"/>, oldest first, with those that this node is known to have lost.</summary>
    internal ImmutableArray<ReplicaRun> EarlierRuns { get; init; } = [];

    /// <summary>Replica of a routed table → its runs, oldest first, as far as it has had them on its disk.</summary>
    internal ImmutableDictionary<NodeName, ImmutableArray<ReplicaRun>> SeenRuns { get; init; } = [];

    /// <summary>Peer → the incarnation of its database when it was last connected. Guid.Empty: void, so this node copies from the peer first.</summary>
    public ImmutableDictionary<NodeName, Guid> PeerIncarnations { get; init; } = ImmutableDictionary<NodeName, Guid>.Empty;

    /// <summary>
    /// Peer → the tables that this node took from it up to the peer's position. A peer that is not listed counts with all tables. When more tables are wanted,
    /// the position promises too much (rule 20).
    /// </summary>
    public ImmutableDictionary<NodeName, TableFilter> Taken { get; init; } = ImmutableDictionary<NodeName, TableFilter>.Empty;

    /// <summary>Peer → the tables that this node offered to it up to what the peer confirmed. A peer that is not listed counts with all tables.</summary>
    public ImmutableDictionary<NodeName, TableFilter> Given { get; init; } = ImmutableDictionary<NodeName, TableFilter>.Empty;

    /// <summary>Node of 4.7 → the origins whose changes this node's streams to it have left out.</summary>
    internal ImmutableDictionary<NodeName, ImmutableHashSet<NodeName>> LeftOut { get; init; } = [];

    /// <summary>Peer → the filter on rows under which <see cref="Taken"/> and <see cref="Given"/> hold (rule 48).</summary>
    internal ImmutableDictionary<NodeName, Edges.RowFilter> RowFilters { get; init; } = [];

    /// <summary>Whether this node is an edge of any peer.</summary>
    internal bool IsEdge => !RowFilters.IsEmpty && RowFilters.Any(peer => peer.Value.Edge != peer.Key);

    /// <summary>Whether <see cref="HasOnlySomeRows"/> holds for any table.</summary>
    internal bool ReceivesFilteredRows => !RowFilters.IsEmpty && RowFilters.Any(peer => peer.Value.Edge != peer.Key && !peer.Value.Down.IsEmpty);

    /// <summary>Whether this node is an edge that gets the table through a filter on rows.</summary>
    internal bool HasOnlySomeRows(TableName table) =>
        !RowFilters.IsEmpty && RowFilters.Any(peer => peer.Value.Edge != peer.Key && peer.Value.Down.ContainsKey(table));

    /// <summary>
    /// Hub → table → the version up to which this node gave all its changes, before a filter on rows limited that (rule 50). Under its own name: the version
    /// from which on it has got the table only from hubs.
    /// </summary>
    internal ImmutableDictionary<NodeName, ImmutableDictionary<TableName, double>> GivenWhole { get; init; } = OriginParts.None;

    /// <summary>
    /// Edge → it gets a copy unless it has confirmed this position, because its rows may lack writes of a member that was out of reach (rule 53). Infinite:
    /// that member is not back yet.
    /// </summary>
    internal ImmutableDictionary<NodeName, double> RowsOwed { get; init; } = [];

    /// <summary>How far this node has followed the hubs whose rows it takes by position: an edge its hubs, and a hub its peers.</summary>
    internal ImmutableDictionary<NodeName, HubProgress> Hubs { get; init; } = [];

    /// <summary>On an edge: table id → how far the last copy from a hub has brought that table's Raft commits.</summary>
    internal ImmutableDictionary<int, CopiedCommit> CopiedCommits { get; init; } = [];

    /// <summary>On a node with a filter on rows: the last position that has left the log. The floor tells only versions, which may be far older.</summary>
    internal double TrimmedTo { get; init; }

    /// <summary>
    /// Origin → its last version here, if a relay has then brought a copy, or a transaction that does not follow it. The origin may have lost that write in
    /// a rollback, so the next handshake names it beside the newest one (rule 16).
    /// </summary>
    internal ImmutableDictionary<NodeName, double> ForkedAt { get; init; } = [];

    /// <summary>
    /// The log position at which a copy last ended a restore or repair. Peers get the state at that point by a copy. An earlier out-of-order entry may
    /// be for a row that the recovery has removed, so it is not sent (rule 22).
    /// </summary>
    internal double RecoveredAt { get; init; }

    /// <summary>Up to this version, rows came from a node that does not report its purges: an earlier release or Harper (rule 22).</summary>
    internal double UnreportedPurgesUpTo { get; init; }

    /// <summary>Null if the database has never had a publication.</summary>
    internal TransactionLog.DecodingFloor? DecodingFloor { get; init; }

    internal bool OwesRowsAfter(NodeName edge, double position) => RowsOwed.TryGetValue(edge, out var due) && double.IsFinite(due) && due > position;

    /// <summary>
    /// Whether a copy from an edge has raised the vector after this position. A copy to the edge that began earlier must be repeated, because the edge
    /// keeps rows whose writes that copy's vector lacks (rule 50).
    /// </summary>
    internal bool HasCopiedFromEdge(NodeName edge, double position) => FilterOfEdge(edge) is not null && CopiedAt.GetValueOrDefault(edge) > position;

    /// <summary>The filters with the edges of this node.</summary>
    internal IEnumerable<Edges.RowFilter> FiltersOfEdges => RowFilters.Where(each => each.Value.Edge == each.Key).Select(each => each.Value);

    /// <summary>Null: the node is no edge of this one.</summary>
    internal Edges.RowFilter? FilterOfEdge(NodeName node) => RowFilters.GetValueOrDefault(node) is { } filter && filter.Edge == node ? filter : null;

    /// <summary>The copy under way, or null.</summary>
    public CopyCursor? Copy { get; init; }

    /// <summary>What the last copy still lacks (rule 23). Null: the rows hold whole transactions only.</summary>
    public CopyRest? Rest { get; init; }

    /// <summary>
    /// True once the database was copied, was written to, or began without peers. A node that joins without history asks for a copy (rule 13).
    /// </summary>
    public bool HasHistory { get; init; }

    /// <summary>The database is getting its first rows from a peer, so a record that it lacks may exist all the same.</summary>
    internal bool IsFirstCopyRunning => Copy is not null && (!HasHistory || Missing?.Cause == MissingCause.Join);

    /// <summary>The first copy left out rows that did not change after this time (R-SYN-05). Null: it left out nothing.</summary>
    public double? Since { get; init; }

    /// <summary>The database's clock when it was set back (<see cref="SetBack"/>). Null when it was not, or when a copy from a peer has ended since.</summary>
    public double? SetBackAt { get; init; }

    /// <summary>While lost writes are recovered: peer → the newest write of this node that it has. Not stored, because each handshake repeats it.</summary>
    internal ImmutableDictionary<NodeName, double> OwnWritesAt { get; init; } = [];

    /// <summary>
    /// The database's clock when it came from a bucket, until it is in step with its peers. If their logs do not reach back that far, their copy removes what
    /// was deleted since, as in a database that was set back.
    /// </summary>
    internal double? SeededAt { get; init; }

    /// <summary>Null: the replica knows of no rows that it lacks. <see cref="ReplicaState"/> decides what follows from it.</summary>
    internal MissingRows? Missing { get; init; }

    /// <summary>A repair found no complete replica to copy from, and no operator has acknowledged that yet.</summary>
    internal bool MayHaveLostRows => LostUpTo > 0;

    /// <summary>No row that such a repair has lost is newer than this version, so a newer row that is absent was deleted.</summary>
    internal double LostUpTo { get; init; }

    /// <summary>
    /// Like <see cref="LostUpTo"/>, for a loss that an operator has accepted, or that the source of this replica had. It raises no alarm. Edges may
    /// still have the rows (rule 50), and no read waits for a Raft commit up to this version (rule 23).
    /// </summary>
    internal double AcceptedLossUpTo { get; init; }

    internal double AnyLossUpTo => Math.Max(LostUpTo, AcceptedLossUpTo);

    /// <summary>
    /// What <see cref="DamagedUpTo"/> was when an operator accepted the loss. That does not remove the rows which the repair has brought back, so on an edge
    /// it still counts until a complete hub has sent a copy (rule 50).
    /// </summary>
    internal double AcceptedDamageUpTo { get; init; }

    /// <summary>Like <see cref="LostUpTo"/>, but also during the repair. Rows up to this version may be missing, or be back after their removal.</summary>
    internal double DamagedUpTo
    {
        get
        {
            var known = ReceivesFilteredRows ? Math.Max(LostUpTo, AcceptedDamageUpTo) : LostUpTo;
            return Missing is { Cause: MissingCause.Repair } missing ? Math.Max(known, SetBackAt ?? missing.Since) : known;
        }
    }

    public TableFilter CoveredOf(NodeName origin) => Covers.GetValueOrDefault(origin, TableFilter.All);

    /// <summary>This node takes more tables from the peer now than the peer's position covers. The added tables are copied first (rule 20).</summary>
    public bool TakesMore(NodeName peer, TableFilter now) => Taken.TryGetValue(peer, out var before) && !before.Includes(now);

    /// <summary>This node offers more tables to the peer now than before.</summary>
    public bool GivesMore(NodeName peer, TableFilter now) => Given.TryGetValue(peer, out var before) && !before.Includes(now);
}
