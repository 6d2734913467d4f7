using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;

namespace Harper.Core.Wire.Control;

/// <summary>
/// A control message, with one record type per command. A type has the members that 4.7, v5 and our own nodes send. D is the dialler (it subscribes), A the
/// acceptor (the source). A member that the sender left out or wrote as undefined is null or has the stated default.
/// </summary>
public abstract record ControlFrame
{
    private ControlFrame()
    {
    }

    /// <summary>The message had more elements than this version reads.</summary>
    internal bool HasMore { get; init; }

    /// <summary>The message, or a part of it, belongs to a later protocol. Sessions pass over that and count it.</summary>
    internal bool IsOfLaterProtocol => HasMore || this is Unknown { IsSilence: false };

    /// <summary>129, D to A: asks for changes. An empty list of entries stops sending; a new request replaces the old one.</summary>
    /// <param name="ExcludedNodes">v5 and ours: the acceptor sends the changes of every origin except these. Default (not the same as empty): the rule of 4.7,
    /// by which only the origins named in the entries are sent.</param>
    /// <param name="SetupRequestId">v5: an opaque id that the answer (145) repeats. Empty: none.</param>
    public sealed record SubscriptionRequest(
        ImmutableArray<SubscriptionEntry> Entries, ImmutableArray<NodeName> ExcludedNodes = default,
        ReadOnlyMemory<byte> SetupRequestId = default) : ControlFrame;

    /// <summary>130, A to D: which nodes hold certain rows, when the sender shards.</summary>
    public sealed record ResidencyList(ImmutableArray<NodeName> Nodes, long ResidencyId) : ControlFrame;

    /// <summary>
    /// 132, A to D: binds the sender's table id to a name and to everything needed to read its values. Replaces an earlier binding of the id.
    /// </summary>
    /// <param name="Attributes">Default: not stated (as in an answer to 133).</param>
    public sealed record TableFixedStructure(
        int TableId, TableName Table, TableStructures Structures, ImmutableArray<AnnouncedAttribute> Attributes = default,
        bool SchemaDefined = false) : ControlFrame;

    /// <summary>
    /// 133, D to A: asks for one record. <paramref name="TableId"/> is an id of the requester, whose first request with it also names the table.
    /// </summary>
    public sealed record GetRecord(long RequestId, int TableId, RecordKey Key, TableName? Table) : ControlFrame;

    /// <summary>134, A to D: the answer to 133. With neither record nor error, there is no such record.</summary>
    public sealed record GetRecordResponse(long RequestId, FetchedRecord? Record = null, string? Error = null) : ControlFrame;

    /// <summary>136, any direction: an operation. It may also be the first and only message of a connection.</summary>
    /// <param name="Json">The operation as a JSON object in UTF-8, without <c>requestId</c>.</param>
    public sealed record OperationRequest(long RequestId, ReadOnlyMemory<byte> Json) : ControlFrame;

    /// <summary>137, any direction: the answer to 136.</summary>
    /// <param name="Json">The result as a JSON object in UTF-8, without <c>requestId</c> and <c>error</c>.</param>
    public sealed record OperationResponse(long RequestId, ReadOnlyMemory<byte> Json, string? Error = null) : ControlFrame;

    /// <summary>140, both directions, first on every subscription socket.</summary>
    /// <param name="Announcement">Our sixth element; null from originals.</param>
    public sealed record PeerName(
        NodeName Node, DatabaseName Database, ImmutableArray<AnnouncedTable> Tables, V5Capabilities? V5 = null,
        PeerAnnouncement? Announcement = null) : ControlFrame;

    /// <summary>141, A to D: the short ids that the sender uses for origins. Replaces the map before.</summary>
    public sealed record NodeNameToIdMap(ImmutableDictionary<NodeName, int> Ids, ImmutableArray<NodeName> Subscribed) : ControlFrame
    {
        /// <summary>Ours: the tables that the sender may send; null: it leaves none out.</summary>
        public TableFilter? Offered { get; init; }

        /// <summary>
        /// Ours: for each origin of which the sender lacks changes, the tables that it has in full. It has everything of an origin that is not listed.
        /// </summary>
        public ImmutableDictionary<NodeName, TableFilter> Covers { get; init; } = ImmutableDictionary<NodeName, TableFilter>.Empty;

        /// <summary>Ours: for the other tables of these origins, the version up to which the sender has all changes.</summary>
        public ImmutableDictionary<NodeName, ImmutableDictionary<TableName, double>> Parts { get; init; } = OriginParts.None;

        /// <summary>Ours: tables that were dropped at the sender. It still passes on changes of other nodes to them, but has no rows to copy.</summary>
        public TableFilter Dropped { get; init; } = TableFilter.None;

        /// <summary>Ours: the sender's vector at that moment (for each origin, the version up to which it has all changes); null: not stated.</summary>
        public ImmutableDictionary<NodeName, double>? Through { get; init; }
    }

    /// <summary>142: the receiver closes the connection and does not dial again.</summary>
    public sealed record Disconnect : ControlFrame
    {
        public static readonly Disconnect Instance = new();
    }

    /// <summary>143, A to D: the sender's position moved past changes that were not for the receiver.</summary>
    public sealed record SequenceIdUpdate(double Position) : ControlFrame
    {
        /// <summary>Null: the sender has added none, as all before 5.5 do.</summary>
        internal ImmutableDictionary<NodeName, Positions.ClosedFloor>? Floors { get; init; }
    }

    /// <summary>144, D to A: the dialler has durably stored everything up to this position of the acceptor's log.</summary>
    public sealed record CommittedUpdate(double Position) : ControlFrame
    {
        /// <summary>Only between ours: how far the speaker's run is on its disk; null: it has none, or does not say (rule 47).</summary>
        internal ReplicaRun? Run { get; init; }
    }

