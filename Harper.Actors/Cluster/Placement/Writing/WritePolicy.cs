using Harper.Actors.Databases;
using Harper.Actors.Operations.Data;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations.Writes;
using Harper.Core.Residency;
using Harper.Core.Schema;

namespace Harper.Actors.Writing;

/// <summary>
/// What one kind of table adds to the stages of the <see cref="WritePipeline"/>. A stage tries once and never repeats: it fails with an error that states its
/// case, and with <see cref="WriteResult.Replan"/> if a new attempt may do better. Safe for any thread.
/// </summary>
internal abstract class WritePolicy
{
    /// <summary>Whether the stages below are to be called. Every write asks, so a database without this kind of table must get its no at once.</summary>
    public abstract bool Concerns(IDatabaseHandle database, WriteList writes);

    /// <summary>Whether <see cref="PendingWrite.Sender"/> may pass on this write to a table whose changes its link does not bring whole.</summary>
    public virtual bool Admits(PendingWrite write, TableDefinition table) => false;

    /// <summary>Says which nodes take the write; null: this one may.</summary>
    public virtual ValueTask<WritePlan?> PlanAsync(PendingWrite write) => default;

    /// <summary>Throws to refuse a planned write before any node takes it. Its generated keys are final by then.</summary>
    public virtual ValueTask CheckAsync(PendingWrite write) => default;

    /// <summary>Adds the rows of other nodes without which the request cannot be judged.</summary>
    public virtual ValueTask<CommitRequest.Local> FetchAsync(PendingWrite write, CommitRequest.Local request, FetchRoom room) => new(request);

    /// <summary>Refuses a write whose records would lie on too few nodes for <see cref="ConfirmationWish.Required"/>.</summary>
    /// <param name="away">The peers that cannot confirm now.</param>
    public virtual void RequireCopies(PendingWrite write, CommitRequest.Local request, IReadOnlySet<NodeName> away)
    {
    }

    /// <summary>The holders of each record that is written to the table, if only holders get it. An empty set: the write does not show them.</summary>
    public virtual IEnumerable<HashSet<NodeName>> HoldersOf(PendingWrite write, TableName table) => [];

    /// <summary>Has the request judged and stored; null: the writer of this node does that.</summary>
    public virtual Task<CommitResult>? DecideAsync(PendingWrite write, CommitRequest.Local request) => null;

    /// <summary>Replaces generated keys that other nodes may hold, after one was found taken. False: none was replaced.</summary>
    public virtual ValueTask<bool> ReplaceKeysAsync(PendingWrite write) => default;

    /// <summary>Waits for the confirmations that the caller wishes; null: those of the write's version in this node's log count.</summary>
    public virtual Task? ConfirmAsync(PendingWrite write, CommitResult.Written written, IWriteConfirmation confirmation) => null;
}
