using System.Buffers;
using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Resources;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Live;

/// <summary>A subscriber that applies its events to a set of records, over one connection after the other.</summary>
internal sealed class AppliedEvents : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, string> _records = new();
    private readonly ConcurrentQueue<string> _told = new();
    private CancellationTokenSource _ended = new();
    private Task _reading = Task.CompletedTask;

    public string? Place { get; private set; }

    /// <summary>The type and the key of each event so far.</summary>
    public string[] Told => [.. _told];

    public void Follow(HttpResponseMessage answer) => _reading = ReadAsync(answer, _ended.Token);

    public void Follow(IAsyncEnumerable<ResourceEvent> events) => _reading = ReadAsync(events, _ended.Token);

    /// <summary>A stream of JavaScript has no places.</summary>
    public void NeedsNoPlace() => Place = "";

    public async Task LeaveAsync()
    {
        await _ended.CancelAsync();
        await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        _ended.Dispose();
        _ended = new CancellationTokenSource();
    }

    /// <param name="records">A JSON array in any order.</param>
    public Task UntilAsync(string records)
    {
        var expected = JsonNode.Parse(records)!.AsArray().Select(record => record!.ToJsonString()).Order(StringComparer.Ordinal).ToList();
        return Wait.UntilAsync(
            () => Place is not null && _records.Values.Order(StringComparer.Ordinal).SequenceEqual(expected), $"the subscriber has {records}",
            seen: () => $"It has {string.Join(',', _records.Values)} after {string.Join(", ", _told)}. {_reading.Exception}");
    }

    public async ValueTask DisposeAsync()
    {
        await LeaveAsync();
        _ended.Dispose();
    }

    private async Task ReadAsync(HttpResponseMessage answer, CancellationToken ended)
    {
        using var closing = answer;
        Assert.Equal(200, (int)answer.StatusCode);
        using var lines = new StreamReader(await answer.Content.ReadAsStreamAsync(ended));
        while (await lines.ReadLineAsync(ended) is { } line)
        {
            if (line.StartsWith("id: ", StringComparison.Ordinal)) Place = line[4..];
            if (line.StartsWith("data: ", StringComparison.Ordinal)) Apply(JsonNode.Parse(line[6..])!);
        }
    }

    private async Task ReadAsync(IAsyncEnumerable<ResourceEvent> events, CancellationToken ended)
    {
        await foreach (var happened in events.WithCancellation(ended))
        {
            Place = happened.Id ?? Place;
            if (happened.Write is not { } write) continue;
            var bytes = new ArrayBufferWriter<byte>();
            await using (var json = new Utf8JsonWriter(bytes))
            {
                json.WriteStartObject();
                write(json);
                json.WriteEndObject();
            }

            Apply(JsonNode.Parse(bytes.WrittenSpan)!);
        }
    }

    private void Apply(JsonNode happened)
    {
        var (type, key) = ($"{happened["type"]}", $"{happened["id"]}");
        _told.Enqueue($"{type} {key}".TrimEnd());
        if (type == "reset") _records.Clear();
        else if (type == "delete") _records.TryRemove(key, out _);
        else _records[key] = happened["value"]!.ToJsonString();
    }
}
