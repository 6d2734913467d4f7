using System.IO.Pipelines;
using System.Text;
using Harper.Core.Mqtt;
using Harper.Tests.Components;
using Harper.Tests.Histories;
using Harper.Tests.Mqtt;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>A table of which a member has not heard may be strict, so the member logs nothing of its records.</summary>
[Slow]
public sealed class UnknownTableLogSpecs
{
    [Fact]
    [RaisesAlarm("The rule is strict, but the", "has taken topics below")]
    public async Task A_node_that_is_cut_off_while_a_strict_table_is_made_should_log_none_of_the_records_that_it_refuses()
    {
        await using var nodes = new LinkedNodes<LocalNode>((address, settings) => new LocalNode(address, settings));
        var inside = nodes.Start(("REPLICATION_SHARD", "1"));
        var outside = nodes.Start(("REPLICATION_SHARD", "2"), ("LOGGING_LEVEL", "debug"), ("MQTT_NETWORK_PORT", "1883"));
        await nodes.JoinAllAsync();
        await outside.CallAsync(new { operation = "create_table", table = "open", primary_key = "id" });
        await UntilLoggedAsync("FIRST");

        // A node that is cut off while it copies the new database could not tell whether a table exists.
        var first = new { operation = "sql", sql = "SELECT id FROM data.open" };
        await Wait.UntilAsync(async () => (await inside.RunAsync(first)).Body.ToString().Contains("FIRST"), "both have the database");
        await nodes.UntilInStepAsync();
        nodes.CutOff(outside);
        await inside.CallAsync(new { operation = "create_table", table = "patient", primary_key = "id", residency = new { strict = true, shard = 1 } });

        var search_operation = new { operation = "search_by_value", table = "patient", search_attribute = "id", search_value = "SECRET" };
        object[] refused =
        [
            Upsert("patient", "SECRET"),
            search_operation,
            new { operation = "transaction", operations = new[] { Upsert("open", "any"), Upsert("patient", "SECRET") } },
            new { operation = "export_records", format = "csv", search_operation },
            new { operation = "sql", sql = "SELECT * FROM data.open WHERE id IN (SELECT id FROM patient WHERE id = 'SECRET')" },
            new { operation = "sql", sql = "INSERT INTO data.patient (id) VALUES ('any' 'SECRET')" },
        ];
        foreach (var operation in refused) Assert.NotEqual(200, (await outside.RunAsync(operation)).Status);
        Assert.False((await Exchange.ReadAsync(outside, "patient/SECRET", Wait.Deadline, isCurrent: false)).IsDone);
        using var client = await MqttProbe.ConnectAsync(outside.Address, MqttProbe.Hello("durable", expiry: 100));
        Assert.Equal((int)MqttReason.FilterInvalid, await client.SubscribeAsync("patient/SECRET"));
        Assert.Equal(MqttReason.TopicInvalid, await client.PublishAsync(MqttProbe.Message("patient/SECRET", "SECRET")));
        await client.LeaveAsync();
        var data = Convert.ToBase64String("id\nSECRET\n"u8);
        await outside.CallAsync(new { operation = "upload_file", data });
        await outside.RunAsync(new { operation = "system_information", attributes = (string[])["time"] });
        await Wait.UntilAsync(() => IsLogged("system_information"), "the log is written");
        Assert.Empty(Traces.InFiles(outside.Root, "SECRET").Concat(Traces.InFiles(outside.Root, data)));

        await outside.CallAsync(new { operation = "create_table", database = "archive", table = "patient", primary_key = "id" });
        Assert.Contains("does not exist", await PostLongAsync(outside, """ "table":"patient" """));
        Assert.Contains("does not exist", await PostLongAsync(inside, """ "table":"unheard" """));
        Assert.Contains("1 of 1", await PostLongAsync(outside, """ "table":"open" """));

        var broker = new Application { ["schema.graphql"] = """type Topic @table @export(name: "") { id: ID @primaryKey }""" };
        await outside.CallAsync(broker.Deployment("broker", replicated: false));
        using var device = await MqttProbe.ConnectAsync(outside.Address, MqttProbe.Hello("device"));
        await outside.CallAsync(Upsert("Topic", "patient/early"));
        nodes.MendAll();
        await Wait.UntilAsync(
            async () => (await inside.RunAsync(new { operation = "check_residency" })).Body.ToString().Contains("has taken topics"), "the check finds it");
        Assert.Equal(MqttReason.TopicInvalid, await device.PublishAsync(MqttProbe.Message("patient/SECRET", "SECRET")));
        Assert.Contains("has taken topics", (await outside.CallAsync(new { operation = "cluster_status" })).ToString());
        await outside.CallAsync(new { operation = "delete", table = "Topic", ids = (string[])["patient/early"] });
        Assert.DoesNotContain("has taken topics", (await outside.CallAsync(new { operation = "cluster_status" })).ToString());
        Assert.Contains("its log has topics", (await inside.CallAsync(new { operation = "check_residency" })).ToString());

        static object Upsert(string table, string id) => new { operation = "upsert", table, records = new[] { new { id } } };

        bool IsLogged(string text) => Traces.InFiles(outside.Root, text).Exists(file => file.Contains("hdb.log", StringComparison.Ordinal));

        Task UntilLoggedAsync(string id) =>
            Wait.UntilAsync(async () => (await outside.RunAsync(Upsert("open", id))).Status == 200 && IsLogged(id), "records of a known table are logged");
    }

    /// <summary>Sends a body that names its table last, and looks into the node's file for it before that.</summary>
    private static async Task<string> PostLongAsync(TestNode node, string names)
    {
        var body = new Pipe();
        using var request = new HttpRequestMessage(HttpMethod.Post, "") { Content = new StreamContent(body.Reader.AsStream()) };
        (request.Headers.Authorization, request.Content.Headers.ContentType) = (TestNode.Basic("admin", "Abc1234!"), new("application/json"));
        var answering = node.Client.SendAsync(request);
        await body.Writer.WriteAsync(Encoding.UTF8.GetBytes($$"""{"operation":"upsert","records":[{"id":"LONG"}],"rest":"{{new string('x', 33 << 20)}}","""));
        var (spool, file) = (Directory.CreateDirectory(Path.Combine(node.Root, "tmp")), default(FileInfo));
        await Wait.UntilAsync(() => (file = spool.GetFiles().FirstOrDefault(each => each.Length > 1 << 20)) is not null, "the body is in a file");
        using (var spooled = new StreamReader(file!.Open(FileMode.Open, FileAccess.Read, FileShare.ReadWrite)))
        {
            var beginning = new char[100];
            await spooled.ReadBlockAsync(beginning);
            Assert.DoesNotContain("LONG", new string(beginning), StringComparison.Ordinal);
        }

        await body.Writer.WriteAsync(Encoding.UTF8.GetBytes(names + "}"));
        await body.Writer.CompleteAsync();
        using var answer = await answering;
        return await answer.Content.ReadAsStringAsync();
    }
}
