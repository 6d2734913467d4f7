using System.Buffers;
using System.Text.Json;
using Harper.Actors.Resources;
using Harper.Core.Operations;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Http.Rest;

/// <summary>
/// Sends the events of several subscriptions in one answer (ADR 28). It has no queue: each subscription waits with one event for its turn, and keeps the
/// limits that it would have alone.
/// </summary>
/// <param name="errorOf">Logs a failure, and says what the reader is told.</param>
internal sealed class SharedStream(HttpContext context, LogInWatch watch, Func<Exception, OperationError> errorOf, CancellationToken ended) : IDisposable
{
    public const string Path = "/.well-known/harper-live";

    private const string ContentType = Core.Rest.LiveQuery.ContentType;

    private static readonly TimeSpan Beat = TimeSpan.FromSeconds(5), ReaderPatience = TimeSpan.FromSeconds(30);
    private static readonly byte[] Comment = [.. ":\n\n"u8];

    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>A resource may have any path, so the request also has a content type of its own.</summary>
    public static bool IsAsked(HttpRequest request, ReadOnlySpan<char> path) =>
        path.SequenceEqual(Path) && request.Method == "POST" && request.ContentType?.Split(';')[0] == ContentType;

    /// <summary>Whether a subscription is one of such a stream. No other carrier has a form for <see cref="ResourceEvent.EndsFirstRecords"/>.</summary>
    public static bool Carries(ResourceRequest request) => request.Header("Content-Type")?.Split(';')[0] == ContentType;

    /// <summary>Ends with the last subscription.</summary>
    public async Task SendAsync(IEnumerable<IAsyncEnumerable<ResourceEvent>> subscriptions)
    {
        EventStreams.Begin(context.Response);
        await SendOwnAsync(Comment).ConfigureAwait(false);
        var all = Task.WhenAll(subscriptions.Select((events, number) => Task.Run(() => FollowAsync(number, events), CancellationToken.None)));
        while (true)
        {
            await all.WaitAsync(Beat, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (all.IsCompleted) break;
            // By these lines the reader tells a quiet node from a lost one.
            await SendOwnAsync(Comment).ConfigureAwait(false);
        }
        await all.ConfigureAwait(false);
    }

    public void Dispose() => _turn.Dispose();

    private async Task FollowAsync(int number, IAsyncEnumerable<ResourceEvent> events)
    {
        var error = new OperationError(503, "The events have ended: subscribe again");
        try
        {
            await SendEventsAsync(number, events).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            if (ended.IsCancellationRequested) return;
            error = failure as OperationError ?? errorOf(failure);
        }
        var last = new ArrayBufferWriter<byte>();
        Write(number, new ResourceEvent(null, json => WriteError(error, json)), last);
        await SendOwnAsync(last.WrittenMemory).ConfigureAwait(false);
    }

    private async Task SendEventsAsync(int number, IAsyncEnumerable<ResourceEvent> events)
    {
        var (hasTurn, isHalfSent) = (false, false);
        var sender = new EventSender(SendPieceAsync, context.Abort);
        try
        {
            await foreach (var happened in events.WithCancellation(ended).ConfigureAwait(false))
                if (!await sender.TrySendAsync(happened, (one, to) => Write(number, one, to), ended).ConfigureAwait(false)) return;
        }
        finally
        {
            if (isHalfSent) context.Abort();
            if (hasTurn) _turn.Release();
        }

        async ValueTask SendPieceAsync(ReadOnlyMemory<byte> piece, bool isLast, CancellationToken cancellation)
        {
            if (!hasTurn)
            {
                await _turn.WaitAsync(cancellation).ConfigureAwait(false);
                hasTurn = true;
                await watch.CheckAsync().ConfigureAwait(false);
            }
            isHalfSent = true;
            await context.Response.Body.WriteAsync(piece, cancellation).ConfigureAwait(false);
            if (!isLast) return;
            (hasTurn, isHalfSent) = (false, false);
            _turn.Release();
        }
    }

    /// <summary>Sends a block that no subscription watches over, so the wait for the reader has a deadline here.</summary>
    private async Task SendOwnAsync(ReadOnlyMemory<byte> block)
    {
        await _turn.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(ended);
            patience.CancelAfter(ReaderPatience);
            await context.Response.Body.WriteAsync(block, patience.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException)
        {
            context.Abort();
        }
        finally
        {
            _turn.Release();
        }
    }

    private static void Write(int number, ResourceEvent happened, ArrayBufferWriter<byte> to)
    {
        to.Write("data: "u8);
        EventStreams.Write(WriteMembers, happened.Id, RestType.Json, to);
        to.Write("\n\n"u8);

        void WriteMembers(Utf8JsonWriter json)
        {
            json.WriteNumber("query", number);
            if (happened.EndsFirstRecords is { } ends) json.WriteBoolean("whole", ends);
            // What code sends stands apart, so that it cannot pass for a place, an error or the event of another query.
            if (happened is { Id: null, Write: null }) json.WriteNull("own");
            else if (happened.IsWhole) json.WritePropertyName("own");
            happened.Write?.Invoke(json);
        }
    }

    private static void WriteError(OperationError error, Utf8JsonWriter json)
    {
        json.WriteString("type", "error");
        json.WriteNumber("status", error.Status);
        json.WriteString("reason", error.Message);
    }
}
