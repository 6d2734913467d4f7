using System.Security.Cryptography;
using System.Text;
using Harper.Core.SignIn;

namespace Harper.Actors.Users;

/// <summary>A user of this node: a row of <c>system.hdb_user</c>. No answer shows the hash (R-USR-06).</summary>
/// <param name="Role">Id of the role, which is its name.</param>
/// <param name="PasswordHash">Algorithm, cost, salt and hash in one text; see PasswordHasher.</param>
/// <param name="CreatedTime">Milliseconds since 1970.</param>
public sealed record UserAccount(
    string Username, string Role, bool Active, string PasswordHash, double CreatedTime = 0, double UpdatedTime = 0)
{
    /// <summary>The hash of the last refresh token that was issued; only that one is valid. Null: none is.</summary>
    public string? RefreshToken { get; init; }

    /// <summary>
    /// Identifies the password without revealing anything about it. Tokens and sessions carry this value, so they end with the password that they were issued
    /// under (R-OPS-12). It is made from the salted hash, so it does not help to guess the password.
    /// </summary>
    public string Credential => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(PasswordHash)).AsSpan(0, 8));

    /// <summary>The account is a program's key, and has no password.</summary>
    internal bool IsKey => ApiKey.IsStored(PasswordHash) && Username.StartsWith(ApiKey.UserPrefix, StringComparison.Ordinal);

    /// <summary>The form in which a refresh token is stored.</summary>
    public static string HashToken(string token) => Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    public bool HoldsRefreshToken(string token) => RefreshToken is { } kept
        && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(kept), Encoding.UTF8.GetBytes(HashToken(token)));
}
