using System.Buffers;
using System.Net.WebSockets;
using System.Text.Json;
using System.Text.Unicode;
using Harper.Actors.Resources;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Storage;
using Harper.Host.Http.ContentTypes;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Http.Rest;

/// <summary>Sends the events of a resource to a reader that stays connected: as server-sent events, or over a WebSocket.</summary>
internal static class EventStreams
{
    private const int NotLoggedIn = 3000, MaxMessageBytes = 1 << 20, MaxReasonBytes = 123;
    private static readonly TimeSpan ReaderPatience = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Sends each event as a block: <c>id</c> is the reader's place, <c>data</c> says what happened. Nothing is sent before the first event is there, so that
    /// an error can still set the status.
    /// </summary>
    /// <param name="isResumedByClient">The C# client reads this stream. It goes on by itself after an end, but takes the data of any event for a record.</param>
    public static async Task SendEventsAsync(HttpContext context, IAsyncEnumerable<ResourceEvent> events, LogInWatch watch, bool isResumedByClient, CancellationToken ended)
    {
        try
        {
            await SendBlocksAsync(context, events, watch, ended).ConfigureAwait(false);
        }
        catch (OperationError error) when (context.Response.HasStarted)
        {
            var reason = JsonEncodedText.Encode(RestWriter.TextOf(error), RestType.Json.Options.Encoder);
            var last = isResumedByClient && error.Status is (401 or 502 or 503 or 504) ? $": {reason}\n" : $"event: error\ndata: \"{reason}\"\n\n";
            await context.Response.WriteAsync(last, context.RequestAborted).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            // The node stops, or the reader has gone.
        }
    }

    public static void Begin(HttpResponse response)
    {
        response.ContentType = RestType.Events.Name;
        // A proxy that compresses would hold events back until its buffer is full.
        response.Headers.CacheControl = "no-store, no-transform";
        response.Headers["X-Accel-Buffering"] = "no";
    }

    private static async Task SendBlocksAsync(HttpContext context, IAsyncEnumerable<ResourceEvent> events, LogInWatch watch, CancellationToken ended)
    {
        var response = context.Response;
        Begin(response);
        var sender = new EventSender((piece, _, cancellation) => response.Body.WriteAsync(piece, cancellation), context.Abort);
        await foreach (var happened in events.WithCancellation(ended).ConfigureAwait(false))
        {
            await watch.CheckAsync().ConfigureAwait(false);
            if (!await sender.TrySendAsync(happened, EventBlock.Write, ended).ConfigureAwait(false)) return;
        }
    }

    /// <summary>Sends each event as a message, with its id as <c>event</c>. Messages of the reader go to whoever listens for them.</summary>
    /// <param name="subscribe">Begins the subscription. If it fails, the reader gets its error as the reason for closing the socket.</param>
    public static async Task SendMessagesAsync(
        HttpContext context, RestType type, Func<Action<Func<byte[], Task>>, ValueTask<(IAsyncEnumerable<ResourceEvent>, LogInWatch)>> subscribe, CancellationToken ended)
    {
        var stream = await SocketRequests.AcceptAsync(context, ProtocolOf(context)).ConfigureAwait(false);
        using var socket = WebSocket.CreateFromStream(stream, new WebSocketCreationOptions { IsServer = true, KeepAliveInterval = TimeSpan.FromSeconds(15), KeepAliveTimeout = ReaderPatience });
        using var gone = CancellationTokenSource.CreateLinkedTokenSource(ended);
        var listener = new TaskCompletionSource<Func<byte[], Task>?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var reading = ReadAsync(socket, listener.Task, gone);
        try
        {
            var kind = type.IsExact ? WebSocketMessageType.Binary : WebSocketMessageType.Text;
            var sender = new EventSender((piece, isLast, cancellation) => socket.SendAsync(piece, kind, isLast, cancellation), context.Abort);
            LogInWatch? watch = null;
            (var events, watch) = await subscribe(take => listener.SetResult(async message =>
            {
                await watch!.CheckAsync().ConfigureAwait(false);
                await take(message).ConfigureAwait(false);
            })).ConfigureAwait(false);
            await foreach (var happened in events.WithCancellation(gone.Token).ConfigureAwait(false))
            {
                listener.TrySetResult(null);
                await watch.CheckAsync().ConfigureAwait(false);
                if (happened.Write is not null && !await sender.TrySendAsync(happened, WriteMessage, gone.Token).ConfigureAwait(false)) break;
            }
            await CloseAsync(socket, WebSocketCloseStatus.NormalClosure, null).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is OperationError or StoreException)
        {
            var error = failure as OperationError ?? ReplicaErrors.Unreadable((StoreException)failure);
            await CloseAsync(socket, error.Status == 401 ? (WebSocketCloseStatus)NotLoggedIn : WebSocketCloseStatus.InternalServerError, RestWriter.TextOf(error)).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is OperationCanceledException or WebSocketException or IOException)
        {
            if (ended.IsCancellationRequested) await CloseAsync(socket, WebSocketCloseStatus.EndpointUnavailable, "The node stops").ConfigureAwait(false);
        }
        await gone.CancelAsync().ConfigureAwait(false);
        await reading.ConfigureAwait(false);

        void WriteMessage(ResourceEvent happened, ArrayBufferWriter<byte> to) =>
            Write(happened.Write!, happened.Id ?? happened.VoidId, type, to, happened.IsWhole);
    }

    /// <summary>The first subprotocol that the client offers and that names no other format than these messages; null: it offers none.</summary>
    private static string? ProtocolOf(HttpContext context)
    {
        // The drafts 7 and 8 have the frames of version 13, and clients that are written by hand leave the header out.
        if (context.Request.Headers.SecWebSocketVersion.ToString() is not ("13" or "8" or "7" or ""))
        {
            context.Response.Headers.SecWebSocketVersion = "13";
            throw OperationError.Bad("This node speaks version 13 of WebSocket: send 'Sec-WebSocket-Version: 13'");
        }

        var offered = context.Request.Headers.GetCommaSeparatedValues("Sec-WebSocket-Protocol");
        return offered.Length == 0 ? null : Array.Find(offered, name => !name.StartsWith("mqtt", StringComparison.OrdinalIgnoreCase))
            ?? throw OperationError.Bad("This node does not serve MQTT over WebSocket: set mqtt.webSocket, or open the socket without that subprotocol");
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

            // The answer goes first, because cancelling a send that is just ending would break the socket.
            await CloseAsync(socket, WebSocketCloseStatus.NormalClosure, null).ConfigureAwait(false);
            await gone.CancelAsync().ConfigureAwait(false);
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
            Utf8.FromUtf16(reason, new byte[MaxReasonBytes], out var fitting, out _);
            if (socket.State is WebSocketState.Open or WebSocketState.CloseReceived)
                await socket.CloseOutputAsync(status, reason?[..fitting], patience.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is OperationCanceledException or WebSocketException or IOException or ObjectDisposedException or ArgumentException)
        {
            // The connection is gone already.
        }
    }
}
