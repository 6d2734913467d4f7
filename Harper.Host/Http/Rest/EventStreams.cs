using System.Buffers;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using Harper.Actors.Resources;
using Harper.Actors.Transport;
using Harper.Core.Operations;
using Harper.Host.Http.ContentTypes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Harper.Host.Http.Rest;

/// <summary>Sends the events of a resource to a reader that stays connected: as server-sent events, or over a WebSocket.</summary>
internal static class EventStreams
{
    private const int NotLoggedIn = 3000, MaxMessageBytes = 1 << 20;
    private static readonly TimeSpan ReaderPatience = TimeSpan.FromSeconds(30);

    public static bool IsWebSocket(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) && request.Headers.Upgrade.ToString().Equals("websocket", StringComparison.OrdinalIgnoreCase)
        && request.HttpContext.Features.Get<IHttpUpgradeFeature>()?.IsUpgradableRequest == true && request.Headers.SecWebSocketKey.Count == 1;

    /// <summary>
    /// Sends each event as a block: <c>id</c> is the reader's place, <c>data</c> says what happened. Nothing is sent before the first event is there, so that
    /// an error can still set the status.
    /// </summary>
    public static async Task SendEventsAsync(HttpContext context, IAsyncEnumerable<ResourceEvent> events, CancellationToken ended)
    {
        try
        {
            await SendBlocksAsync(context.Response, events, ended).ConfigureAwait(false);
        }
        catch (OperationError error) when (context.Response.HasStarted)
        {
            await context.Response.WriteAsync($"event: error\ndata: \"{JsonEncodedText.Encode(RestWriter.TextOf(error), RestType.Json.Options.Encoder)}\"\n\n", context.RequestAborted).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            // The node stops, or the reader's log-in no longer holds. The reader learns which when it subscribes again.
        }
    }

    private static async Task SendBlocksAsync(HttpResponse response, IAsyncEnumerable<ResourceEvent> events, CancellationToken ended)
    {
        response.ContentType = RestType.Events.Name;
        response.Headers.CacheControl = "no-store";
        response.Headers["X-Accel-Buffering"] = "no";
        var buffer = new ArrayBufferWriter<byte>(1024);
        await foreach (var happened in events.WithCancellation(ended).ConfigureAwait(false))
        {
            buffer.ResetWrittenCount();
            if (happened.Id is { } id) buffer.Write(Encoding.ASCII.GetBytes($"id: {id}\n"));
            if (happened.Write is { } write)
            {
                buffer.Write("data: "u8);
                Write(write, null, RestType.Json, buffer, happened.IsWhole);
                buffer.Write("\n"u8);
            }
            buffer.Write("\n"u8);
            await response.Body.WriteAsync(buffer.WrittenMemory, ended).ConfigureAwait(false);
            await response.Body.FlushAsync(ended).ConfigureAwait(false);
        }
    }

