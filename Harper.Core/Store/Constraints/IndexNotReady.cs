using Harper.Core.Commit;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Constraints;

/// <summary>The refusal of a write whose constraint needs an index that is still being built.</summary>
internal static class IndexNotReady
{
    /// <summary>PostgreSQL's object_in_use. A rejection carries it from the leader to the node of the session.</summary>
    public const string State = "55006";

    public static OperationError Error(TableDefinition table) =>
        new(503, $"Nothing was written, because a constraint needs an index that is still being built on '{table.Name}': try again")
        {
            Sql = (State, null),
        };

    /// <summary>A schema change whose validation has paused is repeated in the same way.</summary>
    public static OperationError Validating(TableDefinition table) =>
        new(503, $"Nothing was written, because the rows of '{table.Name}' are still being validated: add the constraint in a transaction of its own")
        {
            Sql = (State, null),
        };

    public static bool Is(OperationError error) => error is { Status: 503, Sql.State: State };

    public static bool Is(CommitResult result) => result is CommitResult.Rejected { Reason: CommitRejection.Overloaded, State: State };
}
