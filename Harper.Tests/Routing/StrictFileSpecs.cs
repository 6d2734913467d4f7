using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Harper.Actors.Borders;
using Harper.Core.Mqtt;
using Harper.Tests.Histories;
using Harper.Tests.Mqtt;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>The files of a whole node outside, which logs all that it can, beside one node inside.</summary>
[Slow]
public sealed class StrictFileSpecs(StrictFileSpecs.Pair pair) : IClassFixture<StrictFileSpecs.Pair>
{
    private static readonly object Strict = new { strict = true, shard = 1 };

    private LocalNode Inside => pair.Nodes[0];

    private LocalNode Outside => pair.Nodes[1];

    [Fact]
    public void A_sealed_file_should_give_back_any_part_of_what_it_hides()
    {
        var (plain, file, key) = (RandomNumberGenerator.GetBytes(50_000), new MemoryStream(), new Keystream());
        using var sealedFile = new SealedStream(file, key);
        foreach (var piece in plain.Chunk(17_001)) sealedFile.Write(piece);
        Assert.Equal(-1, file.ToArray().AsSpan().IndexOf(plain.AsSpan(20_000, 8)));
        var part = new byte[30_000];
        sealedFile.Position = 7;
        sealedFile.ReadExactly(part);
        Assert.Equal(plain[7..30_007], part);
    }

    [Fact]
    public async Task Loads_exports_and_refusals_should_leave_nothing_in_the_files_of_a_node_outside()
    {
        await Outside.CallAsync(new { operation = "create_table", table = "served", primary_key = "id", residency = Strict });
        var first = new { operation = "upsert", table = "served", records = new[] { new { id = "SECRET-0", note = "SECRET" } } };
        await Wait.UntilAsync(async () => (await Outside.RunAsync(first)).Status == 200, "the node inside has the table");
        var csv = "id,note\nSECRET-1,SECRET a\nSECRET-2,SECRET b\n";
        var upload_id = (await Outside.CallAsync(new { operation = "upload_file", data = Convert.ToBase64String(Encoding.UTF8.GetBytes(csv)) }))
            .GetProperty("upload_id").GetString();
        AssertNoTraceOutside("SECRET");
        Assert.StartsWith("successfully loaded 2 of 2", await JobAsync(new { operation = "import_upload", table = "served", upload_id }));
        Assert.StartsWith("Nothing was loaded",
            await JobAsync(new { operation = "csv_data_load", table = "served", data = "id,note\nSECRET-3,a\nSECRET-4,\"SECRET\"x,,y\n" }));

        var search_operation = new { operation = "sql", sql = "SELECT * FROM data.served WHERE id <> 'SECRET-9'" };
        var exported = await Outside.CallAsync(
            JsonSerializer.SerializeToUtf8Bytes(new { operation = "export_records", format = "csv", search_operation }), "application/json");
        Assert.Contains("SECRET b", Encoding.UTF8.GetString(exported));
        object[] refused =
        [
            new { operation = "export_local", format = "csv", path = Outside.Root, search_operation },
            new { operation = "csv_url_load", table = "served", csv_url = $"http://{Inside.Address}:9925/SECRET.csv" },
            new { operation = "publish", table = "served", messages = new[] { new { id = "SECRET-1", value = "SECRET" } } },
        ];
        foreach (var operation in refused) Assert.Contains("strict", (await Outside.RunAsync(operation)).Body.GetProperty("error").GetString());
        var (status, taken) = await Outside.RunAsync(new { operation = "sql", sql = "INSERT INTO data.served (id) VALUES ('SECRET-1'), ('SECRET-5')" });
        Assert.Equal((409, true), (status, taken.GetRawText().Contains("SECRET-1", StringComparison.Ordinal)));
        await Exchange.ReadAsync(Outside, "served/SECRET-1", Wait.Deadline, isCurrent: false);
        Assert.StartsWith("backup written", await JobAsync(new { operation = "create_backup" }));

        await Wait.UntilAsync(() => Traces.InFiles(Outside.Root, "create_backup").Exists(file => file.Contains("hdb.log")), "the log is written");
        AssertNoTraceOutside("SECRET");
        Assert.NotEmpty(Traces.InFiles(Inside.Root, "SECRET"));
    }

