using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Constraints;

/// <summary>The refusal of a write that meets another transaction's write intents.</summary>
internal static class IntentConflict
{
    /// <summary>PostgreSQL's lock_not_available. A rejection carries it, with the intent table, from the leader to the node of the session.</summary>
    public const string State = "55P03";

    public static CommitResult.Rejected Rejection(TableName intents) =>
        new(CommitRejection.Overloaded, MessageOf(intents)) { State = State, BlockedBy = intents };

    public static OperationError Error(TableName intents) =>
        new(503, MessageOf(intents)) { RetryAfterSeconds = 1, Case = WriteCase.Unavailable, Sql = (State, null), BlockedBy = intents };

    private static string MessageOf(TableName intents) =>
        $"Nothing was written, because a large transaction has locked rows of '{HiddenTables.TargetOf(intents)}': try again when it has ended";
}
