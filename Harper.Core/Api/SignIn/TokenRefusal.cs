using Harper.Core.Operations;

namespace Harper.Core.SignIn;

/// <summary>Why a token or a key is refused. The reason tells of settings and users, so only operators get it.</summary>
internal sealed class TokenRefusal(string reason) : Exception(reason)
{
    public const string Invalid = "invalid token";

    /// <summary>What the bearer is told.</summary>
    public OperationError Answer { get; init; } = new(401, Invalid);

    public static TokenRefusal Expired(DateTimeOffset ended) => new($"it expired at {ended:u}") { Answer = new(401, "token expired") };
}
