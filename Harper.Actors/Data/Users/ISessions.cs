using Harper.Core.Operations;

namespace Harper.Actors.Users;

/// <summary>Log-ins that a browser keeps in a cookie (R-USR-07). They hold on this node only, and end when the user's password changes.</summary>
public interface ISessions
{
    /// <summary>Returns the text for the cookie. It is random, and only its hash is stored.</summary>
    /// <exception cref="OperationError">403: sessions are switched off. 503: there are too many.</exception>
    Task<string> BeginAsync(UserAccount account, CancellationToken cancellation);

    /// <summary>
    /// The session's user, and that user's <see cref="UserAccount.Credential"/> when the session began; null: there is no such session any more.
    /// </summary>
    (string Username, string Credential)? Find(string session);

    Task EndAsync(string session, CancellationToken cancellation);
}
