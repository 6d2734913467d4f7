using Harper.Actors.Operations;
using Harper.Actors.Peers;
using Harper.Core.Operations;

namespace Harper.Host.Composition;

/// <summary>
/// Stands in for the authentication until the users can be read. The node must run before its tables can be read, and until then peers that show credentials
/// are told to try again.
/// </summary>
internal sealed class LateCredentials : IPeerCredentials
{
    private volatile IPeerCredentials? _real;

    public void Use(IPeerCredentials real) => _real = real;

    public ValueTask<Caller?> AuthenticateAsync(string authorization, CancellationToken cancellation) =>
        ((IPeerCredentials)this).AuthenticateAsync(authorization, remote: null, cancellation);

    ValueTask<Caller?> IPeerCredentials.AuthenticateAsync(string authorization, System.Net.IPAddress? remote, CancellationToken cancellation) =>
        _real?.AuthenticateAsync(authorization, remote, cancellation) ?? throw new OperationError(503, "the node is starting, try again");
}
