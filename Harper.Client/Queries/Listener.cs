using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Harper.Client;

/// <summary>Reads the messages of a table from a place on, and carries that place from one connection to the next.</summary>
internal sealed class Listener(TableBinding table, object? key)
{
    /// <summary>Fixes the place first, so that nothing is missed that is published once the caller has the result.</summary>
    public async Task<IAsyncEnumerable<Message<TValue>>> OpenAsync<TValue>(string? after, int previousCount, CancellationToken cancellation)
    {
        var question = Operation(json =>
        {
            json.WriteString("after", after);
            json.WriteNumber("previous_count", previousCount);
            json.WriteNumber("limit", 0);
        });
        var answer = await table.Client.RunAsync(question, isRepeatable: true, cancellation).ConfigureAwait(false);
        if (answer.TryGetProperty("warning", out var warning)) table.Client.Options.Notify($"HARPER005: Listening to {table}: {warning.GetString()}");
        return ReadAsync<TValue>(answer.GetProperty("place").GetString()!, cancellation);
    }

    private async IAsyncEnumerable<Message<TValue>> ReadAsync<TValue>(string place, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (operation, connections) = (Operation(_ => { }), new Reconnecting($"Listening to {table}", table.Client.Options.ResumeTimeout));
        while (true)
        {
            var events = table.Client.Connection.SubscribeAsync(operation, place, cancellation).GetAsyncEnumerator(cancellation);
            await using (events.ConfigureAwait(false))
            {
                while (await connections.TryMoveAsync(events, mayFail: true).ConfigureAwait(false))
                {
                    place = events.Current.Place ?? place;
                    if (!events.Current.Json.IsEmpty) yield return MessageOf<TValue>(events.Current.Json, place);
                }
            }

            await connections.PauseAsync(cancellation).ConfigureAwait(false);
        }
    }

    private Message<TValue> MessageOf<TValue>(ReadOnlyMemory<byte> json, string place)
    {
        using var document = JsonDocument.Parse(json);
        var id = document.RootElement.GetProperty("id");
        var value = document.RootElement.GetProperty("value").Deserialize(table.Client.Json.Info<TValue>());
        return new Message<TValue>(id.ValueKind == JsonValueKind.Null ? null : table.KeyOf(id), value, place);
    }

    private ReadOnlyMemory<byte> Operation(Action<Utf8JsonWriter> more) => RecordJson.Object(json =>
    {
        table.WriteHead("read_messages", json);
        table.WriteId(key, json);
        more(json);
    });
}
