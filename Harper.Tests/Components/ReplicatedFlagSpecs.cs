using System.Text.Json.Nodes;
using Harper.Host.CommandLine;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Components;

/// <summary>Two nodes of one cluster, with the default settings.</summary>
public sealed class TwoNodes : IAsyncLifetime
{
    public TwoNodes()
    {
        var prefix = Loopback.TakePrefix();
        (A, B) = (new ComponentNode(prefix + ".1"), new ComponentNode(prefix + ".2"));
    }

    internal ComponentNode A { get; }

    internal ComponentNode B { get; }

    public async ValueTask InitializeAsync()
    {
        await Task.WhenAll(A.StartAsync(), B.StartAsync());
        await B.JoinAsync(A);
        await Task.WhenAll(A.UntilInStepAsync(1), B.UntilInStepAsync(1));
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(A.DisposeAsync().AsTask(), B.DisposeAsync().AsTask());
}

/// <summary><c>replicated: true</c> is carried out or refused, and the answer, the exit code and the alarms say what happened on each node.</summary>
[Slow]
public sealed class ReplicatedFlagSpecs(TwoNodes nodes) : IClassFixture<TwoNodes>
{
    private readonly ComponentNode _a = nodes.A, _b = nodes.B;

    [Fact]
    [RaisesAlarm("X did not take ...", "Component '...")]
    public async Task A_deployment_that_a_peer_refuses_should_say_so_fail_the_command_and_raise_an_alarm_until_it_is_mended()
    {
        var mighty = new Application { ["roles.yaml"] = "boss: {super_user: true}" };
        var answer = await _a.DoAsync(mighty.Deployment("mighty", replicated: true));
        Assert.Equal("Deployed on 1 of 2 nodes: mighty", (string?)answer["message"]);
        Assert.StartsWith($"Done on 1 of 2 nodes. Not on {_b.Address}: ", (string?)answer["incomplete"]);
        Assert.Matches($"{_b.Address} .*component 'mighty'.*fromPeers", await AlarmsAsync(_a));
        Assert.Matches("Component 'mighty'.*fromPeers", await AlarmsAsync(_b));

        string[] deploy = ["project=mighty", $"payload={Convert.ToBase64String(mighty.Pack())}", "replicated=true"];
        Assert.Matches($"(?s)^1 (?!.*Successfully).*harper: Done on 1 of 2 nodes. Not on {_b.Address}: .*fromPeers", await HarperAsync("deploy", deploy));
        Assert.StartsWith("0 ", await HarperAsync("deploy", [.. deploy, "ignore_replication_errors=true"]));

        var mended = await _a.DoAsync(Application.Saying("mighty", "x").Deployment("mighty", replicated: true));
        Assert.Equal(("Successfully deployed: mighty", null), ((string?)mended["message"], mended["incomplete"]));
        Assert.DoesNotContain("mighty", await AlarmsAsync(_b));

        // The refusal of a background offer of the old version may be noted late. The next offer clears it.
        await Wait.UntilAsync(async () => !(await AlarmsAsync(_a)).Contains("mighty", StringComparison.Ordinal), "the alarm clears");
    }

    [Fact]
    public async Task A_drop_on_one_node_should_say_where_it_happened_and_where_not()
    {
        foreach (var table in (string[])["first", "second"]) await _a.DoAsync(new { operation = "create_table", database = "lone", table, primary_key = "id" });
        var answer = await _a.DoAsync(new { operation = "drop_table", database = "lone", table = "first" });
        Assert.Equal(
            ("successfully deleted table 'lone.first'", _a.Address, $"[\"{_b.Address}\"]"),
            ((string?)answer["message"], (string?)answer["only_on"], answer["not_on"]?.ToJsonString()));
        Assert.Matches($"(?s)^0 .*note: this was done only on {_a.Address}, and not on {_b.Address}", await HarperAsync("drop_table", "second", "schema=lone"));
    }

    [Fact]
    public async Task Any_change_that_a_peer_refuses_should_fail_the_command_and_raise_an_alarm_until_the_peer_takes_one()
    {
        var said = await HarperAsync("set_configuration", "authentication_enableSessions=false", "replicated=true", "json=true");
        Assert.Matches($"(?s)^1 .*\"incomplete\".*harper: Done on 1 of 2 nodes. Not on {_b.Address}: .*on this node itself", said);
        Assert.Matches($"{_b.Address} .*set_configuration.*on this node itself", await AlarmsAsync(_a));

        Assert.StartsWith("0 ", await HarperAsync("set_configuration", "logging_level=warn", "replicated=true"));
        Assert.DoesNotContain("set_configuration", await AlarmsAsync(_a));
    }

    [Fact]
    public async Task A_restart_of_all_nodes_should_fail_the_command_if_a_component_of_a_peer_does_not_load()
    {
        string[] roll = ["service=http", "replicated=true"];
        await _b.DoAsync(new { operation = "set_component_file", project = "broken", file = "a.graphql", payload = "type {" });
        Assert.Matches($"(?s)^1 .*harper: .*stopped at {_b.Address}", await HarperAsync("restart_service", roll));
        Assert.Matches($"(?s)^1 .*harper: .*Not on {_b.Address}: .*a.graphql", await HarperAsync("restart_service", [.. roll, "rolling=false"]));
        await _b.DoAsync(new { operation = "drop_component", project = "broken" });
    }

