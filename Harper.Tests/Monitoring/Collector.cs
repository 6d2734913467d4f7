using System.Collections.Concurrent;
using System.Net;
using Google.Protobuf;

namespace Harper.Tests.Monitoring;

internal sealed record CollectedSpan(string Node, string Trace, string Id, string Parent, string Name);

/// <summary>Takes OTLP over HTTP. The numbers in it are those of the fields in the protocol's messages.</summary>
internal sealed class Collector : IDisposable
{
    private readonly HttpListener _listener = new();

    public Collector(string url)
    {
        _listener.Prefixes.Add(url);
        _listener.Start();
        _ = ServeAsync();
    }

    public ConcurrentQueue<CollectedSpan> Spans { get; } = new();

    public ConcurrentQueue<string> Metrics { get; } = new();

    public int Status { get; set; } = 200;

    public void Dispose() => _listener.Close();

    private async Task ServeAsync()
    {
        while (_listener.IsListening) _ = TakeAsync(await _listener.GetContextAsync());
    }

    private async Task TakeAsync(HttpListenerContext context)
    {
        using var answer = context.Response;
        answer.StatusCode = Status;
        foreach (var source in Fields(await ByteString.FromStreamAsync(context.Request.InputStream), 1))
        {
            var node = Text(Fields(source, 1, 1).Single(attribute => Text(attribute, 1) == "service.instance.id"), 2, 1);
            foreach (var item in Fields(source, 2, 2))
            {
                if (context.Request.RawUrl == "/v1/metrics") Metrics.Enqueue(Text(item, 1));
                else Spans.Enqueue(new CollectedSpan(node, Hex(item, 1), Hex(item, 2), Hex(item, 4), Text(item, 5)));
            }
        }
    }

    private static string Text(ByteString message, params int[] path) => Fields(message, path).Single().ToStringUtf8();

    private static string Hex(ByteString message, int field) => Convert.ToHexStringLower(Fields(message, field).SingleOrDefault(ByteString.Empty).Span);

    private static List<ByteString> Fields(ByteString message, params int[] path)
    {
        if (path.Length == 0) return [message];
        var found = new List<ByteString>();
        using var input = message.CreateCodedInput();
        while (input.ReadTag() is > 0 and var tag)
        {
            if (WireFormat.GetTagFieldNumber(tag) == path[0]) found.AddRange(Fields(input.ReadBytes(), path[1..]));
            else input.SkipLastField();
        }
        return found;
    }
}
