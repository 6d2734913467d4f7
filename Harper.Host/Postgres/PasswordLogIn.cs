using System.Net;
using System.Text;
using Harper.Actors.Operations;
using Harper.Host.Security;

namespace Harper.Host.Postgres;

/// <summary>The log-in of a connection that has only a name and a password, where a token may stand as the password. Both are judged as over HTTP.</summary>
internal sealed class PasswordLogIn(Authentication authentication, string user, string password, IPAddress remote)
{
    private readonly bool _isToken = Authentication.IsToken(password);
    private (Caller Caller, Func<bool> HasRights)? _known;

    /// <inheritdoc cref="Actors.Postgres.PgLogIn"/>
    public ValueTask<Caller> CallerAsync() => !_isToken && _known is var (caller, hasRights) && hasRights() ? new(caller) : VerifyAsync();

    private async ValueTask<Caller> VerifyAsync()
    {
        if (_known is not var (caller, hasRights) || !hasRights()) hasRights = authentication.RightsOf(caller = await IdentifyAsync().ConfigureAwait(false));
        else if (!_isToken || caller.Pass is not null) return caller;

        // A token may have ended. A password may have changed while it was verified, and the rights are watched only from then on.
        await IdentifyAsync().ConfigureAwait(false);
        _known = (caller, hasRights);
        return caller;
    }

    private ValueTask<Caller> IdentifyAsync() => authentication.AuthenticateAsync(
        _isToken ? $"Bearer {password}" : $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"))}", remote, default, api: "postgres");
}
