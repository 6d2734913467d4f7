using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Storage;

namespace Harper.Core.Positions;

/// <summary>What clients and operators are told about an incomplete replica.</summary>
internal static class ReplicaErrors
{
    private const string Incomplete = "is incomplete on this node";
    private const string JoiningMessage = $"The list of databases {Incomplete}, which is joining its cluster: try again, or use another node";

    /// <summary>Scripts and peers pass on only the text of an error.</summary>
    public static bool IsIn(string message) => message.Contains(Incomplete, StringComparison.Ordinal);

    public static OperationError Unavailable(DatabaseName database, ReplicationPositions positions) =>
        new OperationError(503, Describe(database, positions)) { RetryAfterSeconds = 1, QuotesNoRecord = true }.Unwritten();

    /// <summary>Leaves out the store's own message, whose paths are not for every caller.</summary>
    public static OperationError Unreadable(StoreException failure)
    {
        var cause = failure.Fault switch
        {
            StoreFault.Corrupt => "its files are damaged",
            StoreFault.DiskFull => "its disk is full",
            StoreFault.NoPermission or StoreFault.Locked => "its files are not accessible",
            StoreFault.UnknownFormat => "a later release has written its data",
            _ => "its store is closed or has failed",
        };
        var message = $"This node cannot read the database, because {cause}: try again, or use another node";
        return new OperationError(503, message) { RetryAfterSeconds = 5, QuotesNoRecord = true };
    }

    public static OperationError Joining() =>
        new OperationError(503, JoiningMessage)
        {
            RetryAfterSeconds = 1,
            IsJoining = true,
        }.Unwritten();

    public static string Describe(DatabaseName database, ReplicationPositions positions)
    {
        if (new ReplicaState(positions).AwaitsDeferredRows)
        {
            return $"Database '{database}' {Incomplete}, which has copied rows with timestamps ahead of its clock: try again, or use another node. "
                + "Compare the clocks of the nodes. To serve without those rows until they are due, run accept_data_loss";
        }

        if (positions.Missing is null && new ReplicaState(positions).AwaitsPartialCommit)
        {
            return $"Database '{database}' {Incomplete}, which has received only a part of a transaction: try again, or use another node. "
                + "If no replica has that transaction any more, run accept_data_loss";
        }

        var cause = positions.Missing?.Cause switch
        {
            MissingCause.Repair => "lost rows to damaged files and has not yet copied them from a complete replica",
            MissingCause.Restore => "was restored from a backup and has not yet caught up with a complete replica",
            _ => "is still copying it",
        };
        var lastResort = positions is { Missing: not null, Copy: null }
            ? ". Check that its peers are running. If no complete replica will return, run accept_data_loss"
            : "";
        return $"Database '{database}' {Incomplete}, which {cause}: try again, or use another node{lastResort}";
    }

    public static IEnumerable<string> Alarms(DatabaseName database, ReplicationPositions positions)
    {
        // An ordinary join is no fault, and the status lists its copy.
        if (positions.Missing is { Cause: MissingCause.Repair or MissingCause.Restore } or { Merged.IsEmpty: false })
            yield return Describe(database, positions);
        if (!positions.MayHaveLostRows) yield break;
        yield return $"Database '{database}' may have lost rows, because its repair found no complete replica or its first copy lost its source. "
            + "Compare it with a backup, and run accept_data_loss to clear this alarm";
    }
}
