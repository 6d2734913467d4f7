using Harper.Core.Commit;

namespace Harper.Actors.Commit;

/// <summary>A request that waits for the writer, and the task that its caller awaits.</summary>
/// <param name="inWritersTurn">The caller goes on in the <see cref="WritersTurn"/>, not on the pool.</param>
internal sealed class PendingCommit(CommitRequest request, bool inWritersTurn)
    : TaskCompletionSource<CommitResult>(inWritersTurn ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously)
{
    private static readonly CommitRequest Answered = new CommitRequest.Positions([]);

    public CommitRequest Request { get; private set; } = request;

    public int Records { get; } = CountRecords(request);

    /// <summary>Null: the request belongs to no trace.</summary>
    public Metrics.TracedCommit? Trace { get; init; }

    /// <summary>How much the request counts in a group: its bytes and a small fixed amount, so that empty requests count too.</summary>
    public long Weight => Request.Bytes + 64;

    /// <summary>
    /// Called when the request was answered: lets go of the written records. The queue does not clear the places that it peeked at, so it may refer to this
    /// object long after it was taken out.
    /// </summary>
    public void LetGo() => Request = Answered;

    public static int CountRecords(CommitRequest request) => request switch
    {
        CommitRequest.Local local => local.Writes.Length,
        CommitRequest.Remote remote => remote.Transaction.Changes.Length,
        CommitRequest.CopyChunk chunk => chunk.Changes.Length,
        CommitRequest.MergeRows rows => rows.Changes.Length,
        CommitRequest.Quarantine quarantine => quarantine.Transaction.Changes.Length,
        CommitRequest.Evict evict => evict.MaxRows,
        CommitRequest.DeleteHere delete => delete.Rows.Length,
        CommitRequest.FillValues fill => fill.Rows.Length,
        CommitRequest.ReleaseValues release => release.Rows.Length,
        _ => 1,
    };
}
