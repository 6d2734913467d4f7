using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Host.Configuration;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Http;

/// <summary>Tells pages where people sign in. Anybody may ask, since the address bar shows all of it during a sign-in.</summary>
internal static class SignInDocument
{
    private const string Path = "/.well-known/harper-sign-in";

    public static RequestDelegate Before(RequestFront front, OidcConfig? config, RequestDelegate others) => context =>
        context.Request.Path.Value == Path && HttpMethods.IsGet(context.Request.Method) ? AnswerAsync(context, front, config) : others(context);

    private static async Task AnswerAsync(HttpContext context, RequestFront front, OidcConfig? config)
    {
        front.Begin(context, out var started);
        context.Response.Headers.CacheControl = "no-cache";
        object document = config is null ? new { }
            : new { config.Issuer, config.Audience, config.ClientId, config.Scope, config.Parameters, config.Rules.UserClaim };
        var answer = new OperationAnswer(200, writer => JsonSerializer.Serialize(writer, document, JsonSerializerOptions.Web));
        await AnswerWriter.WriteAsync(context, answer, started, context.RequestAborted).ConfigureAwait(false);
    }
}
