using System.Text.RegularExpressions;
using Harper.Core.Buckets;
using Harper.Tests.Model.Expected;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Buckets.TestBucket;

namespace Harper.Tests.Buckets;

/// <summary>What a message of the bucket advises works, and a sound bucket raises no doubt.</summary>
[Slow]
public sealed partial class BucketAdviceSpecs : BucketNodes
{
    private const string Sales = "SELECT id, owner FROM shop.sale ORDER BY id";

    /// <summary>Stands for a key that both clusters have generated, as earlier versions did.</summary>
    private const int Twice = 5 << 20;

    [Fact]
    public async Task An_undo_after_a_restore_should_name_the_former_cluster_and_keep_a_new_record_under_one_of_its_keys()
    {
        var (node, until) = await RestoredTooFarAsync();
        await WriteAsync(node, $"INSERT INTO shop.sale (id, owner) VALUES ({Twice}, 'new')");

        var refusal = await SaidAsync(node, new { operation = "undo_table", database = "shop", table = "sale", until }, "ERROR");
        var cluster = Cluster().Match(refusal).Groups[1].Value;
        var said = await SaidAsync(node, new { operation = "undo_table", database = "shop", table = "sale", until, cluster });

        Assert.Contains("1 records not restored", said);
        Assert.Equal($"1:changed 2:second {Twice}:new", await SqlAsync(node, Sales));
        Assert.Contains($"--cluster can name: {cluster}", await SaidAsync(node, new { operation = "check_bucket" }));
    }

    [Fact]
    [StartsProcesses]
    public async Task The_command_should_take_the_cluster_that_it_names_and_a_table_with_its_database()
    {
        var (node, until) = await RestoredTooFarAsync();
        string[] undo = ["undo", "shop.sale", "--until", MomentPlan.Text(until), "--apply"];

        var refusal = (await Bucket.CommandAsync(node, undo)).Said;
        var (code, said) = await Bucket.CommandAsync(node, [.. undo, "--cluster", Cluster().Match(refusal).Groups[1].Value]);

        Assert.True(code == 0, refusal + said);
        Assert.Equal($"1:changed 2:second {Twice}:former", await SqlAsync(node, Sales));
    }

    [Fact]
    public async Task A_moment_just_before_a_drop_should_be_refused_with_the_nearest_one_that_works()
    {
        var (a, b) = await PairAsync(("STORAGE_BUCKET_INTERVAL", "60000"));
        await FillAsync(a);
        await UntilAsync(b, Sales, "1:first");
        await a.CallAsync(Bucket.Naming);
        await Wait.UntilAsync(
            async () =>
            {
                await ReachAsync(a, b);
                return (await Task.WhenAll(StatusAsync(a), StatusAsync(b))).All(status => status.Member("state").ValueEquals("following"));
            },
            "both have a base");
        await WriteAsync(a, "INSERT INTO shop.sale (id, owner) VALUES (2, 'second')");
        await MomentAsync();
        await ReachAsync(a, b);
        var until = await MomentAsync();
        await a.CallAsync(new { operation = "drop_database", database = "shop", replicated = true });
        await CreateAsync(a, "sale", database: "shop");
        await ReachAsync(a, b);

        var refusal = await SaidAsync(a, new { operation = "undo_table", database = "shop", table = "sale", until }, "ERROR");
        await SaidAsync(a, new { operation = "undo_table", database = "shop", table = "sale", until = Hint().Match(refusal).Groups[1].Value });

        Assert.Equal("1:first 2:second", await SqlAsync(a, Sales));
    }

    [Fact]
    public async Task New_databases_should_be_no_damage_and_the_removal_of_the_only_writer_of_users_should_warn()
    {
        var (a, b) = await PairAsync();
        await a.CallAsync(Bucket.Naming);
        await UntilFollowingAsync(a, b);
        foreach (var database in (string[])["one", "two", "three"])
        {
            await CreateAsync(a, "t", database: database);
            await WriteAsync(a, $"INSERT INTO {database}.t (id) VALUES (1)");
            await UntilAsync(b, $"SELECT id FROM {database}.t", "1");
        }

        await UntilFollowingAsync(a, b);
        Assert.DoesNotContain("It lacks", await SaidAsync(a, new { operation = "check_bucket" }));

        var answer = await b.CallAsync(new { operation = "remove_node", hostname = a.Address });
        Assert.Contains("run set_bucket", $"{answer.Member("warning")}");
        await b.CallAsync(Bucket.Naming);
        await Wait.UntilAsync(async () => (await StatusAsync(b)).Member("has_users").GetBoolean(), "users are written again");
    }

