using Harper.Actors.Operations;
using Harper.Actors.Users;
using Harper.Core.Operations;

namespace Harper.Host.Http.Rest;

/// <summary>Ends a stream before its next event once its reader could not begin it any more.</summary>
/// <param name="hasRights">Whether the user, its password, its role and its session are as they were when this watch was made.</param>
/// <param name="identify">Checks the credentials of the request again.</param>
/// <param name="isToken">A token may become too old at any moment, and is quickly checked.</param>
internal sealed class LogInWatch(Caller caller, Func<bool> hasRights, Func<ValueTask<Caller>> identify, bool isToken)
{
    private const long IdentifyEveryMs = 30_000;

    /// <summary>The first check is a whole one, because the password may have changed while it was verified.</summary>
    private long _identifyAt;

    /// <exception cref="OperationError">401: the log-in no longer holds.</exception>
    public ValueTask CheckAsync()
    {
        if (!hasRights()) throw LastingRights.Lost();
        if (caller.Pass is not null) return default;
        return isToken || Environment.TickCount64 >= _identifyAt ? IdentifyAsync() : default;
    }

    private async ValueTask IdentifyAsync()
    {
        _identifyAt = Environment.TickCount64 + IdentifyEveryMs;
        if ((await identify().ConfigureAwait(false)).User != caller.User) throw LastingRights.Lost();
    }
}
