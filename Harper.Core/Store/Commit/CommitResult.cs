using System.Collections.Immutable;
using Harper.Core.Records;

namespace Harper.Core.Commit;

/// <summary>The result of a commit request. The caller gets it only after the batch is durable.</summary>
public abstract record CommitResult
{
    /// <param name="Done">Per write of the request, in order: false = skipped (insert of a key that exists, update or delete of one that does not).</param>
    /// <param name="Stamp">The transaction's stamp; its version is also its log position (rule 11). Default when every write was skipped.</param>
    /// <param name="NewAttributes">Attributes that the writes added to their tables, as <c>table.attribute</c>.</param>
    public sealed record Written(Stamp Stamp, ImmutableArray<bool> Done, ImmutableArray<string> NewAttributes) : CommitResult
    {
        /// <summary>The different sets of other nodes that hold a changed row of a routed table; default: there is no such row, or nobody asked.</summary>
        internal ImmutableArray<ImmutableArray<Identity.NodeName>> Holders { get; init; }

        /// <summary>No part of the transaction goes to nodes beside <see cref="Holders"/>.</summary>
        internal bool GoesToHoldersOnly { get; init; }

        /// <summary>The indexes of the writes that were taken although no replica has said whether their record exists; null: there are none.</summary>
        internal HashSet<int>? Unchecked { get; init; }

        /// <summary>The counter from which the transaction has drawn values, as it stood before; null: it has asked for none.</summary>
        internal Constraints.SequenceCounter? Drawn { get; init; }
    }

    /// <param name="Next">The version after which more rows wait; null: none do.</param>
    internal sealed record Swept(double? Next) : CommitResult;

    /// <param name="Results">Of the requests of the draft, in order. Those for which the round had no room have none.</param>
    /// <param name="Since">See <see cref="Agreement.Decision.Since"/>.</param>
    internal sealed record Drafted(ImmutableArray<CommitResult> Results, ImmutableArray<Transactions.Transaction> Transactions, double Since) : CommitResult;

    /// <param name="Changed">False: everything in it was known already.</param>
    public sealed record Applied(bool Changed) : CommitResult;

    /// <param name="Changed">False: the schema was already as the edits want it.</param>
    public sealed record SchemaChanged(bool Changed) : CommitResult;

    /// <param name="Count">Rows, entries or transactions touched.</param>
    public sealed record Maintained(long Count) : CommitResult;

    /// <param name="Done">For each row of the request: whether it is now as the request wants it.</param>
    internal sealed record Kept(ImmutableArray<bool> Done, int Changed) : CommitResult
    {
        /// <summary>The indexes of the taken rows whose records this node did not hold before.</summary>
        public ImmutableHashSet<int> Arrived { get; init; } = [];
    }

    /// <param name="Position">How far the log is done.</param>
    internal sealed record Scrubbed(double Position) : CommitResult;

    public sealed record Rejected(CommitRejection Reason, string Message) : CommitResult
    {
        /// <summary>What the rejection means for a client's write; null: what its reason usually means (<see cref="WriteResult"/>).</summary>
        internal Operations.WriteCase? Case { get; init; }

        /// <summary>The SQLSTATE; null: it follows from the reason.</summary>
        internal string? State { get; init; }

        internal Operations.Violation? Violation { get; init; }

        /// <inheritdoc cref="Operations.OperationError.BlockedBy"/>
        internal Identity.TableName? BlockedBy { get; init; }
    }
}

public enum CommitRejection
{
    /// <summary>The waiting queue is at its bound: 503 with Retry-After.</summary>
    Overloaded,

    /// <summary>More than 100,000 records or 64 MiB: 413.</summary>
    TooLarge,

    NoSuchTable,
    TableExists,
    NoSuchAttribute,
    AttributeExists,
    InvalidSchema,

    /// <summary>The bytes of a record or key cannot be read.</summary>
    Malformed,

    /// <summary>The origin's transaction before this one is not here: the session ends and resumes from <c>through</c> (rule 17).</summary>
    Gap,

    /// <summary>The store failed; the database stops.</summary>
    StoreFailed,

    /// <summary>The database is stopping.</summary>
    Stopping,

    /// <summary>The disk is full, or cannot be written: 507. Reads go on.</summary>
    NoRoom,

    /// <summary>A value would leave the range of its attribute's declared type: 400.</summary>
    InvalidValue,

    /// <summary>A write's condition does not hold: 412.</summary>
    ConditionFailed,

    /// <summary>A record that was to be created exists: 409.</summary>
    RecordExists,

    /// <summary>A record would be created by a caller who may only change records: 403.</summary>
    MayNotCreate,

    /// <summary>A write of a transaction would be skipped, and that was not asked for: 409.</summary>
    Skipped,

    /// <summary>A generated key has been taken since it was generated: 503, unless the write gets another one.</summary>
    KeyTaken,

    /// <summary>A write has waited so long that its client may have repeated it on another node: 408.</summary>
    Late,

    /// <summary>A write to a routed table has come without the rows of its holders, or these are too old: 503, unless it borrows them again.</summary>
    StaleLoan,

    /// <summary>The caller's rule by row does not allow the write: 403.</summary>
    AgainstRule,
}
