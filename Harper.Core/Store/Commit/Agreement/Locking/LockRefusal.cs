using Harper.Core.Operations;

namespace Harper.Core.Agreement;

/// <summary>Why the leader has not done what a <see cref="LockRequest"/> asks. The names travel.</summary>
internal enum LockRefusal
{
    /// <summary>The request keeps its place in the queue, and is to be sent again.</summary>
    Waiting,

    /// <summary>Another holds a lock, and the request does not wait.</summary>
    Busy,

    Deadlock,

    /// <summary>Another leader has granted the session's locks, so it must claim them anew.</summary>
    NewLeader,

    /// <summary>The session no longer holds what it believes to hold.</summary>
    Lost,

    /// <summary>The leader has no room for more locks.</summary>
    Full,
}

/// <summary>A refusal travels as an error, which all nodes on its way pass on.</summary>
internal static class LockRefusals
{
    private const int Locked = 423;

    public static OperationError ToError(this LockRefusal refusal) => new(Locked, $"The locks were refused: {refusal}") { Kind = refusal.ToString() };

    /// <summary>Null: it is another error.</summary>
    public static LockRefusal? Of(OperationError error) => error.Status == Locked && Enum.TryParse<LockRefusal>(error.Kind, out var refusal) ? refusal : null;
}