    /// <summary>Sends each event as a message, with its id as <c>event</c>. Messages of the reader go to whoever listens for them.</summary>
    /// <param name="subscribe">Begins the subscription. If it fails, the reader gets its error as the reason for closing the socket.</param>
    public static async Task SendMessagesAsync(HttpContext context, RestType type, Func<Action<Func<byte[], Task>>, ValueTask<IAsyncEnumerable<ResourceEvent>>> subscribe, CancellationToken ended)
    {
        var headers = context.Response.Headers;
        headers.Connection = "Upgrade";
        headers.Upgrade = "websocket";
        headers.SecWebSocketAccept = WebSocketUpgrade.AcceptOf(context.Request.Headers.SecWebSocketKey!);
        if (context.Request.Headers.SecWebSocketProtocol is [{ Length: > 0 } protocols, ..]) headers.SecWebSocketProtocol = protocols.Split(',')[0].Trim();
        var stream = await context.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync().ConfigureAwait(false);
        using var socket = WebSocket.CreateFromStream(stream, new WebSocketCreationOptions { IsServer = true, KeepAliveInterval = TimeSpan.FromSeconds(15), KeepAliveTimeout = ReaderPatience });
        using var gone = CancellationTokenSource.CreateLinkedTokenSource(ended);
        var listener = new TaskCompletionSource<Func<byte[], Task>?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var reading = ReadAsync(socket, listener.Task, gone);
        try
        {
            var buffer = new ArrayBufferWriter<byte>(1024);
            await foreach (var happened in (await subscribe(listener.SetResult).ConfigureAwait(false)).WithCancellation(gone.Token).ConfigureAwait(false))
            {
                listener.TrySetResult(null);
                if (happened.Write is not { } write) continue;
                buffer.ResetWrittenCount();
                Write(write, happened.Id, type, buffer, happened.IsWhole);
                await socket.SendAsync(buffer.WrittenMemory, type.IsExact ? WebSocketMessageType.Binary : WebSocketMessageType.Text, endOfMessage: true, gone.Token).ConfigureAwait(false);
            }
            await CloseAsync(socket, WebSocketCloseStatus.NormalClosure, null).ConfigureAwait(false);
        }
        catch (OperationError error)
        {
            await CloseAsync(socket, error.Status == 401 ? (WebSocketCloseStatus)NotLoggedIn : WebSocketCloseStatus.InternalServerError, RestWriter.TextOf(error)).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is OperationCanceledException or WebSocketException or IOException)
        {
            if (ended.IsCancellationRequested) await CloseAsync(socket, WebSocketCloseStatus.EndpointUnavailable, "The node stops, or the log-in no longer holds").ConfigureAwait(false);
        }
        await gone.CancelAsync().ConfigureAwait(false);
        await reading.ConfigureAwait(false);
    }

    public static void Write(Action<Utf8JsonWriter> write, string? id, RestType type, ArrayBufferWriter<byte> to, bool isWhole = false)
    {
        var target = type.Form is null ? to : new ArrayBufferWriter<byte>(1024);
        using (var json = new Utf8JsonWriter(target, type.Options))
        {
            if (!isWhole) json.WriteStartObject();
            write(json);
            if (id is not null) json.WriteString("event", id);
            if (!isWhole) json.WriteEndObject();
        }
        if (type.Form is { } form) AnswerStream.Convert(form(), target.WrittenSpan, to);
    }

    private static async Task ReadAsync(WebSocket socket, Task<Func<byte[], Task>?> listener, CancellationTokenSource gone)
    {
        var message = new ArrayBufferWriter<byte>(4096);
        try
        {
            while (await socket.ReceiveAsync(message.GetMemory(4096), gone.Token).ConfigureAwait(false) is { MessageType: not WebSocketMessageType.Close } piece)
            {
                if (await listener.WaitAsync(gone.Token).ConfigureAwait(false) is not { } take) continue;
                message.Advance(piece.Count);
                if (message.WrittenCount > MaxMessageBytes) throw new OperationError(413, $"A message may have {MaxMessageBytes} bytes");
                if (!piece.EndOfMessage) continue;
                await take(message.WrittenSpan.ToArray()).ConfigureAwait(false);
                message.ResetWrittenCount();
            }
            await gone.CancelAsync().ConfigureAwait(false);
            await CloseAsync(socket, WebSocketCloseStatus.NormalClosure, null).ConfigureAwait(false);
        }
        catch (OperationError error)
        {
            await CloseAsync(socket, WebSocketCloseStatus.PolicyViolation, RestWriter.TextOf(error)).ConfigureAwait(false);
            await gone.CancelAsync().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is OperationCanceledException or WebSocketException or IOException or ObjectDisposedException)
        {
            // The reader has gone, or this node is ending the connection.
            if (!gone.IsCancellationRequested) await gone.CancelAsync().ConfigureAwait(false);
        }
    }

    private static async Task CloseAsync(WebSocket socket, WebSocketCloseStatus status, string? reason)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        try
        {
            // WebSocket allows 123 bytes for a reason.
            if (socket.State is WebSocketState.Open or WebSocketState.CloseReceived)
                await socket.CloseOutputAsync(status, reason is { Length: > 100 } ? reason[..100] : reason, patience.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is OperationCanceledException or WebSocketException or IOException or ObjectDisposedException or ArgumentException)
        {
            // The connection is gone already.
        }
    }
}
