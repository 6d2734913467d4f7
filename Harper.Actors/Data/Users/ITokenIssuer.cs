using Harper.Core.Operations;

namespace Harper.Actors.Users;

/// <summary>What a token is for: operations, or getting the next token for operations.</summary>
public enum TokenUse { Operation, Refresh }

/// <summary>The contents of a valid token.</summary>
/// <param name="Credential">Names the password that the user had; see <see cref="UserAccount.Credential"/>.</param>
/// <param name="Role">A role of an application. The operations API refuses a token that has one.</param>
public sealed record TokenClaims(string Username, TokenUse Use, string? Credential, string? Role);

/// <summary>Issues and reads tokens. Each node signs with keys of its own, so tokens of other nodes are refused here.</summary>
public interface ITokenIssuer
{
    /// <param name="life">Null: the configured life for this use.</param>
    string Issue(UserAccount account, UserRole? role, TokenUse use, TimeSpan? life = null, string? forRole = null);

    /// <exception cref="OperationError">401: <c>invalid token</c> or <c>token expired</c>.</exception>
    ValueTask<TokenClaims> ReadAsync(string token);

    /// <summary>Whether a token that was read before is known to be valid now. False: it must be read again.</summary>
    bool IsStillValid(string token) => false;
}
