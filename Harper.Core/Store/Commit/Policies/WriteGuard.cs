using System.Collections.Immutable;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>Keeps a promise of a table inside the writer, however its rows are stored. A plain table has no guard.</summary>
internal abstract class WriteGuard
{
    /// <summary>A table has both guards if two nodes declared it differently at one time.</summary>
    public static ImmutableArray<WriteGuard> Of(TableDefinition table) => (table.IsAgreed, table.IsStrict) switch
    {
        (true, true) => [AgreedGuard.Instance, StrictGuard.Instance],
        (true, false) => [AgreedGuard.Instance],
        (false, true) => [StrictGuard.Instance],
        _ => [],
    };

    /// <summary>The lowest stored format whose programs keep the promise.</summary>
    public abstract byte Format { get; }

    /// <summary>How long an expired row must stay before it is evicted.</summary>
    public virtual double GraceMs => 0;

    /// <summary>Why no node would take a write, whatever its row is; null: one may. Any thread may ask.</summary>
    public virtual string? Foresee(TableDefinition table, in LocalWrite write) => null;

    /// <summary>Refuses a client's write before its row is read.</summary>
    public abstract CommitResult.Rejected? Admit(CommitGroup group, CommitRequest.Local request, TableDefinition table, in LocalWrite write, bool isDraft);

    /// <summary>Refuses the change that a client's write has become.</summary>
    public virtual CommitResult.Rejected? Admit(CommitGroup group, PendingRow row, in Change change, TransactionChanges earlier) => null;

    /// <summary>Sees a row that another node has written, before the change is merged.</summary>
    public virtual void OnReceived(CommitGroup group, PendingRow row, Stamp stamp)
    {
    }

    /// <summary>Whether the log may keep the value of a change that the row has superseded, for other nodes (rule 9).</summary>
    public virtual bool MayForwardSuperseded(PendingRow row, in Change change) => true;

    /// <summary>Sees a transaction of another node that has changed something.</summary>
    public virtual void OnMerged(CommitGroup group, TransactionChanges changes, Stamp stamp)
    {
    }
}
