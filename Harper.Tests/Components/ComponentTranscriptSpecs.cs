using System.Text.Json.Nodes;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Components;

/// <summary>Proves R-CMP-01 by what the original 4.7.29 answered. Our answers may hold more than its.</summary>
[Slow]
public sealed class ComponentTranscriptSpecs(OneNode fixture) : IClassFixture<OneNode>
{
    /// <summary>Where this node differs on purpose, with the status that it gives.</summary>
    private static readonly Dictionary<string, int> Differences = new()
    {
        // The original had no network for its template, and left empty folders.
        ["add_component"] = 200, ["get_component_file config.yaml of the made one"] = 200, ["get_component_file resources.js of the made one"] = 200, ["get_components now"] = 200,
        // These are mistakes of the caller.
        ["add_component bad name"] = 400, ["deploy_component broken payload"] = 400, ["deploy_component not base64"] = 400,
        ["get_component_file missing"] = 404, ["get_component_file missing project"] = 404, ["get_component_file folder"] = 400,
        ["package_component missing"] = 404,
        ["deploy_component with neither payload nor package"] = 400, ["deploy_component both payload and package"] = 400,
        // A deployment runs at once.
        ["… before a restart: table"] = 200, ["… before a restart: resource"] = 200, ["get_status after a deploy"] = 200,
        // The original ignores ranges and HEAD.
        ["static range"] = 206, ["static HEAD"] = 200,
    };

    private static readonly string[] Varying = ["mtime", "birthtime", "lastChecked", "payload", "__createdtime__", "__updatedtime__", "db_size", "table_size", "db_audit_size"];
    private static readonly string[] Headers = ["content-type", "location", "accept-ranges", "cache-control"];

    [Fact]
    public async Task The_recorded_requests_should_get_the_recorded_answers()
    {
        var node = fixture.Node;
        await node.DoAsync(new Application { ["config.yaml"] = "rest: true".PadRight(47), ["schema.graphql"] = "type App @table { id: ID @primaryKey }".PadRight(1272) }.Deployment("app"));
        var wrong = new List<string>();
        foreach (var entry in JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Transcripts", "component-operations.json")))!.AsArray())
        {
            if (entry!["files"] is JsonObject files)
            {
                await node.DoAsync(files.Aggregate(new Application(), (app, file) => app.With(file.Key, (string)file.Value!)).Deployment("full"));
                continue;
            }
            var (name, request, recorded) = ((string)entry["name"]!, entry["request"]!, entry["response"]!);
            using var answer = await node.SendAsync(
                (string)request["method"]!, (string)request["path"]!, request["body"]?.ToJsonString(), (bool)request["anonymous"]! ? null : "admin", (int)request["port"]!,
                [.. request["headers"]!.AsObject().Select(header => (header.Key, (string)header.Value!))]);
            var text = await answer.Content.ReadAsStringAsync();
            var headers = answer.Headers.Concat(answer.Content.Headers).ToDictionary(header => header.Key, header => header.Value.First(), StringComparer.OrdinalIgnoreCase);
            var isAlike = (int)answer.StatusCode == (int)recorded["status"]!
                && Holds(text.Length > 0 && answer.Content.Headers.ContentType?.MediaType == "application/json" ? JsonNode.Parse(text) : text, recorded["body"])
                && Headers.All(header => (string?)recorded["headers"]![header] is not { } value || headers.GetValueOrDefault(header, "").StartsWith(value, StringComparison.Ordinal));
            if (Differences.TryGetValue(name, out var status) ? isAlike || status != (int)answer.StatusCode : !isAlike) wrong.Add($"{name}: {(int)answer.StatusCode} {text}");
        }
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Fact]
    public async Task A_path_that_leads_through_a_file_should_be_the_mistake_of_the_caller()
    {
        var set = new { operation = "set_component_file", project = "through", file = "a.txt", payload = "a" };
        await fixture.Node.DoAsync(set);
        await fixture.Node.RefusesAsync(set with { file = "a.txt/b.txt" }, 400, "a.txt is a file");
        await fixture.Node.RefusesAsync(new { set.operation, set.project, set.file }, 400, "a.txt is a file");
        await fixture.Node.RefusesAsync(set with { operation = "get_component_file", file = "a.txt/b.txt" }, 404, "not found");
        await fixture.Node.DoAsync(new { operation = "drop_component", set.project });
    }

    private static bool Holds(JsonNode? ours, JsonNode? recorded) => (ours, recorded) switch
    {
        (JsonObject all, JsonObject wanted) => wanted.All(member => all.ContainsKey(member.Key) && (Varying.Contains(member.Key) || Holds(all[member.Key], member.Value))),
        (JsonArray all, JsonArray wanted) => wanted.All(item => all.Any(other => Holds(other, item))),
        _ => JsonNode.DeepEquals(ours, recorded),
    };
}
