using System.Text.Json.Nodes;
using Harper.Tests.Rest;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.JavaScript;

/// <summary>Replays requests that the original 4.7.29 answered for <c>Applications/probe</c>. An entry with <c>ours</c> says where and why this system differs.</summary>
public sealed class ScriptTranscriptSpecs
{
    [Fact]
    public async Task The_probe_should_answer_as_it_did_on_the_original()
    {
        await using var node = await ScriptNode.StartAsync(new LocalNode("127.12.3.1", ("JAVASCRIPT_MAXISOLATES", "1"), ("JAVASCRIPT_MAXRUNTIME", "50s")), "probe");
        var wrong = new List<string>();
        foreach (var entry in JsonNode.Parse(RestNode.ReadTranscript("javascript.json"))!.AsArray())
        {
            var (request, expected) = (entry!["request"]!, entry["ours"] ?? entry["response"]!);
            var answer = await node.SendAsync(
                (string)request["method"]!, (string)request["path"]!, (string?)request["body"], (string?)request["auth"], (string?)request["type"] ?? "application/json", [.. HeadersOf(request)]);
            var body = answer.Header("Content-Type") == "application/json" ? answer.Json : answer.Text;
            if (answer.Status != (int)expected["status"]! || HeadersOf(expected).Any(header => answer.Header(header.Name) != header.Value)
                || expected.AsObject().ContainsKey("body") && !JsonNode.DeepEquals(body, expected["body"]))
                wrong.Add($"{request["method"]} {request["path"]}: {answer.Status} {answer.Text} instead of {expected.ToJsonString()}");
        }
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    private static IEnumerable<(string Name, string Value)> HeadersOf(JsonNode message) => (message["headers"]?.AsObject() ?? []).Select(header => (header.Key, (string)header.Value!));
}
