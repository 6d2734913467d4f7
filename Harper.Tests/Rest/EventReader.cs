using System.Text.Json.Nodes;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Rest;

/// <summary>Reads server-sent events as a browser does, and remembers its place.</summary>
internal sealed class EventReader : IAsyncDisposable
{
    private readonly HttpClient _client = new();
    private HttpResponseMessage _answer = null!;
    private StreamReader _lines = null!;

    public string? Place { get; private set; }

    public static async Task<EventReader> OpenAsync(RestNode node, string path, string? after, int expected = 200, string user = "admin")
    {
        var reader = new EventReader { Place = after };
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri($"http://{node.Server.Address}:9926{path}"));
        request.Headers.Authorization = NodeProcess.Basic(user, "Abc1234!");
        request.Headers.Accept.ParseAdd("text/event-stream");
        if (after is not null) request.Headers.Add("Last-Event-ID", after);
        reader._answer = await reader._client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, TestContext.Current.CancellationToken);
        Assert.Equal(expected, (int)reader._answer.StatusCode);
        reader._lines = new StreamReader(await reader._answer.Content.ReadAsStreamAsync(TestContext.Current.CancellationToken));
        return reader;
    }

    public async Task<JsonNode> NextAsync()
    {
        string? data = null, id = null;
        using var patience = new CancellationTokenSource(Wait.Deadline);
        while (true)
        {
            var line = await _lines.ReadLineAsync(patience.Token) ?? throw new EndOfStreamException("The events ended.");
            if (line.StartsWith("id: ", StringComparison.Ordinal)) id = line[4..];
            else if (line.StartsWith("data: ", StringComparison.Ordinal)) data = line[6..];
            if (line.Length > 0) continue;
            Place = id ?? Place;
            if (data is not null) return JsonNode.Parse(data)!;
        }
    }

    public ValueTask DisposeAsync()
    {
        _lines.Dispose();
        _answer.Dispose();
        _client.Dispose();
        return ValueTask.CompletedTask;
    }
}
