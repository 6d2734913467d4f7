using Harper.Actors.Databases;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Buckets.TestBucket;

namespace Harper.Tests.Buckets;

[Slow]
public sealed class BucketAlarmSpecs : BucketNodes
{
    [Fact]
    [RaisesAlarm("no node in reach writes users and applications")]
    public async Task A_node_should_report_that_the_only_node_that_backs_up_users_is_down()
    {
        var (first, second) = (await StartAsync(), await Node().StartAndWaitAsync());
        await JoinAsync(second, first);
        await UntilFollowingAsync(second);
        await second.UntilClearedAsync("writes users and applications");
        await first.StopAsync();
        await second.UntilRaisedAsync("writes users and applications");
    }

    [Fact]
    [RaisesAlarm("writes to no bucket")]
    public async Task A_replica_of_a_sharded_table_without_a_bucket_should_be_reported()
    {
        var (first, second) = (await StartAsync(), await Node(("STORAGE_BUCKET_FROMPEERS", "none")).StartAndWaitAsync());
        await JoinAsync(second, first);
        await CreateAsync(first, "dog", new { copies = 1 });
        await first.UntilRaisedAsync($"{second.Address} writes to no bucket");
        await second.CallAsync(Bucket.Naming);
        await first.UntilClearedAsync("writes to no bucket");
    }

    [Fact]
    [RaisesAlarm("the base of ... failed", "is closed, and so not written")]
    public async Task A_database_that_cannot_be_backed_up_should_be_reported()
    {
        var node = await StartAsync();
        var bases = Path.Combine(Objects, HeadOf(node).Chain, "data");
        Directory.Move(bases, bases + ".moved");
        await File.WriteAllTextAsync(bases, "not a directory", TestContext.Current.CancellationToken);
        await CreateAsync(node, "dog", database: "kennel");
        await node.UntilRaisedAsync("the base of 'kennel' failed");

        ((DatabaseDirectory)node.Databases).Close(new("shop"), "its files are damaged");
        await node.UntilRaisedAsync("'shop' is closed, and so not written");
    }

    [Fact]
    [RaisesAlarm("old objects cannot be removed", "has gone, so this node has begun anew")]
    public async Task An_unreadable_or_deleted_object_should_be_reported()
    {
        var node = await StartAsync(("STORAGE_BUCKET_RETENTION", "2s"));
        string Marker() => Path.Combine(Objects, "chains", HeadOf(node).Chain);

        // The lock is taken under another name, because the node may be reading the object.
        await using (var locked = new FileStream(Folder.Below("locked"), FileMode.Create, FileAccess.Write, FileShare.None))
        {
            File.Move(locked.Name, Marker(), overwrite: true);
            await node.UntilRaisedAsync("old objects cannot be removed");
        }

        await node.UntilRaisedAsync("has gone, so this node has begun anew", () => File.Delete(Marker()));
    }

    private async Task<LocalNode> StartAsync(params (string, string)[] keys)
    {
        var node = await Node(keys).StartAndWaitAsync();
        await node.CallAsync(Bucket.Naming);
        await UntilFollowingAsync(node);
        return node;
    }
}
