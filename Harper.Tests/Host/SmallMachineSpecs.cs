using System.Globalization;
using System.Security.Cryptography;
using Harper.Core.Memory;
using Harper.Core.Storage;
using Harper.Host.Configuration;
using Harper.Host.JavaScript;
using Harper.Host.Logging;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>A node without settings, in the memory and on the volume of a small container.</summary>
public sealed class SmallMachineSpecs
{
    private const string Hungry = """
        const kept = [];
        export class Eat extends Resource {
            get() {
                if (kept.length >= 80) kept.shift();
                while (kept.length < 80) kept.push(new Array(125000).fill(kept.length + 0.5));
                for (const end = Date.now() + 60; Date.now() < end;);
                return { kept: kept.length };
            }
        }
        """;

    private static readonly string Megabyte = Convert.ToBase64String(RandomNumberGenerator.GetBytes(750_000));

    [Theory]
    [InlineData(256, "", 32, 2, 2)]
    [InlineData(1024, "", 128, 2, 2)]
    [InlineData(8192, "", 256, 4, 8)]
    [InlineData(1024, "--JAVASCRIPT_MAXMEMORY=512M", 512, 1, 1)]
    [InlineData(1024, "--JAVASCRIPT_MAXISOLATES=6", 128, 6, 100)]
    public void JavaScript_should_fit_the_memory_unless_a_key_says_otherwise(long megabytes, string flag, long each, int ofOne, int ofAll)
    {
        using var folder = new TemporaryFolder();
        var config = new HarperConfigLoader(new Dictionary<string, string> { ["ROOTPATH"] = folder.Path }, flag == "" ? [] : [flag]).Load().Config!;
        var settings = ScriptSettings.Of(config, new MemoryPlan((megabytes << 20) / 4 * 3, megabytes << 20));
        var granted = Enumerable.Range(0, 100).Count(_ => settings.Room.TryTake(isFirst: false));
        Assert.Equal((each, ofOne, ofAll), (settings.MaxMemory >> 20, settings.MaxIsolates, granted));
        Assert.True(settings.Room.TryTake(isFirst: true));
    }

    [Theory]
    [InlineData(512, 16384, 64, 42)]
    [InlineData(256, 1024, 32, 40)]
    [InlineData(768, 1024, 128, 80)]
    [InlineData(1024, 1024, 128, 80)]
    public void A_hard_limit_of_the_heap_should_size_JavaScript_and_the_caches(long heap, long machine, long isolate, long caches)
    {
        var plan = new MemoryPlan(heap << 20, machine << 20);
        Assert.Equal((isolate, 2, caches), (plan.IsolateBytes >> 20, plan.IsolatesOf(plan.IsolateBytes), plan.CacheOf(80 << 20) >> 20));
    }

    [Fact]
    public void The_oldest_rotated_files_should_go_beyond_their_share_of_the_disk()
    {
        using var folder = new TemporaryFolder();
        var rotation = new LogRotation(folder.Path, 100, Retention: TimeSpan.FromDays(30)) { DiskOf = _ => new StoreRoom(0, 5000) };
        var (path, now) = (folder.Below("hdb.log"), DateTime.UtcNow);
        foreach (var age in (int[])[3, 2, 1])
        {
            File.WriteAllText(path, $"{age}".PadRight(100));
            File.SetLastWriteTimeUtc(path, now.AddHours(-age));
            rotation.SetAside(path, now.AddHours(-age));
        }

        rotation.DeleteOld(path, now);
        Assert.Equal(["1", "2"], Directory.GetFiles(folder.Path).Select(file => File.ReadAllText(file).Trim()).Order());
    }

    [Fact, StartsProcesses]
    public async Task Overwriting_more_than_the_volume_holds_should_never_be_refused()
    {
        using var disk = new SmallDisk(megabytes: 500);
        await using var node = await Pod(disk).StartAndWaitAsync();
        await node.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        await OverwriteAsync(node, megabytes: 550);
        await node.UntilLoggedAsync("a restore to a time reach less far back");
    }

    [LongRunFact, StartsProcesses]
    public async Task A_node_under_load_should_stay_within_a_gigabyte_and_give_its_log_up_as_the_volume_fills()
    {
        using var disk = new SmallDisk(megabytes: 1500);
        var application = Directory.CreateDirectory(Path.Combine(disk.PathFromOutside, "root", "components", "app")).FullName;
        File.WriteAllText(Path.Combine(application, "config.yaml"), "rest: true\njsResource:\n  files: resources.js\n");
        File.WriteAllText(Path.Combine(application, "resources.js"), Hungry);
        await using var node = await Pod(disk).StartAndWaitAsync();
        node.Client.DefaultRequestHeaders.Authorization = TestNode.Basic("admin", "Abc1234!");
        await node.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        await EatAsync(node);
        await Task.WhenAll(Enumerable.Range(0, 16).Select(async client =>
        {
            if (client < 4) await OverwriteAsync(node, megabytes: 250);
            else for (var call = 0; call < 20; call++) await EatAsync(node);
        }));

        // Beside this file the log has no room for its share.
        for (var part = 0; part < 22; part++)
        {
            File.WriteAllBytes(Path.Combine(disk.PathFromOutside, $"ballast-{part}"), new byte[50 << 20]);
            await OverwriteAsync(node, megabytes: 30);
        }

        var peak = File.ReadLines($"/proc/{node.Id}/status").First(line => line.StartsWith("VmHWM", StringComparison.Ordinal));
        Console.WriteLine(peak);
        Assert.InRange(long.Parse(peak["VmHWM:".Length..^2], CultureInfo.InvariantCulture) >> 10, 1, 1023);
    }

    /// <summary>The runtime is told what it would read from the limits of a container with 1 GiB on a machine with eight cores.</summary>
    private static HostProcess Pod(SmallDisk disk) => new(
        $"{Loopback.TakePrefix()}.1", ("ROOTPATH", Path.Combine(disk.Path, "root")), ("DOTNET_GCTotalPhysicalMemory", "40000000"),
        ("DOTNET_GCHeapHardLimit", "30000000"), ("DOTNET_PROCESSOR_COUNT", "8"), ("JAVASCRIPT_MAXRUNTIME", "50s"))
    {
        Launcher = disk.Inside,
    };

    private static async Task EatAsync(TestNode node)
    {
        using var answer = await node.Client.GetAsync(new Uri($"http://{node.Address}:9926/Eat/"));
        if (await answer.Content.ReadAsStringAsync() is not """{"kept":80}""" and var other) Assert.Fail(other);
    }

    private static async Task OverwriteAsync(TestNode node, int megabytes)
    {
        for (var write = 0; write < megabytes; write++)
        {
            var (status, body) = await node.RunAsync(
                $$"""{"operation":"upsert","table":"dog","records":[{"id":{{write % 10}},"text":"{{write}}{{Megabyte}}"}]}""");
            if (status != 200) Assert.Fail($"write {write}: {status} {body}\n{node.Output}");
        }
    }
}
