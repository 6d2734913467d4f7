using Harper.Actors.Callers;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Prepared;
using Harper.Core.Operations;
using Harper.Host.Http.ContentTypes;
using Harper.Host.Monitoring;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Http.ShortWay;

/// <summary>Decides which of the operations that Kestrel has read may take the short way when they come again.</summary>
internal sealed class RequestPreparation(RequestFront front, OperationDispatcher dispatcher, RequestCounts counts, RequestLedger ledger)
{
    /// <summary>Called when an operation with a repeated head was answered.</summary>
    public void Offer(RepeatedRequests connection, HttpContext context, ReadOnlyMemory<byte> body, OperationFields fields)
    {
        if (context.Response.StatusCode != 200 || !NeedsPlainAnswer(context.Request.Headers) || front.LogInOf(context) is not { } logIn) return;
        var (prepared, name) = (connection.PreparedFor(logIn), fields.Text("operation")!);
        if (prepared.MayTryAnother() && dispatcher.Prepare(fields, logIn.Caller) is { } operation
            && fields.Raw(operation.ListField) is { } list && OperationTemplate.Of(body.Span, list.Span) is { } template)
            prepared.Add(new PreparedRequest(name, operation, failure => dispatcher.AnswerTo(failure, name), counts)
            {
                Body = template,
                Sessions = front.Sessions,
                Scope = front.Sessions.ScopeOf(fields),
                Ledger = operation is PreparedWrite ? ledger : null,
            });
    }

    private static bool NeedsPlainAnswer(IHeaderDictionary headers) =>
        headers.Origin.Count == 0 && headers.Expect.Count == 0 && !CurrentRead.IsAsked(headers) && AnswerTypes.Choose(headers.Accept) == AnswerType.Json;
}
