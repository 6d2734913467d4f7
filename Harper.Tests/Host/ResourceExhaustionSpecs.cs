using System.Net.Sockets;
using System.Security.Cryptography;
using Harper.Core.Storage;
using Harper.Storage.Rocks;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>A node that runs out of disk space or file descriptors keeps running, raises an alarm, and recovers by itself.</summary>
[StartsProcesses]
public sealed class ResourceExhaustionSpecs
{
    private readonly string _address = $"{Loopback.TakePrefix()}.1";

    [Fact]
    public void A_store_should_stay_readable_while_the_disk_has_too_little_space_to_reopen_it()
    {
        using var disk = new SmallDisk(megabytes: 100);
        using var stores = new RocksStoreFactory(RocksSettings.Default);
        using var store = stores.Open(Path.Combine(disk.PathFromOutside, "data"));

        // Each value fits into its write buffer, so reopening has to flush all of them.
        var value = RandomNumberGenerator.GetBytes(6 << 20);
        Family[] families = [Family.Rows, Family.Index, Family.Log, Family.Quarantine];
        foreach (var family in families) Write(family);
        var filler = Path.Combine(disk.PathFromOutside, "filler");
        File.WriteAllBytes(filler, new byte[new DriveInfo(disk.PathFromOutside).AvailableFreeSpace - (2 << 20)]);

        Assert.False(store.TryRecover());
        Assert.All(families, AssertReadable);
        Assert.True(store.ApproximateBytes(Family.Rows) >= value.Length);
        Assert.Throws<StoreException>(() => Write(Family.Meta));

        File.Delete(filler);
        Assert.True(store.TryRecover());
        Write(Family.Meta);
        Assert.All([.. families, Family.Meta], AssertReadable);

        void Write(Family family)
        {
            using var batch = store.CreateBatch();
            batch.Put(family, "key"u8, value);
            store.Write(batch, sync: true);
        }

        void AssertReadable(Family family)
        {
            using var cursor = store.Cursor(family);
            cursor.Seek([]);
            Assert.True(cursor.Valid && cursor.Value.SequenceEqual(value));
        }
    }

    [Fact]
    [RaisesAlarm("is close to its limit of open files")]
    public async Task Idle_connections_should_not_take_the_file_descriptors_that_storage_needs()
    {
        const int limit = 1024;
        await using var node = new HostProcess(_address) { Launcher = ["prlimit", $"--nofile={limit}"] };
        await node.StartAndWaitAsync();
        var clients = new List<TcpClient>();
        try
        {
            while (clients.Count < limit) clients.Add(new TcpClient(node.Address, 9926));
            await node.UntilLoggedAsync("takes no new connections");

            await node.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
            await node.CallAsync(new { operation = "upsert", table = "dog", records = new[] { new { id = 1 } } });
            Assert.Contains("is close to its limit of open files", await OverviewAsync(node));
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }

        await Wait.UntilAsync(async () => !(await OverviewAsync(node)).Contains("open files"), "the alarm clears");
    }

    private static async Task<string> OverviewAsync(TestNode node) =>
        (await node.CallAsync(new { operation = "cluster_overview" })).GetRawText();
}