    [Fact]
    [RaisesAlarm("another cluster writes here too")]
    public async Task Two_clusters_that_write_under_one_prefix_should_both_raise_an_alarm()
    {
        var nodes = await Task.WhenAll(Enumerable.Range(0, 2).Select(_ => Node().StartAndWaitAsync()));
        foreach (var node in nodes)
        {
            await FillAsync(node);
            await node.CallAsync(Bucket.Naming);
        }

        await Wait.UntilAsync(
            async () =>
            {
                await ReachAsync(nodes);
                return await HasAlarmAsync(nodes[0]) && await HasAlarmAsync(nodes[1]);
            },
            "both have an alarm");
        await nodes[1].CallAsync(new TestBucket("file://" + Directory.CreateDirectory(Folder.Below("other")).FullName).Naming);
        await UntilFollowingAsync(nodes[1]);
        Assert.False(await HasAlarmAsync(nodes[1]));

        static async Task<bool> HasAlarmAsync(TestNode node) => $"{(await StatusAsync(node)).Member("alarms")}".Contains("another cluster writes here");
    }

    [Fact]
    public async Task A_restore_that_stops_should_say_what_is_finished_and_go_on()
    {
        var (node, restored) = (await Node().StartAndWaitAsync(), Node());
        await FillAsync(node);
        await node.CallAsync(Bucket.Naming);
        await UntilFollowingAsync(node);
        var users = Path.Combine(Objects, ObjectNames.Part(HeadOf(node).Bases.Find(each => each.Database == "system")!.Bundle.Name, 0));
        await StopAsync(node);

        File.Move(users, Folder.Below("away"));
        await RefusesAsync("Finished databases: 'shop'. No node starts", Bucket.RestoreAsync(restored));
        File.Move(Folder.Below("away"), users);
        Assert.StartsWith("Going on", await Bucket.RestoreAsync(restored), StringComparison.Ordinal);
    }

    [GeneratedRegex(@"--cluster ([\w-]+) \(")]
    private static partial Regex Cluster();

    [GeneratedRegex(@"The last whole moment is (\S+),")]
    private static partial Regex Hint();

    private static async Task<string> SaidAsync(TestNode node, object operation, string ending = "COMPLETE") =>
        $"{(await JobAsync(node, operation, ending)).Member("message")}";

    private static async Task FillAsync(TestNode node)
    {
        await CreateAsync(node, "sale", database: "shop");
        await WriteAsync(node, "INSERT INTO shop.sale (id, owner) VALUES (1, 'first')");
    }

    private async Task<(LocalNode, LocalNode)> PairAsync(params (string, string)[] keys)
    {
        var nodes = await Task.WhenAll(Node(keys).StartAndWaitAsync(), Node(keys).StartAndWaitAsync());
        await JoinAsync(nodes[1], nodes[0]);
        return (nodes[0], nodes[1]);
    }

    /// <summary>A node that was restored to a moment before the one that is given, and writes to the same bucket.</summary>
    private async Task<(LocalNode Node, double Until)> RestoredTooFarAsync()
    {
        var (former, node) = (await Node().StartAndWaitAsync(), Node());
        await FillAsync(former);
        await former.CallAsync(Bucket.Naming);
        await UntilFollowingAsync(former);
        var tooFar = await MomentAsync();
        await WriteAsync(former, "UPDATE shop.sale SET owner = 'changed'");
        await WriteAsync(former, $"INSERT INTO shop.sale (id, owner) VALUES (2, 'second'), ({Twice}, 'former')");
        var until = await MomentAsync();
        await StopAsync(former);
        await Bucket.RestoreAsync(node, tooFar);
        await node.StartAgainAsync();
        await node.CallAsync(Bucket.Naming);
        await UntilFollowingAsync(node);
        return (node, until);
    }
}
