using System.Text.Json;
using Harper.Actors.Buckets;
using Harper.Core.Buckets;
using Harper.Core.Identity;
using Harper.Host.Buckets;
using Harper.Host.Composition;
using Harper.Host.Configuration;
using Harper.Storage.Rocks;
using Harper.Tests.Model.Expected;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Buckets;

/// <summary>A bucket as specs use it: its keys for nodes, and restores in this process.</summary>
internal sealed class TestBucket(string url, string? keyId = null, string? secret = null)
{
    public const string Passphrase = "the passphrase of the specs";

    public static double Now => (DateTime.UtcNow - DateTime.UnixEpoch).TotalMilliseconds;

    public string Url => url;

    /// <summary>The buckets of other places, which a restore reads too.</summary>
    public string[] Others { get; init; } = [];

    /// <summary>With keys of their own, nodes never ask the machine for credentials.</summary>
    public (string, string)[] Secrets =>
    [
        ("STORAGE_BUCKET_PASSPHRASE", Passphrase), ("STORAGE_BUCKET_SECRETKEYID", keyId ?? ""), ("STORAGE_BUCKET_SECRETKEY", secret ?? ""),
        ("AWS_EC2_METADATA_DISABLED", "true"),
    ];

    public object Naming => new { operation = "set_bucket", url, passphrase = Passphrase, aws_access_key_id = keyId, aws_secret_access_key = secret };

    public static Task JoinAsync(TestNode node, TestNode member, string? url = null) => node.CallAsync(
        new { operation = "add_node", url = url ?? $"ws://{member.Address}:9933", authorization = new { username = "admin", password = "Abc1234!" } });

    public static Task<JsonElement> StatusAsync(TestNode node) => node.CallAsync(new { operation = "bucket_status" });

    /// <summary>Returns a moment that comes after all that was done so far, and before all that follows.</summary>
    public static async Task<double> MomentAsync()
    {
        var moment = Math.Ceiling(Now) + 1;
        await Wait.UntilAsync(() => Now > moment + 1, "the moment has passed");
        return moment;
    }

    public static async Task UntilFollowingAsync(params IEnumerable<TestNode> nodes)
    {
        foreach (var node in nodes)
        {
            await Wait.UntilAsync(
                async () => await StatusAsync(node) is var status && $"{status.Member("state")} {status.Member("lag_ms")}" == "following 0",
                $"the bucket has all of {node.Address}");
        }
    }

    /// <summary>Waits until the spread tables are routed, and all their records lie on their holders among these nodes.</summary>
    public static Task UntilPlacedAsync(params IReadOnlyList<TestNode> nodes) => Wait.UntilAsync(
        async () => (await Task.WhenAll(nodes.Select(node => node.CallAsync(new { operation = "residency_status" }))))
            .Select(status => status.Member("tables").EnumerateArray().ToList()).ToList() is var all && all.TrueForAll(tables => tables.Count == all[0].Count
                && tables.TrueForAll(table => $"{table.Member("state")} {table.Member("routed")}" == "in place True")
                && tables.Select(table => $"{table.Member("layout")}").Order().SequenceEqual(all[0].Select(table => $"{table.Member("layout")}").Order())),
        "the spread tables are in place",
        ask: async () => $"{await nodes[0].CallAsync(new { operation = "residency_status", replicated = true })}");

    public static async Task<JsonElement> JobAsync(TestNode node, object operation, string ending = "COMPLETE")
    {
        var (id, job) = ((await node.CallAsync(operation)).GetProperty("job_id"), default(JsonElement));
        await Wait.UntilAsync(
            async () => $"{(job = (await node.CallAsync(new { operation = "get_job", id }))[0]).Member("status")}" is "COMPLETE" or "ERROR", "the job ends");
        Assert.True($"{job.Member("status")}" == ending, $"{job}\n{node.Output}");
        return job;
    }

    public SealedBucket Open() => BucketModule.Open(new BucketNaming(url, Passphrase, keyId, secret, 0));

    /// <summary>Returns what the command would print.</summary>
    public async Task<string> RestoreAsync(
        TestNode into, double? until = null, Func<RestoreWish, RestoreWish>? wish = null, bool joins = false, bool checks = false, RebuildProgress? progress =
            null)
    {
        var config = new HarperConfigLoader(HostProcess.EnvironmentOf(into, Secrets), []).Load().Config!;
        using var stores = new RocksStoreFactory(RocksSettings.Default);
        var (output, usual) = (new StringWriter(), new RestoreWish(new NodeName(into.Address), null) { Until = until });
        var tools = new RebuildTools(stores, BucketModule.OpenReplica, progress ?? ((_, _, _) => { }));
        var restore = new BucketRestore(config, tools, [url, .. Others], wish?.Invoke(usual) ?? usual, joins, output);
        await (checks ? restore.CheckAsync(default) : restore.RunAsync(default));
        return output.ToString();
    }

    /// <summary>Runs <c>harper</c> in a process, with the secrets and the root folder of a node.</summary>
    public async Task<(int Code, string Said)> CommandAsync(TestNode of, params string[] arguments)
    {
        await using var command = new HostProcess(of.Address, [.. Secrets, ("ROOTPATH", of.Root)]);
        command.Start(arguments);
        return (await command.EndAsync(seconds: 300), command.Output);
    }
}
