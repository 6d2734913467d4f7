using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Actors.Users;
using Harper.Core.Operations;
using Harper.Core.SignIn;

namespace Harper.Host.Security.SignIn;

/// <summary>Tells operators why a token is refused, and how this node stands with its provider.</summary>
internal sealed class SignInOperations(Authentication authentication, IUserStore users) : IOperationFamily
{
    public IEnumerable<OperationEntry> Entries =>
    [
        new("explain_token", OperationAccess.SuperUser, ExplainAsync),
        new("sign_in_status", OperationAccess.SuperUser, StatusAsync) { Forwardable = true },
    ];

    private ProviderTokens? Provider => authentication.Passes.Provider;

    public IEnumerable<string> Alarms()
    {
        if (Provider is not { Config: var config, Keys: var keys }) yield break;
        var effect = keys.Ids.Count == 0 ? "so nobody can sign in by it" : "so this node goes on with its last keys";
        if (keys.Problem is { } problem) yield return $"The keys of the provider {config.Issuer} cannot be fetched, {effect}: {problem}";
        else if (keys.Current?.ByContent.Count == 0) yield return $"The provider {config.Issuer} has no key of RSA (2048 bits) or ECDSA, {effect}";
        if (keys.StoreProblem is { } unstored) yield return $"The keys of the provider are not stored for a start without it: {unstored}";
        foreach (var role in config.Rules.Roles.Select(one => one.Role).Distinct().Where(role => users.FindRole(role) is null))
            yield return $"authentication.oidc.roles names the role '{role}', which this node lacks, so its people are refused here";
    }

    private async ValueTask<OperationAnswer> ExplainAsync(OperationCall call, CancellationToken cancellation)
    {
        var check = new FieldCheck(call.Fields);
        var given = check.Required("token").Trim();
        if (given.Length > Authentication.MaxHeaderChars) check.Problem($"A token may have {Authentication.MaxHeaderChars} characters at most");
        check.Throw();
        var token = Authentication.TokenOf(given) ?? given;
        try
        {
            var caller = await authentication.Passes.ReadAsync(token, cancellation).ConfigureAwait(false)
                ?? await authentication.AuthenticateAsync($"Bearer {token}", null, cancellation).ConfigureAwait(false);
            var role = caller.Pass?.Role ?? users.Find(caller.User!)?.Role;
            return Answer(new { accepted = true, username = caller.User, role, expires = caller.Pass?.Ends?.ToUnixTimeMilliseconds(), claims = caller.Claims });
        }
        catch (Exception refusal) when (refusal is TokenRefusal or OperationError { Status: 401 })
        {
            var reason = refusal is TokenRefusal || refusal.Message != TokenRefusal.Invalid ? refusal.Message
                : "it names no issuer, and is no operation token that this node has made for a present password";
            return Answer(new { accepted = false, reason, claims = ClaimJson.OfToken(token)?.Claims });
        }
    }

    private async ValueTask<OperationAnswer> StatusAsync(OperationCall call, CancellationToken cancellation)
    {
        var (check, keys) = (new FieldCheck(call.Fields), Provider?.Keys);
        var refreshes = check.Flag("refresh") == true;
        check.Throw();
        if (keys is not null) await (refreshes ? keys.FetchAsync() : keys.Tried).WaitAsync(cancellation).ConfigureAwait(false);
        return Answer(new
        {
            issuer = Provider?.Config.Issuer,
            keys = keys?.Ids ?? [],
            fetched = keys?.FetchedAt is > 0 and var time ? time : (long?)null,
            alarms = Alarms().ToList(),
            refusals = authentication.Passes.Refused.List(),
        });
    }

    private static OperationAnswer Answer(object answer) => new(200, writer => JsonSerializer.Serialize(writer, answer, JsonSerializerOptions.Web));
}
