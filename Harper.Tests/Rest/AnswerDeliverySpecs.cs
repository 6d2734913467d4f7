using System.IO.Compression;
using System.Net;
using System.Net.WebSockets;
using System.Text;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Rest;

/// <summary>What a client may ask of an answer beside its content: the total count, compression and HTTP/2.</summary>
[Collection(nameof(Kennel))]
[Slow]
public sealed class AnswerDeliverySpecs(Kennel kennel)
{
    private const string Everything = """{"operation":"search_by_value","table":"Plan","attribute":"id","value":"*"}""";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("GET", "/price/plan/?limit(20,30)", null, "admin", "items 20-29/1000")]
    [InlineData("HEAD", "/price/plan/?id=gt=995&limit(10)", null, "admin", "items 0-4/5")]
    [InlineData("GET", "/Dog/?breed.name=Lab", null, "admin", "items 0-1/2")]
    [InlineData("GET", "/Dog/?limit(0)", null, "walker", "items */3")]
    [InlineData("QUERY", "/Dog/", """{"offset":5}""", "admin", "items */3")]
    [InlineData("QUERY", "/Dog/", """{"sort":{"attribute":"looks","target":[1]},"limit":1}""", "admin", "items 0-0/2")]
    public async Task A_page_should_name_its_place_and_the_total_if_asked(string method, string path, string? body, string user, string range)
    {
        using var counted = await kennel.Node.SendAsync(method, path, body, user, 9926, ("Prefer", "return=minimal, count=exact"));
        using var plain = await kennel.Node.SendAsync(method, path, body, user);
        Assert.Equal(range, counted.Content.Headers.NonValidated["Content-Range"].ToString());
        Assert.False(plain.Content.Headers.NonValidated.Contains("Content-Range"));
        Assert.Equal(await plain.Content.ReadAsStringAsync(Cancellation), await counted.Content.ReadAsStringAsync(Cancellation));
    }

    [Theory]
    [InlineData("/price/plan/", "application/json", "gzip, br", "br")]
    [InlineData("/price/plan/?limit(20)", "application/json", "br;q=0.5, gzip", "gzip")]
    [InlineData("/price/plan/", "text/csv", "gzip", "gzip")]
    [InlineData("/price/plan/", "application/cbor", "*", "br")]
    [InlineData("/openapi", "application/json", "gzip", "gzip")]
    [InlineData("/graphql?query={price_plan{text}}", "application/json", "br", "br")]
    [InlineData("/", "application/json", "gzip", "gzip")]
    [InlineData("/price/plan/?limit(2)", "application/json", "br", null)]
    [InlineData("/price/plan/?limit(2)", "text/csv", "br", null)]
    [InlineData("/price/plan/1", "application/json", "br", null)]
    [InlineData("/price/plan/", "application/json", "zstd, gzip;q=0", null)]
    public async Task A_long_answer_should_be_compressed_as_its_client_asks(string path, string type, string codings, string? coding)
    {
        var (method, body, port) = path == "/" ? ("POST", Everything, 9925) : ("GET", null, 9926);
        using var plain = await kennel.Node.SendAsync(method, path, body, "admin", port, ("Accept", type));
        using var packed = await kennel.Node.SendAsync(method, path, body, "admin", port, ("Accept", type), ("Accept-Encoding", codings));

        Assert.Equal((HttpStatusCode.OK, coding), (packed.StatusCode, packed.Content.Headers.ContentEncoding.SingleOrDefault()));
        Assert.Equal(coding is not null, packed.Headers.Vary.Contains("Accept-Encoding"));
        var sent = await packed.Content.ReadAsStreamAsync(Cancellation);
        await using var content = coding switch
        {
            "br" => new BrotliStream(sent, CompressionMode.Decompress),
            "gzip" => new GZipStream(sent, CompressionMode.Decompress),
            _ => sent,
        };
        using var unpacked = new MemoryStream();
        await content.CopyToAsync(unpacked, Cancellation);
        Assert.Equal(await plain.Content.ReadAsByteArrayAsync(Cancellation), unpacked.ToArray());
    }

    [Fact]
    public async Task Operations_searches_events_and_sockets_should_all_be_served_in_HTTP2()
    {
        using var client = Secure();
        for (var repeated = 0; repeated < 4; repeated++)
        {
            using var request = new StringContent(Everything, Encoding.UTF8, "application/json");
            using var answer = await client.PostAsync($"https://{kennel.Node.Address}:9924/", request, Cancellation);
            Assert.Equal(await kennel.Node.AskAsync("/", "POST", Everything, port: 9925), $"200 {await answer.Content.ReadAsStringAsync(Cancellation)}");
        }

        using var socket = new ClientWebSocket { Options = { HttpVersion = HttpVersion.Version20, HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact } };
        await socket.ConnectAsync(new Uri($"wss://{kennel.Node.Address}:9927/Breed/pug"), client, Cancellation);
        var message = new byte[1000];
        var received = await socket.ReceiveAsync(message, Cancellation);
        Assert.Contains("Pug", Encoding.UTF8.GetString(message, 0, received.Count), StringComparison.Ordinal);

        client.DefaultRequestHeaders.Add("Accept", "text/event-stream");
        client.DefaultRequestHeaders.Add("Accept-Encoding", "br, gzip");
        using var events = new StreamReader(await client.GetStreamAsync($"https://{kennel.Node.Address}:9927/Breed/pug", Cancellation));
        string? line;
        while ((line = await events.ReadLineAsync(Cancellation)) is not null && !line.StartsWith("data:", StringComparison.Ordinal)) continue;
        Assert.Contains("Pug", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_of_HTTP1_should_still_be_served_where_HTTP2_is_offered()
    {
        using var client = Secure();
        client.DefaultRequestVersion = HttpVersion.Version11;
        Assert.Equal("\"Pug\"", await client.GetStringAsync($"https://{kennel.Node.Address}:9927/Breed/pug.name", Cancellation));
    }

    private static HttpClient Secure() =>
        new(new HttpClientHandler { ServerCertificateCustomValidationCallback = HttpClientHandler.DangerousAcceptAnyServerCertificateValidator })
        {
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            DefaultRequestHeaders = { { "Authorization", SecuredNode.Basic("admin") } },
        };
}
