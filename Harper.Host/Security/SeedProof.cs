using System.Net;
using System.Security.Cryptography;
using System.Text;
using Harper.Actors.Users;
using Harper.Core.Operations;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Security;

/// <summary>
/// Tells a node that knows only a password which authority its seed has. As in SCRAM, both show that they have the salted hash, and the seed does so last, so
/// that nobody gets material for guessing by asking. The seed's proof covers the authority, so it is of no use to one who passes it on.
/// </summary>
/// <param name="fingerprint">Gives that of this node's authority; null: it has none of its own.</param>
internal sealed class SeedProof(IUserStore users, PasswordAlgorithm algorithm, Func<CancellationToken, Task<string?>> fingerprint)
{
    public const string Path = "/seed/proof";

    /// <summary>An unknown user gets a salt too, so that the answer does not tell who exists.</summary>
    private readonly Lazy<string> _decoy = new(() => RandomNumberGenerator.GetHexString(64));

    /// <returns>Whether the seed knows the password, and then the fingerprint of its authority.</returns>
    /// <exception cref="HttpRequestException">The seed gives no verdict.</exception>
    public static async Task<(bool IsProven, string? Fingerprint)> AskAsync(HttpClient http, Uri url, string user, string password, CancellationToken token)
    {
        var (asked, nonce) = ($"{url}?user={Uri.EscapeDataString(user)}", RandomNumberGenerator.GetHexString(32));
        if (PasswordHasher.HashBy(await http.GetStringAsync(new Uri(asked), token).ConfigureAwait(false), password) is not { } hash) return default;
        using var answer = await http.GetAsync(new Uri($"{asked}&nonce={nonce}&proof={Sign(hash, $"node {nonce}")}"), token).ConfigureAwait(false);
        if (answer.StatusCode == HttpStatusCode.Forbidden) return default;
        var words = (await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync(token).ConfigureAwait(false)).Split(' ');
        return words is [var authority, var proof] && IsSigned(proof, hash, $"seed {authority} {nonce}")
            ? (true, authority.Length == 0 ? null : authority) : default;
    }

    public async Task AnswerAsync(HttpContext context)
    {
        try
        {
            await ProveAsync(context).ConfigureAwait(false);
        }
        catch (OperationError busy)
        {
            context.Response.StatusCode = busy.Status;
        }
    }

    private async Task ProveAsync(HttpContext context)
    {
        var query = context.Request.Query;
        var (name, nonce, proof) = ($"{query["user"]}", $"{query["nonce"]}", $"{query["proof"]}");
        var hash = users.Find(name) is { Active: true, IsKey: false } user && users.FindRole(user.Role) is { IsSuperUser: true } ? user.PasswordHash
            : PasswordHasher.Recipe(algorithm, Convert.FromHexString(Sign(_decoy.Value, name))) + _decoy.Value;
        if (proof.Length == 0)
        {
            await context.Response.WriteAsync(PasswordHasher.RecipeOf(hash)).ConfigureAwait(false);
            return;
        }

        // A guess must wait in the same line as a log-in, or this would be the faster way to try passwords.
        await users.VerifyAsync(null, proof, context.RequestAborted).ConfigureAwait(false);
        if (!IsSigned(proof, hash, $"node {nonce}"))
        {
            context.Response.StatusCode = StatusCodes.Status403Forbidden;
            return;
        }

        var authority = await fingerprint(context.RequestAborted).ConfigureAwait(false);
        await context.Response.WriteAsync($"{authority} {Sign(hash, $"seed {authority} {nonce}")}").ConfigureAwait(false);
    }

    private static string Sign(string key, string text) => Convert.ToHexString(HMACSHA256.HashData(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(text)));

    private static bool IsSigned(string proof, string key, string text) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(proof), Encoding.UTF8.GetBytes(Sign(key, text)));
}
