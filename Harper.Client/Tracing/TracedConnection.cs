using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Harper.Client;

/// <summary>Makes a span of each operation while somebody listens. A span names operation and table, and holds no keys, values or statements.</summary>
internal sealed class TracedConnection(IHarperConnection inner) : IHarperConnection
{
    private static readonly ActivitySource Source = new("Harper.Client", typeof(TracedConnection).Assembly.GetName().Version?.ToString());

    public IHarperConnection Inner => inner;

    public Task<Stream> RunAsync(ReadOnlyMemory<byte> operation, bool isRepeatable, CancellationToken cancellation) =>
        Source.HasListeners() ? TraceAsync(operation, isRepeatable, cancellation) : inner.RunAsync(operation, isRepeatable, cancellation);

    public IAsyncEnumerable<RawEvent> SubscribeAsync(ReadOnlyMemory<byte> search, string? after, CancellationToken cancellation) =>
        Source.HasListeners() ? TraceAsync(search, after, cancellation) : inner.SubscribeAsync(search, after, cancellation);

    /// <summary>A node's words may quote a key or a value, so a span has only the status.</summary>
    public static void Fail(Activity? span, Exception failure)
    {
        var status = failure is HarperException { Status: not HarperException.NoAnswer } refusal ? refusal.Status.ToString(CultureInfo.InvariantCulture) : null;
        span?.SetStatus(ActivityStatusCode.Error).SetTag("error.type", status ?? failure.GetType().FullName).SetTag("db.response.status_code", status);
    }

    private async Task<Stream> TraceAsync(ReadOnlyMemory<byte> operation, bool isRepeatable, CancellationToken cancellation)
    {
        var span = Begin(operation.Span, name: null);
        try
        {
            var answer = await inner.RunAsync(operation, isRepeatable, cancellation).ConfigureAwait(false);
            return span is null ? answer : new TracedAnswer(answer, span);
        }
        catch (Exception failure)
        {
            Fail(span, failure);
            span?.Dispose();
            throw;
        }
    }

    /// <summary>The span ends with the first event, because a subscription may last for days.</summary>
    private async IAsyncEnumerable<RawEvent> TraceAsync(ReadOnlyMemory<byte> search, string? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var events = inner.SubscribeAsync(search, after, cancellation).GetAsyncEnumerator(cancellation);
        await using (events.ConfigureAwait(false))
        {
            for (var hasMore = await OpenAsync().ConfigureAwait(false); hasMore; hasMore = await events.MoveNextAsync().ConfigureAwait(false))
                yield return events.Current;
        }

        async Task<bool> OpenAsync()
        {
            using var span = Begin(search.Span, "subscribe");
            try
            {
                return await events.MoveNextAsync().ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                Fail(span, failure);
                throw;
            }
        }
    }

    /// <summary>The names are those of OpenTelemetry's conventions for databases.</summary>
    private static Activity? Begin(ReadOnlySpan<byte> operation, string? name)
    {
        string? database = null, table = null;
        var json = new Utf8JsonReader(operation, new JsonReaderOptions { MaxDepth = int.MaxValue });
        json.Read();
        while ((name is null || database is null || table is null) && json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            var field = json.GetString();
            json.Read();
            if (json.TokenType != JsonTokenType.String) json.Skip();
            else if (field == "operation") name ??= json.GetString();
            else if (field is "database" or "schema") database = json.GetString();
            else if (field == "table") table = json.GetString();
        }
        KeyValuePair<string, object?>[] tags =
            [new("db.system.name", "harper"), new("db.operation.name", name), new("db.namespace", database), new("db.collection.name", table)];
        return Source.StartActivity($"{name} {table}".Trim(), ActivityKind.Client, parentContext: default, tags.Where(tag => tag.Value is not null));
    }
}
