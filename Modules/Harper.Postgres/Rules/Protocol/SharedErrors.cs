using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Words the errors that all APIs share in the manual's terms. HTTP clients may match their text, whereas PostgreSQL
/// clients match the SQLSTATE.
/// </summary>
internal static class SharedErrors
{
    private const string NoLeader = "The cluster cannot decide now";
    private const string Behind = "has not received all that the cluster has decided";
    private const string SchemaChanges = "Schema changes need the quorum too, even for eventually consistent tables.";
    private const string LocalReads = "To read this node's possibly stale data meanwhile, run SET harper.read = local.";

    private static readonly (string Shared, string Plain)[] Phrases =
    [
        (NoLeader, "strongly consistent tables are unavailable"),
        ("there is no majority: ", "no quorum: "),
        (". Bring them back, or give their new addresses with move_node. If they are lost for good, "
            + "use remove_node and then reset_consensus", ""),
        ("this node does not vote, and no hub can ask for it", "no hub with a quorum is reachable"),
        ("may have a group already", "may already have a Raft log"),
        ("the first decision needs", "the first election needs"),
        ("the lead is passing to another voter", "the leader is changing"),
        ("Read before you repeat it", "Check its result before you retry"),
        ("' takes no writes", "' is rejecting writes"),
        ("Writes go on by themselves when there are", "Writes resume when the free space reaches"),
        ("a table on which the cluster agrees", "a strongly consistent table"),
        (", on which the cluster agrees,", ", which is strongly consistent,"),
        ("commit the two apart", "commit them separately"),
        ("ordinary table", "eventually consistent table"),
        ("an agreed table", "a strongly consistent table"),
        ("An agreed table", "A strongly consistent table"),
        ("its current reads", "its linearizable reads"),
        ("spread table", "sharded table"),
        ("strict places", "geo-pinned locations"),
        ("rule by row", "row-level security policy"),
        ("a node that is away", "a partitioned node"),
    ];

    public static (string Message, string? Hint) Describe(OperationError error)
    {
        var shared = PgError.MessageOf(error);

        // Other errors are this dialect's own, and may quote a value or come from RAISE.
        var isShared = error.Sql is null
            || error is { Sql.State: PgError.NotServedState or "57P03" or "40003", Diagnostics: null };
        if (!isShared) return (shared, null);

        var message = shared;
        foreach (var phrase in Phrases) message = message.Replace(phrase.Shared, phrase.Plain, StringComparison.Ordinal);
        var hint = MessageHints.RemedyFor(shared) ?? MessageHints.For(message);
        if (shared.Contains(NoLeader, StringComparison.Ordinal)) return (message, $"{hint} {SchemaChanges} {LocalReads}");
        return (message, shared.Contains(Behind, StringComparison.Ordinal) ? $"{hint} {LocalReads}" : hint);
    }
}
