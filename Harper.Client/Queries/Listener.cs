using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Harper.Client;

/// <summary>Reads the messages of a table from a place on, and carries that place from one connection to the next.</summary>
internal sealed class Listener(TableBinding table, object? key)
{
    private const int FirstPauseMs = 50, LongestPauseMs = 2000;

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
        var (operation, cut) = (Operation(_ => { }), new Stopwatch());
        HarperException? failure;
        while (true)
        {
            failure = null;
            var events = table.Client.Connection.SubscribeAsync(operation, place, cancellation).GetAsyncEnumerator(cancellation);
            await using (events.ConfigureAwait(false))
            {
                while (await TryMoveAsync(events).ConfigureAwait(false))
                {
                    cut.Reset();
                    place = events.Current.Place ?? place;
                    if (!events.Current.Json.IsEmpty) yield return MessageOf<TValue>(events.Current.Json, place);
                }
            }

            cut.Start();
            if (cut.Elapsed > table.Client.Options.ResumeTimeout)
            {
                var reason = $"Listening to {table} could not go on for {cut.Elapsed.TotalSeconds:0} s. {failure?.Message}";
                throw new HarperException(HarperException.NoAnswer, reason, failure);
            }

            await Task.Delay((int)Math.Clamp(cut.ElapsedMilliseconds, FirstPauseMs, LongestPauseMs), cancellation).ConfigureAwait(false);
        }

        async ValueTask<bool> TryMoveAsync(IAsyncEnumerator<RawEvent> events)
        {
            try
            {
                return await events.MoveNextAsync().ConfigureAwait(false);
            }
            catch (HarperException lost) when (lost.IsTransient)
            {
                failure = lost;
                return false;
            }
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
