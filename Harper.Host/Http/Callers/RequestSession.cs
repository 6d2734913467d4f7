using System.Text;
using Harper.Actors.Callers;
using Harper.Actors.Operations;
using Harper.Core.Callers;
using Harper.Core.Operations;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Http.Callers;

/// <summary>The header <c>X-Harper-Session</c> of one request and of its answer.</summary>
internal sealed class RequestSession
{
    public const string Header = "X-Harper-Session";

    /// <summary>Tells a client what became of its request, where the status does not.</summary>
    public const string OutcomeHeader = "X-Harper-Outcome";

    private readonly SessionTokens _tokens;
    private readonly HttpResponse _response;
    private readonly SessionScope _scope;
    private SessionToken? _brought;
    private bool _isBehind;

    private RequestSession(SessionTokens tokens, HttpResponse response, SessionScope scope) => (_tokens, _response, _scope) = (tokens, response, scope);

    /// <summary>What another node has written for this request.</summary>
    public SessionToken? Elsewhere { get; set; }

    /// <inheritdoc cref="Caller.Seen"/>
    public SessionReads? Reads { get; private set; }

    /// <summary>
    /// Waits until the node has what the request's token names. The answer gets its token when it begins, after the records were read or written.
    /// </summary>
    /// <exception cref="OperationError">400: the header holds no token. 503: the node has not caught up in time.</exception>
    public static async ValueTask<RequestSession> EnterAsync(HttpContext context, SessionTokens tokens, SessionScope scope)
    {
        var session = new RequestSession(tokens, context.Response, scope);
        if (context.Request.Headers[Header].ToString() is { Length: > 0 } text)
        {
            session._brought = SessionToken.Parse(Encoding.UTF8.GetBytes(text))
                ?? throw OperationError.Bad($"{Header} holds nothing that a node has given: send the header of the last answer as it was, or none");
        }
        session.Reads = tokens.ReadsOf(session._brought, scope);
        if (!context.Response.HasStarted) context.Response.OnStarting(static state => ((RequestSession)state).Answer(), session);
        if (session._brought is not { } brought || tokens.IsMet(brought)) return session;
        session._isBehind = true;
        if (await tokens.WaitAsync(brought, context.RequestAborted).ConfigureAwait(false) is { } refusal) throw refusal;
        session._isBehind = false;

        // Replicas must have what has come meanwhile in place of the marks that a full token has lost.
        if (brought.IsFull) session.Reads = tokens.ReadsOf(brought, scope);
        return session;
    }

    private Task Answer()
    {
        var token = _isBehind ? _brought! : _tokens.Issue(_brought, _scope);
        if (Reads is { } reads) token = _tokens.With(token, reads);
        if (Elsewhere is { } elsewhere) token = new SessionToken(0, token.With(elsewhere.Marks).Marks);
        _response.Headers[Header] = token.Text;
        if (_isBehind) _response.Headers[OutcomeHeader] = "behind";
        return Task.CompletedTask;
    }
}
