namespace Harper.Core.Commit;

/// <summary>
/// Joins the requests of one connection, of which many wait for the writer at a time. Once one is refused, so are all that come after it, because they would
/// move a position past changes that are not here. Only the writer uses it.
/// </summary>
internal sealed class RequestChain
{
    /// <summary>Null: every request so far was taken.</summary>
    public CommitResult.Rejected? Refusal { get; private set; }

    public void Note(CommitResult result) => Refusal ??= result as CommitResult.Rejected;
}
