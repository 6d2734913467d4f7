using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Host.Configuration;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>Nodes with the same settings become one cluster with the same users, in any order of starts and lost disks.</summary>
[Slow]
public sealed class SeedSpecs
{
    [Fact]
    public void Only_the_first_seed_should_found_a_cluster_and_only_when_all_are_new()
    {
        NodeName[] names = [new("a"), new("b"), new("c")];
        var states = Enum.GetValues<SeedState>();
        var founders = from a in states
                       from b in states
                       from c in states
                       from self in names.Append(new NodeName("d"))
                       where Bootstrap.Decide(self, [.. names.Zip([a, b, c])]) is (null, null)
                       select $"{self} {a} {b} {c}";
        Assert.Equal(["a New New New"], founders);
        Assert.Equal(names[2], Bootstrap.Decide(names[0], [.. names.Zip([SeedState.New, SeedState.Starting, SeedState.Member])]).Join);
        Assert.Equal(SeedState.Silent, Bootstrap.StateOf("Bad Gateway"));
    }

    [Theory]
    [InlineData("one:9933,two", "secret", "without ports")]
    [InlineData(",", "secret", "without ports")]
    [InlineData("one,two", "", "HDB_ADMIN_PASSWORD")]
    public void Seeds_that_cannot_be_joined_should_stop_the_start(string seeds, string password, string said)
    {
        using var folder = new TemporaryFolder();
        string[] flags = ["--ROOTPATH", folder.Path, "--NODE_HOSTNAME", "one", "--HDB_ADMIN_USERNAME", "admin", "--HDB_SEEDS", seeds];
        Assert.Contains(said, new HarperConfigLoader(new Dictionary<string, string> { ["HDB_ADMIN_PASSWORD"] = password }, flags).Load().ErrorMessage);
    }

    [Fact]
    public async Task A_seed_of_another_cluster_should_not_be_sent_the_password()
    {
        var prefix = Loopback.TakePrefix();
        await using var stranger = new LocalNode($"{prefix}.1", ("REPLICATION_PORT", ""));
        await using var node = new LocalNode($"{prefix}.2", ("HDB_SEEDS", stranger.Address), ("REPLICATION_PORT", ""), ("HDB_ADMIN_PASSWORD", "another"));
        foreach (var each in (LocalNode[])[stranger, node]) each.GiveKey();
        await stranger.StartAgainAsync();
        node.Start();

        await node.UntilLoggedAsync("this node is in no cluster");
        Assert.Contains("has not proved that it knows the password, so that was not sent", node.Output);
    }

    [Fact]
    public async Task A_drain_should_store_its_mark_before_any_member_deletes_its_record()
    {
        var prefix = Loopback.TakePrefix();
        await using LocalNode member = new($"{prefix}.1"), node = new($"{prefix}.2");
        await Task.WhenAll(member.StartAgainAsync(), node.StartAgainAsync());
        await Buckets.TestBucket.JoinAsync(node, member);
        await member.StopAsync();
        var life = node.Running.Life;
        await LeaveAsync();
        await life.StayAsync(default);
        Assert.Null(life.Parts.ReadMark());

        // The node ends before it hears that its record is deleted.
        await LeaveAsync();
        await node.StopAsync();
        await member.StartAgainAsync();
        await member.Running.Life.Parts.Membership.DeleteAsync(life.Parts.Self, default);
        await node.StartAgainAsync();
        await Wait.UntilAsync(() => node.Running.Life.Parts.View.Current.Records.IsRemoved(life.Parts.Self), "the node learns of its removal");
        Assert.Equal("Drained", node.Running.Life.Parts.ReadMark());

        async Task LeaveAsync()
        {
            await life.LeaveAsync(default);
            await Wait.UntilAsync(() => life.Awaited is ["no member that stays can be reached to remove it"], "only the record is left");
            Assert.Equal("Drained", life.Parts.ReadMark());
        }
    }

    [Fact]
    public async Task Two_of_three_with_new_disks_should_wait_for_the_third_and_get_its_records_and_users()
    {
        var prefix = Loopback.TakePrefix();
        LocalNode Start(int number)
        {
            var node = new LocalNode(
                $"{prefix}.{number}", ("HDB_SEEDS", $"{prefix}.1,{prefix}.2,{prefix}.3"), ("REPLICATION_PORT", ""), ("REPLICATION_USERSFROMPEERS", "true"),
                ("REPLICATION_USERSTOPEERS", "true"));
            node.GiveKey();
            node.Start();
            return node;
        }

        await using var third = Start(3);
        await using (LocalNode second = Start(2), first = Start(1))
        {
            foreach (var node in (LocalNode[])[first, second, third]) await node.WaitUntilAnsweringAsync();
            await third.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
            await third.CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id = 1 } } });
            var added = await third.CallAsync(new { operation = "add_user", username = "ann", password = "hers", role = "super_user", active = true });
            Assert.False(added.TryGetProperty("only_on", out _), $"{added}");
            await third.CallAsync(new { operation = "add_user", username = "bob", password = "his", role = "super_user", active = true, replicated = false });
            Assert.Equal(200, (await first.RunAsync(new { operation = "user_info" }, "ann", "hers")).Status);
            Assert.Equal(401, (await first.RunAsync(new { operation = "user_info" }, "bob", "his")).Status);
            await third.StopAsync();
        }

        await using LocalNode one = Start(1), two = Start(2);
        await one.UntilLoggedAsync($"a cluster may exist, because {third.Address} is silent.");
        using var ready = await one.Client.GetAsync(new Uri("ready", UriKind.Relative));
        var offer = await one.RunAsync(new { operation = "offer_accounts", replicated = false, fetch = true });
        third.Start();
        Assert.Equal(503, (int)ready.StatusCode);

        // The two may ask each other for the users before either has them.
        Assert.Contains("may lack users", $"{offer}");
        foreach (var node in (LocalNode[])[one, two])
        {
            await node.WaitUntilAnsweringAsync();
            Assert.Equal(200, (await node.RunAsync(new { operation = "user_info" }, "ann", "hers")).Status);
            await Wait.UntilAsync(
                async () => $"{(await node.RunAsync(new { operation = "sql", sql = "SELECT id FROM data.dog" })).Body}" == """[{"id":1}]""",
                "the record is copied");
        }

        // Only a node that has handed everything over may set its files aside by itself.
        foreach (var (node, force, state) in new[] { (one, false, "serving"), (two, true, "removed") })
        {
            await third.CallAsync(new { operation = "remove_node", hostname = node.Address, force });
            await UntilAsync(node, "removed");
            await node.StopAsync();
            await node.StartAgainAsync();
            await UntilAsync(node, state);
        }

        static Task UntilAsync(TestNode node, string state) => Wait.UntilAsync(
            async () => (await node.CallAsync(new { operation = "node_state" })).GetProperty("state").GetString() == state, $"{node.Address} is {state}");
    }
}
