using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Core.Commit;

/// <summary>How a write or one of its stages has ended (ADR 19). The answer to the client and its right to repeat the write follow from this alone.</summary>
/// <param name="Written">Null: the write is not known to be stored.</param>
/// <param name="Error">What the client is told; null: all went well. A committed write has one if it lacks confirmations.</param>
internal readonly record struct WriteResult(CommitResult.Written? Written, OperationError? Error)
{
    /// <summary>The result of a transaction without writes.</summary>
    public static readonly WriteResult Nothing = new(new CommitResult.Written(default, [], []), null);

    public WriteCase Case => Error?.Case ?? (Written is null ? WriteCase.Unknown : WriteCase.Committed);

    /// <summary>Says what must be done anew in the case <see cref="WriteCase.Replan"/>.</summary>
    public ReplanCause Cause { get; private init; }

    public static WriteResult Of(CommitResult result) => result switch
    {
        CommitResult.Written written => new(written, null),
        CommitResult.Rejected { Reason: CommitRejection.KeyTaken } taken => new(null, ErrorOf(taken)) { Cause = ReplanCause.KeyTaken },
        CommitResult.Rejected { Reason: CommitRejection.StaleLoan } stale => new(null, ErrorOf(stale)) { Cause = ReplanCause.StaleRows },
        CommitResult.Rejected rejected => new(null, ErrorOf(rejected)),
        _ => throw new InvalidOperationException($"The commit of a write answered {result.GetType().Name}."),
    };

    /// <summary>The failure of a stage that may have stored something.</summary>
    public static WriteResult Of(OperationError error) => new(null, error.As(error.Case));

    /// <summary>The failure of a stage that stores nothing.</summary>
    public static WriteResult Unwritten(OperationError error) => Of(error.Unwritten());

    /// <summary>What a stage throws to have the write planned again. The client reads it only if the deadline passes first.</summary>
    public static OperationError Replan(string reason) => Later(503, reason, 1, WriteCase.Replan);

    public static OperationError ErrorOf(CommitResult.Rejected rejected) => rejected.Reason switch
    {
        _ when rejected is { State: IntentConflict.State, BlockedBy: { } intents } => IntentConflict.Error(intents).As(rejected.Case ?? WriteCase.Unavailable),
        _ when rejected is { State: { } state, Reason: not CommitRejection.Overloaded } =>
            new OperationError(ErrorOf(rejected with { State = null }).Status, rejected.Message) { Sql = (state, null), Violation = rejected.Violation },
        CommitRejection.KeyTaken or CommitRejection.StaleLoan => Replan(rejected.Message),
        CommitRejection.Overloaded => Later(503, rejected.Message, 1, rejected.Case, rejected.State, rejected.BlockedBy),
        CommitRejection.Stopping => Later(503, rejected.Message, 5, rejected.Case),
        CommitRejection.NoRoom => Later(507, rejected.Message, 10, rejected.Case),
        CommitRejection.Late => new OperationError(408, rejected.Message),
        CommitRejection.TooLarge => new OperationError(413, rejected.Message),
        CommitRejection.ConditionFailed => new OperationError(412, rejected.Message),
        CommitRejection.RecordExists or CommitRejection.Skipped => new OperationError(409, rejected.Message),
        CommitRejection.MayNotCreate => OperationError.Forbidden(rejected.Message),
        CommitRejection.AgainstRule => new OperationError(403, rejected.Message),
        CommitRejection.StoreFailed => new OperationError(500, rejected.Message),
        _ => OperationError.Bad(rejected.Message),
    };

    /// <summary>This result once the write is not planned again.</summary>
    public WriteResult Final() => Case == WriteCase.Replan ? new(null, Error!.As(WriteCase.Unavailable)) : this;

    public CommitResult.Written OrThrow() => Error is null ? Written! : throw Error;

    private static OperationError Later(int status, string reason, int seconds, WriteCase? outcome, string? state = null, TableName? blocker = null) =>
        new(status, reason)
        {
            RetryAfterSeconds = seconds,
            Case = outcome ?? WriteCase.Unavailable,
            Sql = state is null ? null : (state, null),
            BlockedBy = blocker,
        };
}

internal enum ReplanCause : byte
{
    /// <summary>The write may belong on another node, or to another decider.</summary>
    Moved,

    /// <summary>The rows that were fetched for the write are too old.</summary>
    StaleRows,

    /// <summary>A key that was generated for the write has been taken.</summary>
    KeyTaken,
}
