using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Core.Wire.Control;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.V5;

/// <summary>What an operator of v5 runs on all nodes, as v5 forwards it, and what that operator reads here afterwards.</summary>
[StartsProcesses]
public sealed class V5OperatorSpecs : IAsyncLifetime
{
    private const string V5 = "127.21.1.5";
    private static readonly object Cors = new { operation = "set_configuration", http_cors = false }, ReadLog = new { operation = "read_log", limit = 1 };

    private readonly byte[] _payload = Application.Saying("site", "of v5").Pack();
    private readonly ComponentNode _node = new("127.21.1.9");
    private V5Listener _listener = null!;

    public async ValueTask InitializeAsync()
    {
        _listener = await new V5Listener(new V5Node(V5) { Operation = Answer }).StartAsync();
        await _node.StartAsync();
        await _node.JoinAsync(new NodeAt(V5));
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        await _listener.DisposeAsync();
    }

    [Fact]
    public async Task Forwarded_operations_should_run_and_deployments_be_remembered()
    {
        var id = Guid.NewGuid();
        await DeploymentsArriveAsync(id);
        await OtherOperationsAreAnsweredAsync();

        await _node.StartAsync("--REPLICATION_OPERATIONSFROMPEERS=all");
        Assert.Contains("successfully set", await ForwardAsync(Cors), StringComparison.Ordinal);
        Assert.StartsWith("{\"results\":[", await ForwardAsync(ReadLog), StringComparison.Ordinal);
        Assert.StartsWith("HdbError", await ForwardAsync(new { operation = "list_users" }), StringComparison.Ordinal);
        await HistoryIsReadAsync(id);
        await FailedPeersCountOnRequestAsync();
        await RefusedDeploymentsDoNotFailAsync();
        await FilesComeWithoutWhatIsTooLargeAsync();
        await RollingRestartsAreFollowedAsync();
    }

    private async Task RefusedDeploymentsDoNotFailAsync()
    {
        var deployment = new { operation = "deploy_component", project = "site", install_command = "true", _deploymentId = Guid.NewGuid(), ignore_replication_errors = false };
        var answer = JsonNode.Parse(await ForwardAsync(deployment))!;
        Assert.True((bool)answer["skipped"]!);
        Assert.StartsWith("Nothing was done here: 'install_command' is not taken", $"{answer["message"]}", StringComparison.Ordinal);
        Assert.Equal("failed", $"{(await _node.DoAsync(new { operation = "get_deployment", deployment_id = deployment._deploymentId }))["status"]}");
        Assert.StartsWith("HdbError", await ForwardAsync(deployment with { _deploymentId = Guid.NewGuid(), ignore_replication_errors = true }), StringComparison.Ordinal);
    }

    private async Task FilesComeWithoutWhatIsTooLargeAsync()
    {
        var deployment = new { operation = "deploy_component", project = "heavy", _deploymentId = Guid.NewGuid() };
        Assert.Contains("Successfully deployed: heavy", await ForwardAsync(deployment), StringComparison.Ordinal);
        Assert.Equal("200 light", await _node.AskAsync("/heavy.txt"));

        // An installation that fails may work next time, so v5 is told.
        Assert.StartsWith("HdbError: npm install ended with", await ForwardAsync(deployment with { project = "uninstallable", _deploymentId = Guid.NewGuid() }), StringComparison.Ordinal);
    }

    /// <summary>v5 asks for the job until it is complete, and then goes on to the next node.</summary>
    private async Task RollingRestartsAreFollowedAsync()
    {
        var id = $"{JsonNode.Parse(await ForwardAsync(new { operation = "restart_service", service = "http_workers" }))!["job_id"]}";
        await Wait.UntilAsync(async () => $"{JsonNode.Parse(await ForwardAsync(new { operation = "get_job", id }))!["results"]![0]!["status"]}" == "COMPLETE", "the job is complete");
    }

    private async Task FailedPeersCountOnRequestAsync()
    {
        var deployment = new { operation = "deploy_component", project = "refused", payload = Application.Saying("refused", "ours").Pack(), replicated = true, ignore_replication_errors = true };
        Assert.Equal("failed", $"{(await _node.DoAsync(deployment))["replicated"]![0]!["status"]}");
        await _node.RefusesAsync(deployment with { ignore_replication_errors = false }, 500, $"but not on {V5}");
    }

    /// <summary>v5 sends the id of its own record in place of the files.</summary>
    private async Task DeploymentsArriveAsync(Guid id)
    {
        var deployment = new { operation = "deploy_component", project = "site", restart = true, _deploymentId = id, ignore_replication_errors = false, deployment_timeout = 120_000 };
        Assert.Contains("Successfully deployed: site", await ForwardAsync(deployment), StringComparison.Ordinal);
        Assert.Equal("200 of v5", await _node.AskAsync("/site.txt"));
        Assert.Contains("did not give them", await ForwardAsync(deployment with { project = "lost" }), StringComparison.Ordinal);

        var own = await _node.DoAsync(Application.Saying("site", "ours").Deployment("site", replicated: true));
        var record = await _node.DoAsync(new { operation = "get_deployment", deployment_id = own["deployment_id"] });
        Assert.Equal($"success admin {own["version"]}", $"{record["status"]} {record["user"]} {record["version"]}");
        Assert.Equal($$"""[{"node":"{{V5}}","status":"success"}]""", record["peer_results"]!.ToJsonString());
    }