    /// <summary>145: definitions of a database's tables.</summary>
    /// <param name="SetupRequestId">v5: the id of the request that this message answers. Empty: none.</param>
    public sealed record DbSchema(
        ImmutableArray<AnnouncedTable> Tables, DatabaseName Database, ReadOnlyMemory<byte> SetupRequestId = default) : ControlFrame
    {
        /// <summary>The tables have rows, so a node that creates them now is incomplete until it has copied those.</summary>
        internal bool HasRows { get; init; }

        /// <summary>The sender has run or missed all replicated drops of the database up to this time. Null if it does not say.</summary>
        internal double? DropsDoneUpTo { get; init; }
    }

    /// <summary>146, A to D: a piece of a blob's content.</summary>
    public sealed record BlobChunk(
        string FileId, long? Size, bool Finished, string? Error, ReadOnlyMemory<byte> Bytes, string? TransferId = null,
        string? ErrorCode = null) : ControlFrame
    {
        /// <summary>The kind of the error as a status of HTTP. Only v5 sends it.</summary>
        public long? ErrorStatus { get; init; }
    }

    /// <summary>147, D to A, v5 and ours: changes which origins the request excludes. A list that is missing counts as empty.</summary>
    public sealed record SubscriptionUpdate(ImmutableArray<NodeName> ExcludeNodes, ImmutableArray<NodeName> IncludeNodes) : ControlFrame;

    /// <summary>148, A to D, v5 and ours: the rows of a copy follow. 4.7 ignores the message, v5 ignores <paramref name="Source"/>.</summary>
    /// <param name="Source">Ours: what the source fixed before it reads its rows (rule 21); null from originals.</param>
    public sealed record CopyStart(double StartTime, int OrderVersion, CopySource? Source = null) : ControlFrame;

    /// <summary>230, A to D, ours: the running copy has reached this table, and has no row of it.</summary>
    internal sealed record EmptyTable(TableName Table) : ControlFrame;

    /// <summary>231, A to D: the table was dropped during the copy, so the rows that the copy lacks may still exist elsewhere.</summary>
    internal sealed record DroppedTable(TableName Table) : ControlFrame;

    /// <summary>149, A to D: all rows of the copy were sent.</summary>
    /// <param name="Head">Ours: the newest position of the source's log when it had read the last row. Only when the receiver has applied the log up to there
    /// does it hold whole transactions (rule 23).</param>
    /// <param name="Vector">Ours: the source's vector at that moment. Empty when the source takes changes from originals: they come in no order, so its vector
    /// says too little.</param>
    public sealed record CopyComplete(double? Head, ImmutableDictionary<NodeName, double> Vector) : ControlFrame
    {
        public CopyComplete(double? head = null) : this(head, ImmutableDictionary<NodeName, double>.Empty) { }
    }

    /// <summary>192, D to A, ours: how many bytes of data messages the acceptor may send on this connection in total, counted from its start.</summary>
    public sealed record ByteCredit(long UpTo) : ControlFrame;

    /// <summary>196, A to D, only between ours: nothing waits for confirmations, so one in this time is enough. 0: confirm at once again.</summary>
    public sealed record Patience(int Milliseconds) : ControlFrame;

    /// <summary>197, D to A, ours: how the dialler wants data to be sent from now on.</summary>
    internal sealed record LinkWished(Links.LinkWish Wish) : ControlFrame;

    /// <summary>233, D to A, ours: what the dialler has of interrupted transfers. It precedes a subscription request.</summary>
    /// <param name="Blobs">See <see cref="Commit.BlobOffsets.Of"/>.</param>
    /// <param name="WantsParts">Long batches are to be sent as <see cref="Data.ResumableParts"/>.</param>
    /// <param name="CachedParts">See <see cref="Data.PartIndex.Write"/>.</param>
    internal sealed record Resume(ImmutableDictionary<string, long> Blobs, bool WantsParts, ReadOnlyMemory<byte> CachedParts) : ControlFrame;

    /// <summary>240, A to D, ours: asks a voter to report when Raft has brought it this transaction.</summary>
    internal sealed record AppliedQuery(Stamp Stamp) : ControlFrame;

    /// <summary>241, D to A, ours: the database has all transactions of this origin up to this version.</summary>
    internal sealed record AppliedReport(Stamp Stamp) : ControlFrame;

    /// <summary>193, A to D, ours: the transaction of this stamp, which follows, belongs to a trace.</summary>
    /// <param name="Parent">A W3C <c>traceparent</c>.</param>
    public sealed record TraceParent(Stamp Stamp, string Parent) : ControlFrame;

    /// <summary>194: a <see cref="Residency.HolderQuestion"/>.</summary>
    public sealed record HolderRequest(long RequestId, ReadOnlyMemory<byte> Question) : ControlFrame;

    /// <summary>195: a <see cref="Residency.HolderAnswer"/>, or why there is none.</summary>
    public sealed record HolderResponse(long RequestId, ReadOnlyMemory<byte> Answer, string? Error = null) : ControlFrame;

    /// <summary>A command that this version does not know. It is ignored, as originals do too, so that later versions can add commands.</summary>
    public sealed record Unknown(int Command) : ControlFrame
    {
        /// <summary>True for a 143 or 144 without a position, which says nothing new. 4.7 sends one to confirm a message that had no position.</summary>
        public bool IsSilence => Command is (int)ControlCommand.SequenceIdUpdate or (int)ControlCommand.CommittedUpdate;
    }
}
