using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Host.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Components;

/// <summary>Proves R-MGT-01, R-MGT-02 and R-MGT-06 between nodes of this system.</summary>
public sealed class ClusterDeploymentSpecs : IAsyncLifetime
{
    private static readonly object Roll = new { operation = "restart", rolling = true };

    private readonly ComponentNode _a = new("127.11.2.1"), _b = new("127.11.2.2"), _c = new("127.11.2.3", "--DEPLOYMENT_FROMPEERS=all");

    private ComponentNode[] All => [_a, _b, _c];

    public async ValueTask InitializeAsync()
    {
        await Task.WhenAll(All.Select(node => node.StartAsync()));
        await _b.JoinAsync(_a);
        await _c.JoinAsync(_a);
        foreach (var node in All) await node.UntilInStepAsync(2);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(All.Select(node => node.DisposeAsync().AsTask()));

    [Fact, StartsProcesses]
    public async Task Every_node_should_end_with_the_last_deployment_that_it_may_take()
    {
        await Task.WhenAll(All.Select(node => node.DoAsync(Application.Saying("site", node.Address).Deployment("site", replicated: true))));
        await Wait.UntilAsync(async () => (bool)(await _a.StatusAsync("site"))["in_step"]!, "all run one version", ask: () => _a.TryAsync(new { operation = "component_status" }));
        await _a.DoAsync(Application.Saying("gone", "x").Deployment("gone", replicated: true));
        await PeersAreConfinedAsync();

        await _c.StopAsync();
        var next = Application.Saying("site", "two").With("config.yaml", "static: {files: web}\ndataLoader: {files: d.json}")
            .With("s.graphql", "type Seed @table @export { id: ID @primaryKey }").With("d.json", """{"table":"Seed","records":[{"id":"a"},{"id":"b"}]}""");
        Assert.Equal([null, "failed"], (await _a.DoAsync(next.Deployment("site", replicated: true)))["replicated"]!.AsArray().Select(peer => (string?)peer!["status"]));
        await _a.DoAsync(new { operation = "drop_component", project = "gone", replicated = true });
        await _a.AskAsync("/Seed/a", "DELETE");
        await _b.UntilAsync("/Seed/", """200 [{"id":"b"}]""");
        Assert.Equal(["healthy", "healthy", "unreachable"], await StatusesAsync("site"));

        await _a.StopAsync();
        await _c.StartAsync();
        await _c.UntilAsync("/site.txt", "200 two");
        await _c.UntilAsync("/gone.txt", "404 Not found");
        var seed = "";
        await Wait.UntilAsync(async () => !ReplicaErrors.IsIn(seed = await _c.AskAsync("/Seed/a")), "the node has copied the database");
        Assert.Equal("404", seed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_deployment_that_meets_a_full_disk_should_be_retried(bool isSaved)
    {
        const string Alarm = "Component 'dogs'";
        await _a.DoAsync(Declaring("{ id: ID @primaryKey }"));
        var database = (DatabaseHandle)_b.Host.Databases!.Find(DatabaseName.Data)!;

        // A deployment alters its tables, saves its version, and then exports them.
        if (isSaved) database.SchemaChanged += FillDisk;
        else FillDisk(database);
        Assert.Contains("the disk is full", await _a.TryAsync(Declaring("@export { id: ID @primaryKey name: String }")));
        Assert.Contains(Alarm, await _b.TryAsync(new { operation = "cluster_status" }));
        Assert.False((bool)(await _a.StatusAsync("dogs"))["in_step"]!);
        Assert.Equal(!isSaved, await _b.Host.Deployments.RetryAsync(default));
        if (isSaved) Assert.Contains("the disk is full", (await Assert.ThrowsAsync<OperationError>(RepeatAsync)).Message);

        database.SchemaChanged -= FillDisk;
        database.Refusal.Failure = null;

        await Wait.UntilAsync(async () => !(await _b.TryAsync(new { operation = "cluster_status" })).Contains(Alarm), "the alarm clears");
        Assert.Equal("200 []", await _b.AskAsync("/Dog/"));
        Assert.True((bool)(await _a.StatusAsync("dogs"))["in_step"]!);

        void FillDisk(IDatabaseHandle _) => database.Refusal.Failure = "the disk is full";

        // A peer's catch-up can overtake the deployment itself, which then brings a version that is already saved.
        async Task RepeatAsync()
        {
            var change = new ComponentChange("dogs", IsFromPeer: true, IsShared: true, Assert.Single(_b.Host.Deployments.Report()).Shared);
            await _b.Host.Deployments.DeployAsync(change, package: null!, null, null, default);
        }

        static object Declaring(string rest) =>
            new Application { ["schema.graphql"] = $"type Dog @table(replicate: false) {rest}" }.Deployment("dogs", replicated: true);
    }

    [Fact]
    public async Task A_node_that_lacks_a_component_for_a_full_disk_should_not_be_strictly_ready_until_it_runs()
    {
        await _b.DoAsync(new { operation = "create_table", table = "any", primary_key = "id" });
        await Wait.UntilAsync(IsReadyAsync, "the node is ready");
        var database = (DatabaseHandle)_b.Host.Databases!.Find(DatabaseName.Data)!;
        database.Refusal.Failure = "the disk is full";
        var cats = new Application { ["schema.graphql"] = "type Cat @table(replicate: false) @export { id: ID @primaryKey }" };
        Assert.Contains("the disk is full", await _a.TryAsync(cats.Deployment("cats", replicated: true)));
        Assert.True(Assert.Single(_b.Host.Deployments.Report()).AwaitsDisk);
        Assert.True(_b.Host.Deployments.LacksComponent);

        database.Refusal.Failure = null;

        await Wait.UntilAsync(IsReadyAsync, "the node is ready again");
        Assert.Equal("200 []", await _b.AskAsync("/Cat/"));

        async Task<bool> IsReadyAsync() => (await _b.AskAsync("/ready?strict", port: 9925)).StartsWith("200", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_roll_should_take_one_node_at_a_time_and_allow_no_second_one()
    {
        var job = await _a.DoAsync(Roll);
        foreach (var node in (ComponentNode[])[_b, _c, _a])
        {
            await node.Host.RestartAsked.WaitAsync(Wait.Deadline);
            await node.StopAsync();
            await Task.WhenAll(All.Except([node]).Select(other => other.RefusesAsync(Roll, 409, node == _a ? $"{_a.Address} cannot take part" : $"{_a.Address} leads")));
            Assert.All(All.Except([node]), other => Assert.False(other.Host.RestartAsked.IsCompleted));
            await node.StartAsync(node == _b ? ["--DEPLOYMENT_RESTARTTIMEOUT=1s"] : []);
        }
        Assert.Equal($"COMPLETE Restarted: {_b.Address}, {_c.Address}, {_a.Address}", await _a.EndOfAsync(job));

        // Nobody starts the first node again this time.
        Assert.StartsWith($"ERROR The rolling restart stopped at {_a.Address}: it has not come back", await _b.JobAsync(Roll));
        await File.AppendAllTextAsync(_c.Host.Config.FilePath, "\nbroken: [\n");
        Assert.Contains("would not start again", await _a.TryAsync(new { operation = "restart", replicated = true }));
        Assert.Equal([true, true, false], All.Select(node => node.Host.RestartAsked.IsCompleted));
    }

    private async Task PeersAreConfinedAsync()
    {
        var library = Application.InCSharp("[Harper.Client.Resource] public class Code { public int Get() => 7; }");
        foreach (var deployment in (object[])
        [
            new Application { ["roles.yaml"] = "boss: {super_user: true}" }.Deployment("mighty", replicated: true),
            new { operation = "deploy_component", project = "mighty", payload = Application.Saying("mighty", "x").Pack(), install_command = "true", replicated = true },
            library.Deployment("mighty", replicated: true),
        ])
        {
            Assert.Contains("deployment.fromPeers: all", (string?)(await _a.DoAsync(deployment))["replicated"]![0]!["reason"]);
            Assert.Equal(["healthy", "error", "healthy"], await StatusesAsync("mighty"));
        }
        foreach (var (file, payload) in library)
            await _a.DoAsync(new { operation = "set_component_file", project = "mighty", file, payload, encoding = payload is string ? "utf8" : "base64", replicated = true });
        Assert.Matches($"^ERROR .* stopped at {_b.Address}: .*fromPeers", await _a.JobAsync(new { operation = "restart_service", service = "http", replicated = true }));
        Assert.Equal(["200 7", "404 Not found", "200 7"], await Task.WhenAll(All.Select(node => node.AskAsync("/Code"))));
    }

    private async Task<IEnumerable<string?>> StatusesAsync(string component) => (await _a.StatusAsync(component))["nodes"]!.AsArray().Select(node => (string?)node!["status"]);
}
