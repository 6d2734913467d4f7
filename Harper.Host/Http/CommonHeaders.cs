using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Harper.Host.Http;

/// <summary>The headers that every answer has, whether it turns out to be an error or not.</summary>
internal static class CommonHeaders
{
    private static readonly string[] Names =
    [
        HeaderNames.Server, HeaderNames.KeepAlive, HeaderNames.Vary, HeaderNames.AccessControlAllowOrigin, HeaderNames.AccessControlAllowCredentials,
        HeaderNames.AccessControlExposeHeaders, HeaderNames.Connection, Callers.RequestSession.OutcomeHeader,
    ];

    /// <summary>Forgets an answer that was not sent yet. Without the CORS headers a page could not tell the error that follows from a dead server.</summary>
    public static void BeginAnew(this HttpResponse response)
    {
        var kept = Array.ConvertAll(Names, name => response.Headers[name]);
        response.Clear();
        for (var i = 0; i < Names.Length; i++) response.Headers[Names[i]] = kept[i];
    }
}
