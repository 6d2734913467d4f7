using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Harper.Actors.Admin;
using Harper.Actors.Operations;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Host.Http.Rest;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Http;

/// <summary>
/// <c>GET /admin/actors</c> and <c>/admin/actors/{path}</c>, both also for another node (<c>?node=</c>), and <c>/admin/events</c>: shows the running node as
/// its actors describe themselves.
/// </summary>
internal sealed class AdminEndpoint(IAdminView view, CancellationToken stopping)
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(15);

    public async Task HandleAsync(HttpContext context, PathString path, LogInWatch watch, long started)
    {
        if (path == "/events")
        {
            await EventsAsync(context, watch).ConfigureAwait(false);
            return;
        }
        if (!path.StartsWithSegments("/actors", out var actor)) throw OperationError.NotFound("There is /admin/access, /admin/actors, /admin/actors/{path} and /admin/events");
        var name = actor.Value?.Trim('/') ?? "";
        if (name.Length == 0) name = "node";
        var other = context.Request.Query["node"].ToString();
        var bounded = DepthOf(context.Request) is { } depth ? await FindAsync(other, TreeDepth.Bound(name, depth), context.RequestAborted).ConfigureAwait(false) : null;
        // A node of an earlier version knows no depth, and is asked for everything.
        var tree = bounded ?? await FindAsync(other, name, context.RequestAborted).ConfigureAwait(false)
            ?? throw OperationError.NotFound($"There is no actor '{name}'; GET /admin/actors shows all of them");
        await AnswerWriter.WriteAsync(context, new OperationAnswer(200, writer => ActorTreeJson.Write(writer, tree)), started, context.RequestAborted).ConfigureAwait(false);
    }

    private Task<ActorTree?> FindAsync(string node, string path, CancellationToken cancellation) =>
        node.Length == 0 ? view.FindAsync(path, Deadline, cancellation) : view.FindOnAsync(new NodeName(node), path, Deadline, cancellation);

    private static int? DepthOf(HttpRequest request)
    {
        if (!request.Query.TryGetValue("depth", out var text)) return null;
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var depth) ? depth : throw OperationError.Bad("'depth' must be a whole number from 0 on");
    }

    private async Task EventsAsync(HttpContext context, LogInWatch watch)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        var events = view.EventsAsync(ended.Token).GetAsyncEnumerator(ended.Token);
        await using var reading = events.ConfigureAwait(false);

        // The start of the reader's own actor is an event, so the first one comes at once. A refusal comes instead of it, in time for the status.
        var hasNext = await events.MoveNextAsync().ConfigureAwait(false);
        Rest.EventStreams.Begin(context.Response);
        var output = context.Response.Body;
        var writing = new SemaphoreSlim(1);
        await output.WriteAsync(": events of this node\n\n"u8.ToArray(), ended.Token).ConfigureAwait(false);
        await output.FlushAsync(ended.Token).ConfigureAwait(false);
        var beats = BeatAsync(output, writing, ended.Token);
        try
        {
            for (; hasNext; hasNext = await events.MoveNextAsync().ConfigureAwait(false))
            {
                await watch.CheckAsync().ConfigureAwait(false);
                await SendAsync(output, writing, Encode(events.Current), ended.Token).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is OperationCanceledException or OperationError)
        {
            // The reader has gone or lost its rights, or the node stops.
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await beats.ConfigureAwait(false);
        }
    }

    /// <summary>Sends a comment now and then, to notice a reader that has gone without closing the connection.</summary>
    private static async Task BeatAsync(Stream output, SemaphoreSlim writing, CancellationToken ended)
    {
        try
        {
            while (true)
            {
                await Task.Delay(Heartbeat, ended).ConfigureAwait(false);
                await SendAsync(output, writing, ":\n\n"u8.ToArray(), ended).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException or ObjectDisposedException)
        {
            // The loop that sends the events ends by itself.
        }
    }

    private static async Task SendAsync(Stream output, SemaphoreSlim writing, byte[] bytes, CancellationToken cancellation)
    {
        await writing.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            await output.WriteAsync(bytes, cancellation).ConfigureAwait(false);
            await output.FlushAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            writing.Release();
        }
    }

    private static byte[] Encode(AdminEvent happened)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
            ActorTreeJson.Write(writer, happened);
        return Encoding.UTF8.GetBytes($"event: {happened.Kind}\ndata: {Encoding.UTF8.GetString(buffer.ToArray())}\n\n");
    }
}
