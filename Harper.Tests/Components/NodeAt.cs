using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Components;

/// <summary>A client of both ports of a node of any kind.</summary>
internal class NodeAt(string address)
{
    private static readonly HttpClient Client = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false, PooledConnectionLifetime = TimeSpan.Zero });

    public string Address { get; } = address;

    public async Task<HttpResponseMessage> SendAsync(string method, string path, string? body = null, string? user = "admin", int port = 9926, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://{Address}:{port}{path}");
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        if (user is not null) request.Headers.Authorization = NodeProcess.Basic(user, SecuredNode.Password);
        foreach (var (name, value) in headers) request.Headers.TryAddWithoutValidation(name, value);
        return await Client.SendAsync(request);
    }

    /// <summary>The status and the body, or "down".</summary>
    public async Task<string> AskAsync(string path, string method = "GET", string? body = null, string? user = "admin", int port = 9926, params (string, string)[] headers)
    {
        try
        {
            using var answer = await SendAsync(method, path, body, user, port, headers);
            return $"{(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync()}".Trim();
        }
        catch (Exception failure) when (failure is HttpRequestException or System.Net.Sockets.SocketException)
        {
            return "down";
        }
    }

    public Task<string> TryAsync(object operation) => AskAsync("/", "POST", JsonSerializer.Serialize(operation), port: 9925);

    public async Task<JsonNode> DoAsync(object operation)
    {
        var answer = await TryAsync(operation);
        Assert.True(answer.StartsWith("200 ", StringComparison.Ordinal), answer);
        return JsonNode.Parse(answer[4..])!;
    }

    public async Task RefusesAsync(object operation, int status, string reason)
    {
        var answer = await TryAsync(operation);
        Assert.True(answer.StartsWith($"{status} ", StringComparison.Ordinal) && answer.Contains(reason, StringComparison.Ordinal), answer);
    }

    public Task UntilAsync(string path, string answer) => Wait.UntilAsync(async () => await AskAsync(path) == answer, $"{Address}{path} says {answer}", ask: () => AskAsync(path));

    /// <summary>Runs an operation and waits for its job, also over a restart. Gives the job's status and message.</summary>
    public async Task<string> JobAsync(object operation) => await EndOfAsync(await DoAsync(operation));

    public async Task<string> EndOfAsync(JsonNode started)
    {
        JsonNode? job = null;
        await Wait.UntilAsync(async () =>
        {
            if (await TryAsync(new { operation = "get_job", id = started["job_id"] ?? started["restartJobId"] }) is ['2', _, _, .. var rows]) job = JsonNode.Parse(rows)![0];
            return (string?)job?["status"] is "COMPLETE" or "ERROR";
        }, "the job ends", seconds: 180, seen: () => $"{job}");
        return $"{job!["status"]} {job["message"]}";
    }

    public async Task<JsonNode> StatusAsync(string component) =>
        (await DoAsync(new { operation = "component_status" }))["components"]!.AsArray().Single(entry => (string?)entry!["name"] == component)!;

    public Task UntilInStepAsync(int peers) => Wait.UntilAsync(
        async () => (await DoAsync(new { operation = "cluster_status" }))["connections"]!.AsArray().Count == peers && (await DoAsync(new { operation = "restart_status" }))["waiting_for"] is null,
        $"{Address} is in step", ask: () => TryAsync(new { operation = "restart_status" }));

    public Task JoinAsync(NodeAt other) =>
        DoAsync(new { operation = "add_node", url = $"ws://{other.Address}:9933", authorization = new { username = "admin", password = SecuredNode.Password } });
}