    [Fact]
    public async Task An_operation_that_stays_on_one_node_should_refuse_the_flag_and_change_nothing()
    {
        var user = new { operation = "add_user", role = "super_user", username = "everywhere", password = "secret", active = true, replicated = "yes" };
        await _a.RefusesAsync(user, 400, "'replicated' must be a boolean");
        Assert.DoesNotContain("everywhere", await _a.TryAsync(new { operation = "list_users", replicated = false }));
        string[] others = ["list_users", "set_status", "create_backup", "system_information"];
        foreach (var operation in others)
            await _a.RefusesAsync(new { operation, replicated = true }, 400, $"'replicated' is not served for {operation}");
        await _a.RefusesAsync(new { operation = "drop_table", table = "any", replicated = "yes" }, 400, "'replicated' must be a boolean");
    }

    [Fact]
    public async Task The_flag_should_be_taken_where_it_says_no_and_where_other_nodes_would_add_nothing()
    {
        foreach (var no in (object[])[0, ""]) await _a.DoAsync(new { operation = "list_users", replicated = no });
        foreach (var operation in (string[])["user_info", "cluster_status", "registration_info"]) await _a.DoAsync(new { operation, replicated = true });
        await _a.DoAsync(new { operation = "create_authentication_tokens", username = "admin", password = SecuredNode.Password, replicated = true });
    }

    [Fact]
    public async Task Writes_that_replicate_by_themselves_should_take_the_flag()
    {
        await _a.DoAsync(new { operation = "create_table", table = "flagged", primary_key = "id", replicated = true });
        await _a.DoAsync(new { operation = "insert", table = "flagged", records = new[] { new { id = "here" } }, replicated = true });
        var search = new { operation = "sql", sql = "SELECT id FROM data.flagged", replicated = true };
        await Wait.UntilAsync(async () => await _b.TryAsync(search) == """200 [{"id":"here"}]""", "the peer has the record");
    }

    [Fact]
    public async Task A_list_that_is_gathered_from_all_nodes_should_name_a_node_that_gave_nothing()
    {
        var lines = (await _a.DoAsync(new { operation = "read_log", replicated = true })).AsArray();
        Assert.Equal(_a.Address, (string?)lines[0]!["node"]);
        Assert.Equal((_b.Address, "failed"), ((string?)lines[^1]!["node"], (string?)lines[^1]!["status"]));
        Assert.Matches($"(?s)^1 .*harper: .*{_b.Address}: .*not shown to another node", await HarperAsync("read_log", "replicated=true"));
        Assert.DoesNotContain("read_log", await AlarmsAsync(_a));

        await _a.DoAsync(new { operation = "add_role", role = "watcher", permission = new { operations = (string[])["read_log"] } });
        await _a.DoAsync(new { operation = "add_user", role = "watcher", username = "watcher", password = SecuredNode.Password, active = true });
        Assert.StartsWith("200", await _a.AskAsync("/", "POST", """{"operation":"read_log"}""", "watcher", 9925));
        Assert.StartsWith("403", await _a.AskAsync("/", "POST", """{"operation":"read_log","replicated":true}""", "watcher", 9925));
    }

    [Fact]
    public async Task The_tree_of_actors_should_show_deployments_their_catch_up_and_one_order_for_the_lead_of_a_restart()
    {
        await _a.DoAsync(Application.Saying("shown", "x").Deployment("shown", replicated: true));
        await Wait.UntilAsync(async () => await FigureAsync(_a, "components/catch-up", "inStep") == _b.Address, "the peer was asked what it has");
        Assert.NotEqual("0", await FigureAsync(_a, "components", "running"));
        string[] oldestFirst = [];
        await Wait.UntilAsync(async () =>
        {
            oldestFirst = await Task.WhenAll(FigureAsync(_a, "restarts", "oldestFirst"), FigureAsync(_b, "restarts", "oldestFirst"));
            return oldestFirst.All(order => order == $"{_a.Address}, {_b.Address}");
        }, "both name the member that formed the cluster first", seen: () => string.Join(" / ", oldestFirst));

        static async Task<string> FigureAsync(NodeAt node, string path, string name) =>
            $"{JsonNode.Parse((await node.AskAsync($"/admin/actors/node/{path}", port: 9925))[4..])!["figures"]![name]}";
    }

    private static async Task<string> AlarmsAsync(NodeAt node) =>
        string.Join('\n', ((await node.DoAsync(new { operation = "cluster_status" }))["alarms"] as JsonArray ?? []).Select(alarm => (string?)alarm));

    /// <summary>The exit code, and all that the command printed.</summary>
    private async Task<string> HarperAsync(string operation, params string[] arguments)
    {
        using var said = new StringWriter();
        var target = $"http://admin:{Uri.EscapeDataString(SecuredNode.Password)}@{_a.Address}:9925";
        return $"{await OperationCommand.RunAsync(operation, arguments, target, null, said, said, TestContext.Current.CancellationToken)} {said}";
    }
}
