using Harper.Core.Mqtt;
using Harper.Tests.Components;
using Harper.Tests.Histories;
using Harper.Tests.Mqtt;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>A table of which a member has not heard may be strict, so the member logs nothing of its records.</summary>
public sealed class UnknownTableLogSpecs
{
    [Fact]
    public async Task A_node_that_is_cut_off_while_a_strict_table_is_made_should_log_none_of_the_records_that_it_refuses()
    {
        await using var nodes = new LinkedNodes<LocalNode>((address, settings) => new LocalNode(address, settings));
        var inside = nodes.Start(("REPLICATION_SHARD", "1"));
        var outside = nodes.Start(("REPLICATION_SHARD", "2"), ("LOGGING_LEVEL", "debug"), ("MQTT_NETWORK_PORT", "1883"));
        await nodes.JoinAllAsync();
        await outside.CallAsync(new { operation = "create_table", table = "open", primary_key = "id" });
        await UntilLoggedAsync("FIRST");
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
        await PostLongAsync("patient", isSpooled: false);
        await PostLongAsync("open", isSpooled: true);

        var broker = new Application { ["schema.graphql"] = """type Topic @table @export(name: "") { id: ID @primaryKey }""" };
        await outside.CallAsync(broker.Deployment("broker", replicated: false));
        using var device = await MqttProbe.ConnectAsync(outside.Address, MqttProbe.Hello("device"));
        await outside.CallAsync(Upsert("Topic", "patient/early"));
        nodes.MendAll();
        await Wait.UntilAsync(
            async () => (await inside.RunAsync(new { operation = "check_residency" })).Body.ToString().Contains("has taken topics"), "the check finds it");
        Assert.Equal(MqttReason.TopicInvalid, await device.PublishAsync(MqttProbe.Message("patient/SECRET", "SECRET")));

        // A file for a body is gone with its request, so a folder in which none can be made shows the attempt. The body is only just too long for
        // the memory, so that all of it is sent before the refusal.
        async Task PostLongAsync(string table, bool isSpooled)
        {
            var spool = Path.Combine(outside.Root, "tmp");
            if (Directory.Exists(spool)) Directory.Delete(spool, recursive: true);
            await File.WriteAllTextAsync(spool, "");
            var (status, body) = await outside.RunAsync(new { operation = "delete", table, ids = (int[])[1], rest = new string('x', 32 << 20) });
            File.Delete(spool);
            Assert.True(isSpooled == (status == 507), $"{table}: {status} {body}");
        }

        static object Upsert(string table, string id) => new { operation = "upsert", table, records = new[] { new { id } } };

        bool IsLogged(string text) => Traces.InFiles(outside.Root, text).Exists(file => file.Contains("hdb.log", StringComparison.Ordinal));

        Task UntilLoggedAsync(string id) =>
            Wait.UntilAsync(async () => (await outside.RunAsync(Upsert("open", id))).Status == 200 && IsLogged(id), "records of a known table are logged");
    }
}
