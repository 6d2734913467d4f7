using Harper.Actors.Transport;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Harper.Host.Http;

/// <summary>Requests for a WebSocket: an upgrade in HTTP/1.1, or a stream in HTTP/2 (RFC 8441), which browsers choose if they have such a connection.</summary>
internal static class SocketRequests
{
    public static bool IsWebSocket(HttpRequest request) => HttpMethods.IsGet(request.Method)
        ? request.Headers.Upgrade.ToString().Equals("websocket", StringComparison.OrdinalIgnoreCase)
            && request.HttpContext.Features.Get<IHttpUpgradeFeature>()?.IsUpgradableRequest == true && request.Headers.SecWebSocketKey.Count == 1
        : HttpMethods.IsConnect(request.Method)
            && request.HttpContext.Features.Get<IHttpExtendedConnectFeature>() is { IsExtendedConnect: true, Protocol: "websocket" };

    /// <summary>Answers a request that <see cref="IsWebSocket"/>, and returns the stream of its frames.</summary>
    public static async ValueTask<Stream> AcceptAsync(HttpContext context, string? protocol)
    {
        var headers = context.Response.Headers;
        headers.SecWebSocketProtocol = protocol;
        if (HttpMethods.IsConnect(context.Request.Method))
            return await context.Features.GetRequiredFeature<IHttpExtendedConnectFeature>().AcceptAsync().ConfigureAwait(false);
        headers.Connection = "Upgrade";
        headers.Upgrade = "websocket";
        headers.SecWebSocketAccept = WebSocketUpgrade.AcceptOf(context.Request.Headers.SecWebSocketKey!);
        return await context.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync().ConfigureAwait(false);
    }
}
