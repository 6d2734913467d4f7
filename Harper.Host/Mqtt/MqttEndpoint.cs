using System.IO.Pipelines;
using System.Net;
using System.Net.WebSockets;
using System.Text;
using Harper.Actors.Mqtt;
using Harper.Actors.Operations;
using Harper.Core.Operations;
using Harper.Core.SignIn;
using Harper.Host.Http;
using Harper.Host.Http.Sockets;
using Harper.Host.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Mqtt;

/// <summary>Hands the sockets of MQTT clients to the broker, with the way to find out who they are.</summary>
/// <param name="anonymous">The log-in of a client without credentials; null: there is none.</param>
/// <param name="certificates">Checks the certificates that clients show at the secure port; null: they are not asked for any.</param>
internal sealed class MqttEndpoint(
    Lazy<MqttBroker> broker, Authentication authentication, Func<MqttLogIn>? anonymous, ClientCertificates? certificates, RequestFront front)
{
    /// <summary>Whether a request opens a WebSocket for MQTT and nothing else.</summary>
    public static bool IsAskedFor(HttpRequest request) =>
        request.Headers.SecWebSocketProtocol.Count > 0 && SocketRequests.IsWebSocket(request) && request.Headers.SecWebSocketVersion == "13"
        && Offered(request) is [_, ..] offered && offered.All(name => name.StartsWith("mqtt", StringComparison.OrdinalIgnoreCase));

    public void RecoverSessions() => broker.Value.Recover();

    public Task ServeAsync(ConnectionContext connection)
    {
        var remote = (connection.RemoteEndPoint as IPEndPoint)?.Address ?? IPAddress.None;
        var shown = connection.Features.Get<ShownCertificateFeature>();
        return broker.Value.ServeAsync(connection.Transport, (user, password) => LogInAsync(user, password, IdentifyAsync,
            isChecked: shown?.Shown is not null));

        async ValueTask<Caller> IdentifyAsync(string? header)
        {
            var certified = certificates is null ? null : await certificates.UserOfAsync(shown, isOnlyProof: header is null, default).ConfigureAwait(false);
            return await authentication.IdentifyAsync(header, remote, default, certified: certified, api: "mqtt").ConfigureAwait(false);
        }
    }

    public async Task ServeAsync(HttpContext context)
    {
        if (!front.IsWelcome(context))
        {
            context.Response.StatusCode = StatusCodes.Status403Forbidden;
            await context.Response.WriteAsync("Pages of this origin may not open sockets here: see http.corsAccessList\n").ConfigureAwait(false);
            return;
        }
        var upgraded = await SocketRequests.AcceptAsync(context, Offered(context.Request)[0]).ConfigureAwait(false);
        using var socket = WebSocket.CreateFromStream(upgraded, new WebSocketCreationOptions { IsServer = true });
        var stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary);

        // A cancelled read aborts a WebSocket, so the broker reads from a pipe, and can still say why it ends the connection.
        var incoming = new Pipe(new PipeOptions(useSynchronizationContext: false));
        var reading = CopyAsync(stream, incoming.Writer);
        var pipe = new DuplexPipe(incoming.Reader, PipeWriter.Create(stream, new StreamPipeWriterOptions(minimumBufferSize: 16 << 10, leaveOpen: true)));
        var isChecked = context.Request.Headers.Authorization.Count > 0 || context.Features.Get<ShownCertificateFeature>()?.Shown is not null;
        await broker.Value.ServeAsync(pipe, (user, password) => LogInAsync(user, password, IdentifyAsync, isChecked)).ConfigureAwait(false);
        using var late = new CancellationTokenSource(TimeSpan.FromMilliseconds(500));
        if (socket.State is WebSocketState.Open or WebSocketState.CloseReceived)
            await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, late.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await pipe.Input.CompleteAsync().ConfigureAwait(false);
        await reading.WaitAsync(late.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        ValueTask<Caller> IdentifyAsync(string? header)
        {
            if (header is not null) context.Request.Headers.Authorization = header;
            return front.IdentifyAsync(context);
        }
    }

    private static async Task CopyAsync(Stream from, PipeWriter to)
    {
        await from.CopyToAsync(to).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await to.CompleteAsync().ConfigureAwait(false);
    }

    private static string[] Offered(HttpRequest request) => request.Headers.GetCommaSeparatedValues("Sec-WebSocket-Protocol");

    /// <summary>A token or a key may stand as the password, beside any name. A user's password may have that form too.</summary>
    private static async ValueTask<(Caller, string? Header)> FirstAcceptedAsync(string? user, byte[] password, Func<string?, ValueTask<Caller>> identify)
    {
        var basic = string.IsNullOrEmpty(user) ? null : $"Basic {Convert.ToBase64String([.. Encoding.UTF8.GetBytes($"{user}:"), .. password])}";
        if (Encoding.UTF8.GetString(password) is var token && !Authentication.IsToken(token)) return await WithAsync(basic).ConfigureAwait(false);
        try
        {
            return await WithAsync($"Bearer {token}").ConfigureAwait(false);
        }
        catch (OperationError refusal) when (basic is not null && refusal.Message == TokenRefusal.Invalid)
        {
            return await WithAsync(basic).ConfigureAwait(false);
        }

        async ValueTask<(Caller, string?)> WithAsync(string? header) => (await identify(header).ConfigureAwait(false), header);
    }

    /// <param name="identify">Takes the name and the password as a header of HTTP, or null.</param>
    /// <param name="isChecked">The connection has shown a token or a certificate, which may end before it does.</param>
    private async ValueTask<MqttLogIn> LogInAsync(string? user, byte[]? password, Func<string?, ValueTask<Caller>> identify, bool isChecked)
    {
        var (caller, header) = await FirstAcceptedAsync(user, password ?? [], identify).ConfigureAwait(false);
        if (caller.IsNobody) return anonymous?.Invoke() ?? throw new OperationError(401, "Must login");
        var hasRights = authentication.RightsOf(caller);

        // The password may have changed while it was verified, and the rights above are watched only from now on.
        if (!await HoldsAsync().ConfigureAwait(false)) throw new OperationError(401, "Login failed");
        isChecked |= caller.Pass is null && Authentication.TokenOf(header ?? "") is not null;
        return new MqttLogIn(caller, hasRights, isChecked ? HoldsAsync : null);

        async ValueTask<bool> HoldsAsync()
        {
            try
            {
                return (await identify(header).ConfigureAwait(false)).User == caller.User;
            }
            catch (OperationError refusal)
            {
                return refusal.Status != 401;
            }
        }
    }
}
