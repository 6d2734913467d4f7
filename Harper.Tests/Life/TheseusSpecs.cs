using Harper.Tests.Components;
using Harper.Tests.Mqtt;
using Harper.Tests.Releases;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Life;

/// <summary>
/// A ship of Theseus: three processes of the last release behind HAProxy are upgraded, grow to seven and shrink to two, until no first node is left. Clients
/// write and subscribe all the time.
/// </summary>
[StartsProcesses]
public sealed class TheseusSpecs : IAsyncDisposable
{
    private const int Patience = 3 * Wait.Seconds;

    private readonly string _prefix = Loopback.TakePrefix();
    private readonly List<HostProcess> _nodes = [];
    private Balancer _balancer = null!;
    private bool _kills;

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes) await node.DisposeAsync();
    }

    [LongRunFact]
    public Task Without_kills_no_write_should_fail_or_be_lost_and_no_subscriber_miss_an_event() => SailAsync(kills: false);

    [LongRunFact]
    public Task With_a_kill_in_each_kind_of_step_no_write_should_be_lost_and_no_subscriber_miss_an_event() => SailAsync(kills: true);

    private static object Availability(string status) => new { operation = "set_status", id = "availability", status };

    private static Task UntilSaysAsync(TestNode node, object operation, string words) => Wait.UntilAsync(
        async () => (await new NodeAt(node.Address).TryAsync(operation)).Contains(words, StringComparison.Ordinal),
        $"{node.Address} says {words}", Patience, ask: () => new NodeAt(node.Address).TryAsync(operation));

    private static Task UntilPlacedAsync(TestNode node) =>
        UntilSaysAsync(node, new { operation = "residency_status" }, "\"state\":\"in place\",\"routed\":true");

    private static async Task KillAndStartAsync(HostProcess node)
    {
        await node.KillAsync();
        await node.StartAgainAsync();
    }

    private async Task SailAsync(bool kills)
    {
        var release = await ReleasedNode.BuildAsync("355cc100");
        using var balancer = _balancer = new Balancer($"{_prefix}.100", [.. Enumerable.Range(1, 7).Select(number => $"{_prefix}.{number}")]);
        while (_nodes.Count < 3) await AddAsync(release);
        foreach (var node in _nodes)
        {
            await UntilPlacedAsync(node);
            await UntilSaysAsync(node, new { operation = "upsert", table = "Agreed", records = new[] { new { id = 0 } } }, "200 ");
        }

        await using var passengers = new Passengers(balancer.Address);
        await passengers.BoardAsync();
        _kills = kills;

        foreach (var node in _nodes) await StepAsync($"the upgrade of {node.Address}", () => UpgradeAsync(node));

        // A node of the release makes its readers begin anew when another comes back.
        var resetsOfRelease = passengers.Resets.Count;
        await StepAsync("the joining of four nodes", () => Task.WhenAll(Enumerable.Range(0, 4).Select(_ => AddAsync(null))));
        await StepAsync("a restart", RestartLeaderAsync);
        foreach (var leaving in new[] { _nodes[..1], _nodes[1..3], _nodes[3..4], _nodes[4..5] })
            await StepAsync($"the removal of {leaving.Count} from {leaving[0].Address} on", () => Task.WhenAll(leaving.Select(RemoveAsync)));

        await passengers.AuditAsync(_nodes[5..]);
        TestContext.Current.TestOutputHelper!.WriteLine($"{passengers}");
        Assert.True(passengers.Resets.Count == resetsOfRelease, $"{passengers}");

        // A leader of the release hands nothing over when it stops, so it may leave one decision in doubt.
        Assert.True(kills || passengers.Failures.All(failure => failure.Contains("the upgrade") && failure.Contains("the leader gave no answer")),
            $"{passengers}");
        foreach (var node in _nodes[5..]) await UntilPlacedAsync(node);

        async Task StepAsync(string name, Func<Task> step)
        {
            TestContext.Current.TestOutputHelper!.WriteLine($"{DateTime.UtcNow:T} {passengers.Step = name}, after {passengers}");
            await step();
            await passengers.UntilAllHaveWrittenAsync();
        }
    }

    private async Task AddAsync(string? program)
    {
        var node = new HostProcess($"{_prefix}.{_nodes.Count + 1}", ("MQTT_NETWORK_PORT", "1883")) { Program = program };
        BrokerNode.GiveSchema(node, Passengers.Schema);
        node.GiveKey();
        _nodes.Add(node);
        var number = _nodes.Count;
        node.Start(number > 1 ? ["--join", $"{(await _nodes[0].CallAsync(new { operation = "create_join_token" })).GetProperty("token")}"] : []);
        if (_kills && number == 5)
        {
            await Wait.UntilAsync(() => node.Output.Contains("Joined the cluster", StringComparison.Ordinal), "the copy begins", Patience);
            await KillAndStartAsync(node);
        }

        await _balancer.UntilAsync(node, "UP");
    }

    /// <summary>The release does not drain, so its operator takes it out of the balancer.</summary>
    private async Task UpgradeAsync(HostProcess node)
    {
        await node.CallAsync(Availability("Unavailable"));
        await _balancer.UntilAsync(node, "DOWN");
        await (_kills && node == _nodes[1] ? node.KillAsync() : node.StopAsync());
        node.Program = null;
        node.Start();
        await UntilSaysAsync(node, Availability("Available"), "200 ");
        await _balancer.UntilAsync(node, "UP");
        await UntilPlacedAsync(node);
    }

    private async Task RestartLeaderAsync()
    {
        var leader = (await _nodes[0].CallAsync(new { operation = "cluster_status" })).GetProperty("consensus").GetProperty("leader").GetString();
        var node = _nodes.Find(each => each.Address == leader) ?? _nodes[0];
        await node.CallAsync(new { operation = "ok_to_stop", wait = 100 });
        node.Terminate();
        if (_kills) await UntilSaysAsync(node, new { operation = "node_state" }, "draining");
        else Assert.Equal(0, await node.EndAsync(30));
        await KillAndStartAsync(node);
        await _balancer.UntilAsync(node, "UP");
    }

    /// <summary>The first node is killed while it moves its rows, the fourth while it moves its clients, and for the fifth the node that was asked.</summary>
    private async Task RemoveAsync(HostProcess node)
    {
        var (asked, number) = (_nodes[^1], _nodes.IndexOf(node) + 1);
        var removal = new NodeAt(asked.Address).TryAsync(new { operation = "remove_node", hostname = node.Address, wait = 90 });
        if (_kills && number is 1 or 4 or 5)
        {
            await Wait.UntilAsync(
                async () => await node.CallAsync(new { operation = "node_state" }) is var state && !state.GetProperty("state").ValueEquals("serving")
                    && (number > 1 || $"{state}".Contains("records of", StringComparison.Ordinal) || removal.IsCompleted),
                "the drain is under way");
            await KillAndStartAsync(number == 5 ? asked : node);
        }

        var answer = await removal;
        Assert.True(_kills || answer == $$"""200 {"message":"Successfully removed '{{node.Address}}' from cluster"}""", answer);
        await UntilSaysAsync(node, new { operation = "node_state" }, "\"removed\"");
        await node.StopAsync();
    }
}
