using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Harper.Tests.Support;

namespace Harper.Tests.Histories;

/// <summary>One request to a node and what came of it, with times of one clock in milliseconds.</summary>
/// <param name="Status">0: no answer came.</param>
internal sealed record Exchange(string Node, double Start, double End, int Status, string Body, string? Tag)
{
    private const int Unavailable = 503;

    private static readonly long Began = Stopwatch.GetTimestamp();
    private static readonly HttpClient Http =
        new(new SocketsHttpHandler { UseProxy = false, UseCookies = false, PooledConnectionIdleTimeout = TimeSpan.FromSeconds(2) });

    public static double Now => Stopwatch.GetElapsedTime(Began).TotalMilliseconds;

    public bool IsDone => Status is >= 200 and < 300;

    /// <summary>The request may have taken effect, or may still.</summary>
    public bool IsOpen => Status == 0 || (Status == Unavailable && Body.Contains("may or may not", StringComparison.Ordinal));

    /// <summary>The node was not reached, or says that it did nothing. A history holds it to that.</summary>
    public bool IsVoid => Status == Unavailable && !IsOpen;

    public JsonElement Json => JsonElement.Parse(Body);

    public static Task<Exchange> OperationAsync(TestNode node, object operation, TimeSpan patience) =>
        SendAsync(node, 9925, HttpMethod.Post, "", operation, patience, null);

    public static Task<Exchange> ReadAsync(TestNode node, string path, TimeSpan patience, bool isCurrent = true) =>
        SendAsync(node, 9926, HttpMethod.Get, path, null, patience, isCurrent ? ("X-Harper-Read", "current") : null);

    public static Task<Exchange> PutAsync(TestNode node, string path, object record, TimeSpan patience, (string Name, string Value)? condition) =>
        SendAsync(node, 9926, HttpMethod.Put, path, record, patience, condition);

    public override string ToString() => $"at {Node}: {Status} {(Body.Length > 300 ? Body[..300] : Body)}";

    /// <summary>Every write has a body, because the library sends a request without one again when its connection breaks.</summary>
    private static async Task<Exchange> SendAsync(
        TestNode node, int port, HttpMethod method, string path, object? body, TimeSpan patience, (string Name, string Value)? header)
    {
        using var request = new HttpRequestMessage(method, $"http://{node.Address}:{port}/{path}");
        if (body is not null) request.Content = new StringContent(JsonSerializer.Serialize(body), Encoding.UTF8, "application/json");
        request.Headers.Authorization = TestNode.Basic("admin", "Abc1234!");
        if (header is var (name, value)) request.Headers.TryAddWithoutValidation(name, value);
        using var deadline = new CancellationTokenSource(patience);
        var start = Now;
        try
        {
            using var answer = await Http.SendAsync(request, deadline.Token);
            return new(node.Address, start, Now, (int)answer.StatusCode, await answer.Content.ReadAsStringAsync(), answer.Headers.ETag?.ToString());
        }
        catch (Exception silence) when (silence is HttpRequestException or OperationCanceledException or System.Net.Sockets.SocketException)
        {
            var wasNotSent = silence is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };
            return new(node.Address, start, Now, wasNotSent ? Unavailable : 0, silence.Message, null);
        }
    }
}
