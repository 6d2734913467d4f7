using System.Text.Json;
using Harper.Core.Permissions;

namespace Harper.Core.Operations;

/// <summary>
/// The error of an operation that its caller is told about. Parsers and handlers throw it, and the carrier of the request, such as HTTP, turns it into an
/// answer.
/// </summary>
/// <param name="status">HTTP status.</param>
/// <param name="message">What is wrong and, where it is not obvious, what to do.</param>
public sealed class OperationError(int status, string message) : Exception(message)
{
    private WriteCase? _case;

    public int Status { get; } = status;

    /// <summary>What this error means for a write. Unless somebody has said so, a failure of the node leaves the outcome unknown.</summary>
    internal WriteCase Case
    {
        get => _case ?? (Status < 500 ? WriteCase.Refused : WriteCase.Unknown);
        init => _case = value;
    }

    /// <summary>The message has no key and no value of a record, so any node may store it.</summary>
    internal bool QuotesNoRecord { get; init; }

    /// <summary>Seconds after which the same call may succeed; sent as Retry-After.</summary>
    public int? RetryAfterSeconds { get; init; }

    /// <summary>The same call may succeed later, although the status says that it is the caller's fault.</summary>
    public bool IsTransient { get; init; }

    /// <summary>The cluster has not agreed within its deadline. The write may have taken effect, so the node does not repeat it by itself.</summary>
    internal bool LacksAgreement { get; init; }

    /// <summary>Too few nodes could confirm the write. That is no fault of its records, and may last for days, so a job does not wait for them.</summary>
    internal bool LacksPeers { get; init; }

    /// <summary>The node is joining, and does not know its cluster's databases yet.</summary>
    internal bool IsJoining { get; init; }

    /// <summary>The original's name for this kind of error, which REST puts before the message; null: the name that belongs to the status.</summary>
    public string? Kind { get; init; }

    /// <summary>Writes further properties of the answer beside <c>error</c>, such as the two lists of a permission failure.</summary>
    public Action<Utf8JsonWriter>? Details { get; init; }

    /// <summary>The SQLSTATE, and the offset in the statement; null: the state follows from the status.</summary>
    internal (string State, int? At)? Sql { get; init; }

    internal Violation? Violation { get; init; }

    internal SqlDiagnostics? Diagnostics { get; init; }

    /// <summary>The intent table of the large transaction, or the fence of the rewrite, for which the write has to wait.</summary>
    internal Identity.TableName? BlockedBy { get; init; }

    public static OperationError Bad(string message) => new(400, message);

    public static OperationError NotFound(string message) => new(404, message);

    /// <summary>The original's answer to a missing permission, with a text that says what is not allowed.</summary>
    public static OperationError Forbidden(string what) => new AccessRefusal { Texts = [what] }.ToError();

    /// <summary>This error as that of a step which stores nothing. A case that was stated stays.</summary>
    internal OperationError Unwritten() => _case is null && Status is 502 or 503 or 507 ? As(WriteCase.Unavailable) : this;

    /// <summary>A copy, because several requests may have been given the same error.</summary>
    internal OperationError As(WriteCase outcome) => _case == outcome ? this : Copy(outcome, Sql, Diagnostics);

    /// <summary>A copy without a position in the statement.</summary>
    internal OperationError WithDiagnostics(SqlDiagnostics fields) => Copy(_case, Sql is var (state, _) ? (state, null) : null, fields);

    private OperationError Copy(WriteCase? outcome, (string State, int? At)? sql, SqlDiagnostics? fields) => new(Status, Message)
    {
        _case = outcome,
        RetryAfterSeconds = RetryAfterSeconds,
        IsTransient = IsTransient,
        LacksAgreement = LacksAgreement,
        LacksPeers = LacksPeers,
        IsJoining = IsJoining,
        QuotesNoRecord = QuotesNoRecord,
        Kind = Kind,
        Details = Details,
        Sql = sql,
        Diagnostics = fields,
        Violation = Violation,
        BlockedBy = BlockedBy,
    };
}
