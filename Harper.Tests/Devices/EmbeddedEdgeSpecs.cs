using Harper.Client;
using Harper.Tests.Client;
using Harper.Tests.Documents;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Devices;

/// <summary>Runs the C# of docs/guides/offline.md.</summary>
public sealed class EmbeddedEdgeSpecs
{
    private static readonly string[] Shops = ["lisbon", "oslo"];

    [LongRunFact]
    public async Task A_program_should_write_its_own_rows_while_its_hub_is_down_and_hand_them_in_later()
    {
        using var folder = new TemporaryFolder();
        await using var hub = new LocalNode($"{Loopback.TakePrefix()}.2", ("REPLICATION_PORT", "null"), ("REPLICATION_SECUREPORT", "9933"));
        hub.GiveKey();
        await hub.StartAndWaitAsync();
        await hub.CallAsync(new { operation = "create_table", table = "Order", primary_key = "id" });
        await hub.CallAsync(new { operation = "insert", table = "Order", records = Shops.Select(shop => new { id = shop, shop, count = 1 }) });
        var asking = new { operation = "create_join_token" };
        await Wait.UntilAsync(async () => (await hub.RunAsync(asking)).Status == 200, "the hub has its key");
        var fingerprint = (await hub.CallAsync(asking)).GetProperty("authority_fingerprint").GetString();
        var admin = new { username = "admin", password = "Abc1234!" };
        var sample = ExampleSpecs.All.Single(example => example.Marks.GetValueOrDefault("spec") == nameof(EmbeddedEdgeSpecs)).Text;
        var program = Compiler.Load(new Compiler().Build([$$"""
            using Harper.Client;
            using Harper.Embedded;
            public static class Sample
            {
                public static async Task RunAsync(string folder, string name, string hub, string fingerprint, object admin, Func<HarperClient, Task> then)
                {
                    {{sample}}
                    await then(node.Client);
                }
            }
            """]));

        await (Task)program.GetType("Sample")!.GetMethod("RunAsync")!.Invoke(
            null, [folder.Path, "lisbon-1", hub.Address, fingerprint, admin, (Func<HarperClient, Task>)WorkAsync])!;

        async Task WorkAsync(HarperClient edge)
        {
            var all = new { operation = "sql", sql = "SELECT id, `count` FROM data.`Order` ORDER BY id" };
            await Wait.UntilAsync(async () => await ReadAsync() == """[{"id":"lisbon","count":1}]""", "the edge has its row");
            await hub.StopAsync();
            var addition = new { id = "lisbon", count = new { __op__ = "add", value = 2 } };
            await edge.RunAsync(new { operation = "update", table = "Order", records = new[] { addition } });
            Assert.Equal("""[{"id":"lisbon","count":3}]""", await ReadAsync());
            await hub.StartAndWaitAsync();
            await Wait.UntilAsync(
                async () => (await hub.CallAsync(all)).GetRawText() == """[{"id":"lisbon","count":3},{"id":"oslo","count":1}]""", "the hub has the addition");

            async Task<string> ReadAsync()
            {
                try
                {
                    return (await edge.RunAsync(all)).GetRawText();
                }
                catch (HarperException missing)
                {
                    return missing.Message;
                }
            }
        }
    }
}