    [Fact]
    public async Task Rest_and_Mqtt_should_serve_a_strict_table_of_a_schema_on_a_node_outside()
    {
        Task<Exchange> PutAsync(string path, (string, string)? header = null) =>
            Exchange.PutAsync(Outside, path, new { note = "PRIVATE" }, Wait.Deadline, header);
        await Wait.UntilAsync(async () => (await PutAsync("Patient/PRIVATE-1")).IsDone, "the node inside has the table");
        var read = await Exchange.ReadAsync(Outside, "Patient/PRIVATE-1", Wait.Deadline, isCurrent: false);
        Assert.Equal(412, (await PutAsync("Patient/PRIVATE-1", ("If-Match", "\"other\""))).Status);
        Assert.Equal(204, (await PutAsync("Patient/PRIVATE-1", ("If-Match", read.Tag!))).Status);
        Assert.Contains("of a rule that cannot be read", (await PutAsync("Slip/PRIVATE-1")).Body);

        var hello = MqttProbe.Hello("testator");
        (hello.WillFlag, hello.WillTopic, hello.WillMessage, hello.WillRetain) = (true, "Patient/PRIVATE-2", "{}"u8.ToArray(), true);
        using (var testator = await MqttProbe.ConnectAsync(Outside.Address, hello)) Assert.Contains("strict table", testator.Welcome.ReasonString);
        using var client = await MqttProbe.ConnectAsync(Outside.Address, MqttProbe.Hello("durable", expiry: 100));
        Assert.Equal((int)MqttReason.NotAuthorized, await client.SubscribeAsync("Patient/PRIVATE-1"));
        Assert.Equal(1, await client.SubscribeAsync("Patient/#"));
        Assert.Equal("Patient/PRIVATE-1", (await client.HearAsync()).Topic);
        await client.PublishAsync("Patient/PRIVATE-3", """{"note":"PRIVATE"}""", retain: true);
        Assert.Equal("Patient/PRIVATE-3", (await client.HearAsync()).Topic);
        await client.LeaveAsync();
        AssertNoTraceOutside("PRIVATE");
    }

    [Fact]
    public async Task A_filled_table_that_becomes_strict_should_leave_the_files_of_a_node_outside()
    {
        await Inside.CallAsync(new { operation = "create_table", table = "filled", primary_key = "id" });
        await Inside.CallAsync(new { operation = "create_table", table = "other", primary_key = "id" });
        object Insert(string table, params string[] ids) =>
            new { operation = "insert", table, records = ids.Select(id => new { id, note = id }) };
        await Wait.UntilAsync(async () => (await Outside.RunAsync(Insert("other", "first"))).Status == 200, "the tables arrive");
        var operations = new[] { Insert("filled", "FORMER-1", "FORMER-2"), Insert("other", "stays") };
        await Outside.CallAsync(new { operation = "transaction", operations, replicatedConfirmation = 1 });
        await Inside.CallAsync(new { operation = "delete", table = "filled", ids = (string[])["FORMER-2"], replicatedConfirmation = 1 });
        var backup = (await JobAsync(new { operation = "create_backup" }))["backup written to ".Length..];

        await Inside.CallAsync(new { operation = "set_residency", table = "filled", residency = Strict });
        await UntilCheckedAsync(Path.GetFileName(backup));
        foreach (var file in Directory.GetFiles(Path.GetDirectoryName(backup)!)) File.Delete(file);
        await UntilCheckedAsync("""{"holds":true,"tables""");
        AssertNoTraceOutside("FORMER");
        var read = await Outside.CallAsync(new { operation = "sql", sql = "SELECT note FROM data.filled" });
        Assert.Equal("""[{"note":"FORMER-1"}]""", read.GetRawText());
        Assert.Contains("stays", (await Outside.CallAsync(new { operation = "read_audit_log", database = "data", table = "other" })).GetRawText());
        await Outside.CallAsync(Insert("other", "last"));
    }

    /// <summary>The message of <c>Assert.Empty</c> ends before the name of the file.</summary>
    private void AssertNoTraceOutside(string text)
    {
        if (Traces.InFiles(Outside.Root, text) is [_, ..] found) Assert.Fail(string.Join('\n', found));
    }

    private Task UntilCheckedAsync(string words)
    {
        var told = "";
        return Wait.UntilAsync(
            async () => (told = (await Inside.CallAsync(new { operation = "check_residency", table = "filled" })).GetRawText())
                .Contains(words, StringComparison.Ordinal),
            $"the check says {words}", seen: () => told);
    }

    private async Task<string> JobAsync(object operation)
    {
        var (id, job) = ((await Outside.CallAsync(operation)).GetProperty("job_id").GetString(), default(JsonElement));
        await Wait.UntilAsync(
            async () => (job = (await Outside.CallAsync(new { operation = "get_job", id }))[0]).GetProperty("status").GetString() is "COMPLETE" or "ERROR",
            "the job ends");
        return job.GetProperty("message").GetString()!;
    }

    public sealed class Pair : IAsyncLifetime
    {
        private const string Schema = """
            type Patient @table @export @residency(strict: true, shard: 1) { id: ID @primaryKey note: String }
            type Slip @table @export @residency(strict: true, shards: 1) { id: ID @primaryKey note: String }
            """;

        internal LinkedNodes<LocalNode> Nodes { get; } = new((address, settings) =>
        {
            var node = new LocalNode(address, settings);
            BrokerNode.GiveSchema(node, Schema);
            return node;
        });

        public async ValueTask InitializeAsync()
        {
            Nodes.Start(("REPLICATION_SHARD", "1"));
            Nodes.Start(("REPLICATION_SHARD", "2"), ("LOGGING_LEVEL", "trace"), ("MQTT_NETWORK_PORT", "1883"));
            await Nodes.JoinAllAsync();
        }

        public ValueTask DisposeAsync() => Nodes.DisposeAsync();
    }
}
