using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Tests.Support;
using Harper.Tests.Support.Transcripts;
using Xunit;

namespace Harper.Tests.Rest;

/// <summary>
/// The recorded requests to the original's data port, sent in their order to a node of ours with the same schema and rows. What differs is exactly what the checked-in list
/// says, with the reason.
/// </summary>
[Slow]
public sealed class RestTranscriptSpecs
{
    /// <summary>Rows that were there before the recording began.</summary>
    private static readonly (string Path, string Record)[] Rows =
    [
        ("/Breed/pug", """{"name":"Pug","group":"toy"}"""),
        ("/Breed/mix", """{"name":"Mixed","group":null}"""),
        ("/Owner/o2", """{"name":"Bob"}"""),
        ("/Owner/o3", """{"name":"Cleo"}"""),
        ("/Dog/2", """{"name":"Bella","age":5,"weight":11,"good":false,"born":"2018-06-01T00:00:00.000Z","plain":"p two","tags":["blue"],"address":{"city":"Oslo","zip":200},"breedId":"pug","ownerIds":["o2"]}"""),
        ("/Dog/3", """{"name":"Max","age":7,"breedId":"lab"}"""),
        ("/Dog/4", """{"name":"maxine","age":null,"weight":5,"breedId":"mix"}"""),
        ("/Dog/5", """{"name":"Rex","age":9,"plain":"p five","breedId":"nobreed","ownerIds":["o3","oX"]}"""),
        ("/Dog/6", """{"name":"A&B=C|D","age":1,"plain":"x,y"}"""),
    ];

    /// <summary>The rows 102 to 110 of <c>numbers</c>, written where the recording has the first of them.</summary>
    private static readonly string[] Values = ["\"3\"", "true", "\"true\"", "null", "\"null\"", "\"2020-01-01\"", "{\"d\":1}", "2", "\"a*b\""];

    [Fact]
    public async Task Resources_should_answer_as_the_original_did()
    {
        await using var node = await RestNode.StartAsync("127.0.50.1", RestNode.ReadTranscript("rest.graphql"));
        foreach (var (path, record) in Rows) await node.DoAsync("PUT", path, record);

        var comparison = new TranscriptComparison();
        var tags = new Dictionary<string, string>(StringComparer.Ordinal);
        var mismatches = new Dictionary<string, IReadOnlyList<string>>(StringComparer.Ordinal);
        var replayed = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (entry, number) in TranscriptEntry.Load("rest").Select((entry, number) => (entry with { Name = $"{number} {entry.Name}" }, number)))
        {
            if (!IsReplayed(entry)) continue;
            if (entry.Name.EndsWith("seed numbers 101", StringComparison.Ordinal))
                for (var row = 0; row < Values.Length; row++) await node.DoAsync("PUT", $"/numbers/{102 + row}", $"{{\"v\":{Values[row]}}}");
            var answer = await SendAsync(node, entry, tags);
            var recorded = (JsonObject)entry.ResponseHeaders.DeepClone();
            // Answers are not compressed, and only methods that are served are named.
            recorded.Remove("vary");
            recorded.Remove("allow");
            // Tags differ in every run; that there is one is compared.
            if (recorded["etag"] is { } tag && answer.Header("ETag") is { } own)
            {
                // The original has one tag for all forms of a record, and its conditional requests ask for the plain one.
                tags[tag.GetValue<string>()] = own.Split(':')[0].TrimEnd('"') + '"';
                recorded["etag"] = own;
            }
            var id = TranscriptReplay.Id(entry);
            replayed.Add(id);
            var differences = comparison.Compare(
                entry with { ResponseHeaders = recorded }, new ReplayedAnswer(answer.Status, answer.Header, BodyOf(answer, entry)));
            if (differences.Count > 0) mismatches[id] = differences;
        }
        Assert.InRange(replayed.Count, 380, 443);
        ExpectedMismatches.Check(mismatches, replayed);
    }

    /// <summary>Streams of events and sockets have specs of their own; methods of one word and CONNECT cannot be sent by a client of HTTP.</summary>
    private static bool IsReplayed(TranscriptEntry entry) =>
        entry.Status != 0 && entry.Method is not ("" or "GET (upgrade)" or "CONNECT" or "FOO" or "TRACE")
        && entry.RequestHeaders["Accept"]?.GetValue<string>() != "text/event-stream" && !entry.Path.Contains("listed", StringComparison.Ordinal);

    private static async Task<RestAnswer> SendAsync(RestNode node, TranscriptEntry entry, Dictionary<string, string> tags)
    {
        var headers = entry.RequestHeaders.Select(header => (header.Key, Value: header.Value!.GetValue<string>())).ToList();
        var contentType = headers.Find(header => header.Key == "Content-Type").Value ?? "application/json";
        headers.RemoveAll(header => header.Key == "Content-Type");
        headers = [.. headers.Select(header => (header.Key, tags.GetValueOrDefault(header.Value, header.Value)))];
        var body = entry.Body switch
        {
            null => null,
            JsonObject bytes when bytes["hex"] is { } hex => Convert.FromHexString(hex.GetValue<string>()),
            JsonValue text when text.GetValueKind() == JsonValueKind.String => Encoding.UTF8.GetBytes(text.GetValue<string>()),
            var json => Encoding.UTF8.GetBytes(json.ToJsonString()),
        };
        if (entry.Body is JsonValue { } empty && empty.GetValueKind() == JsonValueKind.String && empty.GetValue<string>().Length == 0) body = [];
        if (entry.Operation is not null)
        {
            var (status, answer) = await node.Server.RunAsync(entry.Body!.ToJsonString());
            return new RestAnswer(status, new Dictionary<string, string> { ["content-type"] = "application/json" }, Encoding.UTF8.GetBytes(answer.GetRawText()));
        }
        return await node.SendAsync(entry.Method, entry.Path, body, entry.Auth?.Replace("Basic ", "", StringComparison.Ordinal), contentType, [.. headers]);
    }

    private static JsonNode? BodyOf(RestAnswer answer, TranscriptEntry entry) => entry.Answer is JsonObject bytes && bytes.ContainsKey("hex")
        ? new JsonObject { ["hex"] = Convert.ToHexStringLower(answer.Body) }
        : ReplayedAnswer.ParseBody(answer.Text);
}