    private async Task OtherOperationsAreAnsweredAsync()
    {
        (object Operation, string Answer)[] calls =
        [
            (new { operation = "set_configuration", logging_level = "warn" }, "successfully set"),
            (new { operation = "add_ssh_key", name = "k", key = "enc:v1:e30", host = "git.invalid", hostname = "git.invalid" }, "\"skipped\":true"),
            (new { operation = "delete_ssh_key", name = "k" }, "Nothing was done here"),
            (new { operation = "get_analytics", metric = "of-v5" }, "{\"results\":[]"),
            (Cors, "replication.operationsFromPeers: all"),
            (ReadLog, "\"level\":\"info\",\"message\":\"The log may name data"),
        ];
        foreach (var (operation, answer) in calls) Assert.Contains(answer, await ForwardAsync(operation), StringComparison.Ordinal);
        Assert.Equal($$"""200 [{"node":"{{V5}}","count":7}]""", await _node.TryAsync(new { operation = "get_analytics", metric = "of-v5", replicated = true }));
    }

    private async Task HistoryIsReadAsync(Guid id)
    {
        Assert.Equal("3: site success, lost failed, site success", await ListAsync(new { operation = "list_deployments" }));
        Assert.Equal("2: site success", await ListAsync(new { operation = "list_deployments", project = "site", offset = 1 }));
        Assert.Equal("1: lost failed", await ListAsync(new { operation = "list_deployments", status = "failed", since = 1 }));
        Assert.Equal("0: ", await ListAsync(new { operation = "list_deployments", until = 1 }));
        await _node.RefusesAsync(new { operation = "list_deployments", since = "today" }, 400, "milliseconds");
        await _node.RefusesAsync(new { operation = "get_deployment", deployment_id = "site" }, 404, "No deployment found");

        var record = await _node.DoAsync(new { operation = "get_deployment", deployment_id = id });
        Assert.Equal($"{V5} {Convert.ToHexStringLower(SHA256.HashData(_payload))}", $"{record["origin_node"]} {record["payload_hash"]}");
        var download = new { operation = "get_deployment_payload", deployment_id = id };
        using var file = await _node.SendAsync("POST", "/", JsonSerializer.Serialize(download), port: 9925);
        Assert.Equal(_payload, await file.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(TestContext.Current.CancellationToken));
        Assert.Equal(_payload.Length, (int)(await _node.DoAsync(download with { operation = "delete_deployment_payload" }))["freed_bytes"]!);
        await _node.RefusesAsync(download, 404, "No payload is kept");
    }

    private async Task<string> ListAsync(object operation)
    {
        var list = await _node.DoAsync(operation);
        return $"{list["total"]}: {string.Join(", ", list["deployments"]!.AsArray().Select(record => $"{record!["project"]} {record["status"]}"))}";
    }

    private object? Answer(string operation, JsonElement body) => operation switch
    {
        "add_node_back" => new { nodeName = V5 },
        "package_component" when body.GetProperty("project").GetString() == "site" => new { project = "site", payload = _payload },
        "package_component" when body.GetProperty("project").GetString() == "heavy" && body.GetProperty("skip_node_modules").GetBoolean() =>
            new { payload = Application.Saying("heavy", "light").Pack() },
        "package_component" when body.GetProperty("project").GetString() == "uninstallable" =>
            new { payload = new Application { ["package.json"] = """{"dependencies": {"missing": "file:missing.tgz"}}""" }.Pack() },
        "deploy_component" when body.GetProperty("project").GetString() == "site" => new { message = "Successfully deployed: site" },
        "get_analytics" => new { results = new[] { new { node = V5, count = 7 } } },
        _ => null,
    };

    /// <summary>On a socket of its own, with what v5 has added to its operator's request.</summary>
    private async Task<string> ForwardAsync(object operation)
    {
        var body = JsonSerializer.SerializeToNode(operation)!;
        (body["replicated"], body["hdb_user"], body["hdbAuthHeader"]) = (false, new JsonObject { ["username"] = "theirs" }, "Basic");
        await using var socket = await _listener.DialAsync(_node.Address);
        _ = socket.ListenAsync();
        await socket.SendAsync(new ControlFrame.OperationRequest(1, JsonSerializer.SerializeToUtf8Bytes(body)));
        await Wait.UntilAsync(() => socket.All<ControlFrame.OperationResponse>().Any(), $"{body["operation"]} is answered");
        var answer = socket.All<ControlFrame.OperationResponse>().Single();
        return answer.Error ?? JsonNode.Parse(answer.Json.Span)!.ToJsonString();
    }
}
