using System.Net;
using System.Text.Json.Nodes;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Operations;

/// <summary>One node for the specs of a class.</summary>
public sealed class SharedNode : IAsyncLifetime
{
    internal const string Address = "127.0.41.21";

    internal SecuredNode Node { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Node = await SecuredNode.StartAsync(Address);

    public ValueTask DisposeAsync() => Node.DisposeAsync();
}

/// <summary>Proves R-SYS-04 and what a node answers about itself: its status, its release, the keys with which it fetches components.</summary>
public sealed class NodeOperationSpecs(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Key = """
        -----BEGIN OPENSSH PRIVATE KEY-----
        b3BlbnNzaC1rZXktdjEAAAAABG5vbmUAAAAEbm9uZQAAAAAAAAABAAAAMwAAAAtzc2gtZWQyNTUxOQAAACAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAVyZXN0IQ==
        -----END OPENSSH PRIVATE KEY-----
        """;

    private readonly SecuredNode _node = shared.Node;

    [Fact]
    public async Task What_an_operator_says_of_a_node_should_be_told_to_load_balancers()
    {
        Assert.Equal((200, "HarperDB is running."), await HealthAsync());
        await _node.DoAsync("""{"operation":"set_status","id":"availability","status":"Unavailable"}""");
        await _node.DoAsync("""{"operation":"set_status","id":"maintenance","status":"new disks"}""");
        Assert.Equal((503, "HarperDB is running, and its availability is set to Unavailable."), await HealthAsync());
        Assert.Equal("""{"availability":"Unavailable","maintenance":"new disks"}""", (await _node.DoAsync("""{"operation":"cluster_status"}"""))["status"]!.ToJsonString());

        var made = await _node.DoAsync("""{"operation":"get_status","id":"availability"}""");
        await _node.DoAsync("""{"operation":"set_status","id":"availability","status":"Available"}""");
        var now = await _node.DoAsync("""{"operation":"get_status","id":"availability"}""");
        Assert.Equal(((string?)now["status"], (double)made["__createdtime__"]!), ("Available", (double)now["__createdtime__"]!));
        Assert.True((double)now["__updatedtime__"]! >= (double)made["__updatedtime__"]!);
        Assert.Equal(200, (await HealthAsync()).Status);

        foreach (var id in (string[])["availability", "maintenance"]) Assert.True((bool)(await _node.DoAsync($$"""{"operation":"clear_status","id":"{{id}}"}"""))["message"]!);
        Assert.Equal("{}", (await _node.DoAsync("""{"operation":"get_status","id":"maintenance"}""")).ToJsonString());
    }

    [Theory]
    [InlineData("""{"status":5}""", "'status' must be a string")]
    [InlineData("""{"id":"mine","status":"up"}""", "'id' must be one of [primary, maintenance, availability]")]
    [InlineData("""{"id":"availability","status":"up"}""", "Status \"availability\" only accepts these values: Available, Unavailable")]
    public async Task A_status_that_nobody_could_understand_should_be_refused(string fields, string problem)
    {
        var refused = await _node.CallAsync(With("set_status", fields), SecuredNode.Basic("admin"));
        Assert.Equal((400, problem), (refused.Status, refused.Error));
    }

    [Fact]
    public async Task The_parts_of_a_node_should_say_how_they_are_and_whether_a_restart_is_due()
    {
        await _node.DoAsync("""{"operation":"set_configuration","logging_level":"warn"}""");
        var status = await _node.DoAsync("""{"operation":"get_status"}""");
        Assert.True((bool)status["restartRequired"]!);
        Assert.Equal(["http", "operationsApi", "authentication", "replication", "storage"], status["componentStatus"]!.AsArray().Select(part => (string?)part!["name"]));
        Assert.All(status["componentStatus"]!.AsArray(), part => Assert.Equal("healthy", (string?)part!["status"]));
    }

    [Fact]
    public async Task A_key_for_private_repositories_should_be_a_file_that_only_its_owner_reads_and_no_answer_shows()
    {
        var add = new JsonObject { ["operation"] = "add_ssh_key", ["name"] = "mine", ["key"] = Key.Trim(), ["host"] = "mine.example.org", ["hostname"] = "example.org", ["known_hosts"] = "example.org ssh-ed25519 AAAA" };
        Assert.Equal("Added ssh key: mine", (string?)(await _node.DoAsync(add.ToJsonString()))["message"]);
        Assert.Equal((400, "Key already exists. Use update_ssh_key or delete_ssh_key and then add_ssh_key"), await ErrorAsync(add));
        var file = Path.Combine(_node.Root, "ssh", "mine.key");
        if (!OperatingSystem.IsWindows()) Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        Assert.EndsWith("-----\n", await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken), StringComparison.Ordinal);

        var shown = (await _node.DoAsync("""{"operation":"get_ssh_key","name":"mine"}""")).ToJsonString() + (await _node.DoAsync("""{"operation":"list_ssh_keys"}""")).ToJsonString();
        Assert.Contains("\"public_key\":\"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5", shown, StringComparison.Ordinal);
        Assert.DoesNotContain("PRIVATE", shown, StringComparison.Ordinal);
        Assert.Contains("""[{"name":"mine","host":"mine.example.org","hostname":"example.org"}]""", shown, StringComparison.Ordinal);

        await _node.DoAsync("""{"operation":"set_ssh_known_hosts","known_hosts":"other.example.org ssh-ed25519 BBBB"}""");
        Assert.Equal("other.example.org ssh-ed25519 BBBB", ((string?)(await _node.DoAsync("""{"operation":"get_ssh_known_hosts"}"""))["known_hosts"])?.Trim());

        // A host with a line of its own could have ssh run a command.
        add["name"] = "other";
        add["host"] = "x\nProxyCommand touch /tmp/x";
        Assert.Equal((400, "'host' must be the name or the address of a host"), await ErrorAsync(add));
        add["key"] = "ssh-ed25519 AAAA";
        Assert.Equal(400, (await ErrorAsync(add)).Status);

        await _node.DoAsync("""{"operation":"delete_ssh_key","name":"mine"}""");
        Assert.False(File.Exists(file));
        Assert.DoesNotContain("mine", await File.ReadAllTextAsync(Path.Combine(_node.Root, "ssh", "config"), TestContext.Current.CancellationToken), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_that_the_node_generates_should_be_told_by_its_public_half_alone()
    {
        var add = new JsonObject { ["operation"] = "add_ssh_key", ["name"] = "made", ["generate"] = true, ["host"] = "made.example.org", ["hostname"] = "example.org" };
        var answer = await _node.DoAsync(add.ToJsonString());
        var kept = await _node.DoAsync("""{"operation":"get_ssh_key","name":"made"}""");
        await _node.DoAsync("""{"operation":"delete_ssh_key","name":"made"}""");
        Assert.StartsWith("ssh-ed25519 AAAAC3NzaC1lZDI1NTE5", (string?)answer["public_key"], StringComparison.Ordinal);
        Assert.Equal((string?)kept["public_key"], (string?)answer["public_key"]);
        Assert.DoesNotContain("PRIVATE", answer.ToJsonString(), StringComparison.Ordinal);

        add["key"] = Key;
        Assert.Equal((400, "Give either 'key' or 'generate', not both"), await ErrorAsync(add));
    }

    [Fact]
    public async Task Tools_should_find_the_tables_of_the_data_port_from_this_one()
    {
        using var client = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri($"http://{SharedNode.Address}:9925/api/openapi/rest"));
        Assert.Equal(HttpStatusCode.Unauthorized, (await client.SendAsync(new HttpRequestMessage(HttpMethod.Get, request.RequestUri), TestContext.Current.CancellationToken)).StatusCode);
        request.Headers.TryAddWithoutValidation("Authorization", SecuredNode.Basic("admin"));
        using var answer = await client.SendAsync(request, TestContext.Current.CancellationToken);
        var description = JsonNode.Parse(await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken))!;
        Assert.Equal($"http://{SharedNode.Address}:9926", (string?)description["servers"]![0]!["url"]);
    }

    [Fact]
    public async Task A_node_alone_should_be_its_whole_network() => Assert.Equal(
        $$"""{"nodes":[{"name":"{{SharedNode.Address}}","response_time":0,"connected_nodes":[],"routes":[]}]}""", (await _node.DoAsync("""{"operation":"cluster_network"}""")).ToJsonString());

    private async Task<(int Status, string? Error)> ErrorAsync(JsonObject body)
    {
        var answer = await _node.CallAsync(body.ToJsonString(), SecuredNode.Basic("admin"));
        return (answer.Status, answer.Error);
    }

    private static async Task<(int Status, string Text)> HealthAsync()
    {
        using var client = new HttpClient();
        using var answer = await client.GetAsync(new Uri($"http://{SharedNode.Address}:9925/health"), TestContext.Current.CancellationToken);
        return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
    }

    private static string With(string operation, string fields)
    {
        var body = JsonNode.Parse(fields)!.AsObject();
        body["operation"] = operation;
        return body.ToJsonString();
    }
}
