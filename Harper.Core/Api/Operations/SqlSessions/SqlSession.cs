namespace Harper.Core.Operations;

/// <summary>A session on PostgreSQL's port. It travels as JSON, with times in milliseconds since 1970.</summary>
internal sealed record SqlSession(int Pid, string Node, string User, string Database, string State)
{
    /// <summary>Equal for sessions that may see and end each other; null: only a super_user may.</summary>
    public string? Identity { get; init; }

    /// <summary>Identifies the session in the leader's lock table.</summary>
    public Guid? LockOwner { get; init; }

    public string Application { get; init; } = "";

    public string ClientAddress { get; init; } = "";

    public int ClientPort { get; init; }

    public long SessionStart { get; init; }

    public long? TransactionStart { get; init; }

    /// <summary>Null until the transaction has written, or has asked for its ID.</summary>
    public long? TransactionId { get; init; }

    public long? QueryStart { get; init; }

    public long StateChange { get; init; }

    /// <summary>The running or last statement; null: it may contain data that must not reach this node.</summary>
    public string? Query { get; init; }

    /// <summary>The process IDs that it waits for. Only the answer to a client has them.</summary>
    public int[]? BlockedBy { get; init; }
}

/// <summary>Cancels the statement of a session, or terminates the session.</summary>
/// <param name="Secret">The key of a client's cancel request; null: the sender has checked its caller's rights.</param>
internal sealed record SessionSignal(int Pid, bool Terminates, int? Secret = null);
