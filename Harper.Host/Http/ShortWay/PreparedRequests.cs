using Harper.Actors.Callers;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Prepared;
using Harper.Core.Operations;
using Harper.Host.Monitoring;
using Harper.Host.Security;

namespace Harper.Host.Http.ShortWay;

/// <param name="Name">The operation as the body names it.</param>
internal sealed record PreparedRequest(OperationTemplate Body, string Name, PreparedOperation Operation, OperationDispatcher Dispatcher, RequestCounts Counts)
{
    public required SessionTokens Sessions { get; init; }

    public required SessionScope Scope { get; init; }

    /// <summary>Null: the operation cannot be repeated.</summary>
    public required RequestLedger? Ledger { get; init; }
}

/// <summary>The operations that one connection has prepared under one log-in. They end with it, after a second at the latest.</summary>
internal sealed class PreparedRequests(RecentLogIn logIn)
{
    /// <summary>This also bounds the work that is wasted on a client whose requests cannot be prepared, or never fit.</summary>
    private const int MostTries = 16;

    private readonly List<PreparedRequest> _requests = [];
    private int _tries;

    public RecentLogIn LogIn => logIn;

    public bool MayTryAnother() => ++_tries <= MostTries;

    public void Add(PreparedRequest request) => _requests.Add(request);

    public PreparedRequest? Find(ReadOnlyMemory<byte> body, out ReadOnlyMemory<byte> list)
    {
        list = default;
        if (!logIn.Holds) return null;
        foreach (var request in _requests)
            if (request.Body.Fits(body, out list)) return request;
        return null;
    }
}
