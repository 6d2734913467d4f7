using System.Net.Sockets;
using System.Security.Cryptography;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>A node that runs out of disk space or file descriptors keeps running, raises an alarm, and recovers by itself.</summary>
[StartsProcesses]
public sealed class ResourceExhaustionSpecs
{
    private readonly string _address = $"{Loopback.TakePrefix()}.1";

    [Fact]
    public async Task A_database_should_stay_readable_while_the_disk_has_too_little_space_to_reopen_it()
    {
        const int rows = 55;
        using var disk = new SmallDisk(megabytes: 100);
        await using var node = new HostProcess(_address, ("ROOTPATH", Path.Combine(disk.Path, "root"))) { Launcher = disk.Inside };
        await node.StartAndWaitAsync();
        await node.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        for (var id = 0; id < rows; id++) await node.CallAsync(Upsert(id, bytes: 100_000));

        // The write fails inside the store. Deleting the ballast file then frees too little space for a flush.
        var filler = Path.Combine(disk.PathFromOutside, "filler");
        var free = new DriveInfo(disk.PathFromOutside).AvailableFreeSpace;
        await File.WriteAllBytesAsync(filler, new byte[free - (6 << 20)]);
        Assert.Equal(507, (await node.RunAsync(Upsert(rows, bytes: 8_000_000))).Status);

        var folder = Path.Combine(disk.PathFromOutside, "root", "database");
        await Wait.UntilAsync(
            () => Directory.EnumerateFiles(folder, "LOG.old*", SearchOption.AllDirectories).Any(), "the store is reopened");
        var found = await node.CallAsync(new { operation = "sql", sql = "SELECT id FROM dog WHERE text <> ''" });
        Assert.Equal(rows, found.GetArrayLength());
        Assert.Equal(507, (await node.RunAsync(Upsert(rows, bytes: 10))).Status);
        Assert.Contains("takes no writes", await OverviewAsync(node));

        File.Delete(filler);
        await Wait.UntilAsync(async () => (await node.RunAsync(Upsert(rows, bytes: 10))).Status == 200, "writes resume");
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
            await node.CallAsync(Upsert(1, bytes: 10));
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

    private static object Upsert(int id, int bytes)
    {
        var text = Convert.ToBase64String(RandomNumberGenerator.GetBytes(bytes));
        return new { operation = "upsert", table = "dog", records = new[] { new { id, text } } };
    }
}
