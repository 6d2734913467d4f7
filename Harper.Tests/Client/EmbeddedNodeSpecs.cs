using Harper.Client;
using Harper.Embedded;
using Harper.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Harper.Tests.Client;

/// <summary>Nodes inside a program, loaded apart from it as its users get them.</summary>
[Slow]
public sealed class EmbeddedNodeSpecs : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_node_should_keep_its_data_and_forget_the_settings_that_left_the_code()
    {
        using var remote = new HarperClient("http://127.17.2.2:9925", "admin", SecuredNode.Password);
        await using var first = await HarperNode.StartAsync(Serving("127.17.2.2"));
        var dogs = await first.Client.EnsureTableAsync<Dog>();
        await remote.Table<Dog>().InsertAsync(new Dog("rex"));
        Assert.Contains("another node", (await Assert.ThrowsAsync<InvalidOperationException>(() => HarperNode.StartAsync(Serving("127.17.2.2")))).Message);
        await using var changes = dogs.SubscribeAsync().GetAsyncEnumerator();
        await changes.ExpectAsync("Put rex", "Loaded");
        await first.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(changes.NextAsync);

        await using var second = await HarperNode.StartAsync(new HarperNodeOptions { RootPath = _folder.Below("127.17.2.2"), Settings = { ["node.hostname"] = "127.17.2.2" } });
        Assert.Equal(new Dog("rex"), await second.Client.Table<Dog>().SingleAsync());
        Assert.Equal(HarperException.NoAnswer, (await Assert.ThrowsAsync<HarperException>(() => remote.Table<Dog>().GetAsync("rex"))).Status);
    }

    [Fact]
    public async Task A_restart_should_leave_the_program_its_client_and_a_subscriber_who_pauses()
    {
        await using var node = await HarperNode.StartAsync(Serving("127.17.2.6"));
        var dogs = await node.Client.EnsureTableAsync<Dog>();
        await dogs.InsertAsync(Enumerable.Range(100, 100).Select(index => new Dog($"{index}")));
        await using var changes = dogs.SubscribeAsync().GetAsyncEnumerator();
        await changes.ExpectAsync("Put 100");
        var before = await LifeAsync();
        await node.Client.RunAsync(new { operation = "restart" });
        await Wait.UntilAsync(async () => await LifeAsync() is { } life && life != before, "the node has restarted");

        while ((await changes.NextAsync()).Kind is var kind && kind != ChangeKind.Reset) Assert.Equal(ChangeKind.Put, kind);
        await changes.ExpectAsync([.. Enumerable.Range(100, 100).Select(index => $"Put {index}"), "Loaded"]);
        await dogs.DeleteAsync("100");
        await changes.ExpectAsync("Delete 100");

        async Task<string?> LifeAsync()
        {
            try
            {
                return (await node.Client.RunAsync(new { operation = "restart_status" })).GetProperty("life").GetString();
            }
            catch (HarperException failure) when (failure.IsTransient)
            {
                return null;
            }
        }
    }

    [Theory]
    [InlineData("loging.level", "info", "LOGGING_LEVEL")]
    [InlineData("logging.level", "loud", "trace, debug")]
    [InlineData("HDB_ADMIN_PASSWORD", null, "no users yet")]
    public async Task A_bad_setting_should_stop_the_start_with_its_remedy(string key, string? value, string words)
    {
        var options = Serving("127.17.2.3");
        options.Settings[key] = value;
        Assert.Contains(words, (await Assert.ThrowsAsync<InvalidOperationException>(() => HarperNode.StartAsync(options))).Message);
    }

    [Fact]
    public async Task Services_should_get_the_tables_of_a_node_that_lives_as_long_as_they_do()
    {
        var services = new ServiceCollection().AddHarperNode(options => options.RootPath = _folder.Path);
        services.AddHealthChecks().AddHarper();
        await using (var provider = services.BuildServiceProvider())
        {
            await provider.GetRequiredService<HarperClient>().EnsureTableAsync<Dog>();
            await provider.GetRequiredService<ITable<Dog>>().InsertAsync(new Dog("rex"));
            Assert.Equal(HealthStatus.Healthy, (await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);
        }
        await using var node = await HarperNode.StartAsync(_folder.Path);
        Assert.NotNull(await node.Client.Table<Dog>().GetAsync("rex"));
    }

    [Fact]
    public async Task A_client_should_go_on_at_the_next_node_without_missing_a_change()
    {
        await using var one = await HarperNode.StartAsync(Serving("127.17.2.4", peer: "127.17.2.5"));
        await (await one.Client.EnsureTableAsync<Dog>()).InsertAsync(Enumerable.Range(0, 5000).Select(index => new Dog($"{index}")));
        await using var two = await HarperNode.StartAsync(Serving("127.17.2.5", peer: "127.17.2.4"));
        await Wait.UntilAsync(async () => (await two.Client.RunAsync(new { operation = "describe_all" })).ToString().Contains("\"Dog\"", StringComparison.Ordinal), "the copy begins");
        using var http = new HttpClient();
        await Wait.UntilAsync(async () => (await http.GetAsync("http://127.17.2.5:9925/ready")).IsSuccessStatusCode, "the second node is ready");
        Assert.Equal(5000, await two.Client.Table<Dog>().CountAsync());

        using var client = new HarperClient(new HarperClientOptions
        {
            Urls = ["http://127.17.2.4:9925", "http://127.17.2.5:9925"], Username = "admin", Password = SecuredNode.Password,
        });
        await using var changes = client.Table<Dog>().Where(dog => dog.Age > 0).SubscribeAsync().GetAsyncEnumerator();
        await changes.ExpectAsync("Loaded");
        await two.Client.Table<Dog>().InsertAsync(new Dog("before", Age: 1));
        await changes.ExpectAsync("Put before");
        await one.DisposeAsync();
        await two.Client.Table<Dog>().InsertAsync(new Dog("meanwhile", Age: 1));
        await changes.ExpectAsync("Put meanwhile");
        await client.Table<Dog>().DeleteAsync("before");
        await changes.ExpectAsync("Delete before");
    }

    private HarperNodeOptions Serving(string address, string? peer = null) => new()
    {
        RootPath = _folder.Below(address),
        Settings =
        {
            ["node.hostname"] = address, ["operationsApi.network.port"] = "9925", ["replication.port"] = "9933", ["replication.routes"] = peer,
            ["HDB_ADMIN_USERNAME"] = "admin", ["HDB_ADMIN_PASSWORD"] = SecuredNode.Password,
        },
    };
}
