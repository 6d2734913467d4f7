using System.Collections.Immutable;
using Harper.Core.TransactionLog;

namespace Harper.Core.Commit;

/// <summary>Requests that are committed with one batch. If there is no memory for all of them, only the first ones are.</summary>
internal sealed class CommitStep(IReadOnlyList<CommitRequest> requests, int count)
{
    private readonly ImmutableArray<CommitResult>.Builder _results = ImmutableArray.CreateBuilder<CommitResult>(count);
    private ImmutableArray<LoggedTransaction> _logged = [];
    private bool _schemaChanged;

    public IReadOnlyList<CommitRequest> Requests => requests;

    public int Done => _results.Count;

    /// <summary>See <see cref="IDatabaseEngine.CommitOrShow"/>.</summary>
    public bool MayOweSync { get; init; }

    public bool IsDurable { get; set; }

    public bool IsOutOfMemory { get; set; }

    public void Resolve(CommitGroup group)
    {
        try
        {
            foreach (var request in requests) _results.Add(GroupResolution.Resolve(group, request));
        }
        catch (TooMuchAtOnceException)
        {
            // The requests before this one are committed. This one comes next, alone.
        }

        if (group.Refused is not null || !group.Positions.RowFilters.IsEmpty) Edges.EdgeResolution.Finish(group);
        if (group.State.Name.IsSystem) OwnLinks.Keep(group);
    }

    public void Sealed(CommitGroup group) => (_logged, _schemaChanged) = ([.. group.Logged], group.SchemaChanged);

    public void Forget()
    {
        _results.Clear();
        (_logged, _schemaChanged) = ([], false);
    }

    public CommitOutcome Outcome() => new(_results.DrainToImmutable(), _logged, _schemaChanged);

    public static CommitResult.Rejected Refusal(EngineSettings settings, bool outOfMemory) => outOfMemory
        ? new CommitResult.Rejected(CommitRejection.Overloaded, "The node has no memory for this transaction beside what else it does: try again in a moment, or send the records in several requests")
        : new CommitResult.Rejected(
            CommitRejection.TooLarge,
            $"The records that the transaction changes take more than the {settings.MaxWorkingBytes >> 20} MB that this node has for that: send them in several requests, or give the node more memory");

    /// <summary>
    /// Cuts a transaction in two. Returns the second half first, because the caller puts the halves on a stack. Only the last piece of a transaction moves
    /// positions.
    /// </summary>
    public static IEnumerable<CommitRequest.Remote> Halves(CommitRequest.Remote whole)
    {
        var changes = whole.Transaction.Changes;
        var middle = changes.Length / 2;
        yield return whole with { Transaction = whole.Transaction with { Changes = changes[middle..] } };
        yield return whole with { Transaction = whole.Transaction with { Changes = changes[..middle] }, IssuerPosition = null, IsPiece = true };
    }
}
