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
    public int Status { get; } = status;

    /// <summary>Seconds after which the same call may succeed; sent as Retry-After.</summary>
    public int? RetryAfterSeconds { get; init; }

    /// <summary>The same call may succeed later, although the status says that it is the caller's fault.</summary>
    public bool IsTransient { get; init; }

    /// <summary>The cluster has not agreed within its deadline. The write may have taken effect, so the node does not repeat it by itself.</summary>
    internal bool LacksAgreement { get; init; }

    /// <summary>The original's name for this kind of error, which REST puts before the message; null: the name that belongs to the status.</summary>
    public string? Kind { get; init; }

    /// <summary>Writes further properties of the answer beside <c>error</c>, such as the two lists of a permission failure.</summary>
    public Action<Utf8JsonWriter>? Details { get; init; }

    public static OperationError Bad(string message) => new(400, message);

    public static OperationError NotFound(string message) => new(404, message);

    /// <summary>The original's answer to a missing permission, with a text that says what is not allowed.</summary>
    public static OperationError Forbidden(string what) => new AccessRefusal { Texts = [what] }.ToError();
}
