using Harper.Actors.Callers;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Prepared;
using Harper.Core.Operations;
using Harper.Host.Monitoring;
using Harper.Host.Security;

namespace Harper.Host.Http.ShortWay;

/// <param name="Name">The operation as the body names it, or the path of the table.</param>
/// <param name="AnswerTo">Logs a failure, and turns it into an answer.</param>
internal sealed record PreparedRequest(string Name, PreparedOperation Operation, Func<Exception, OperationAnswer> AnswerTo, RequestCounts Counts)
{
    public string Method { get; init; } = "POST";

    /// <summary>Null: the request is for the record that its URL names.</summary>
    public OperationTemplate? Body { get; init; }

    /// <summary>Whether the URL that ends with this key still names a record of the table.</summary>
    public Func<string, bool>? TakesKey { get; init; }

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

    /// <param name="key">The end of the URL; empty for an operation.</param>
    public PreparedRequest? Find(string key, ReadOnlyMemory<byte> body, out ReadOnlyMemory<byte> list)
    {
        list = body;
        if (!logIn.Holds) return null;
        foreach (var request in _requests)
            if (request.Body?.Fits(body, out list) ?? request.TakesKey!(key)) return request;
        return null;
    }
}
