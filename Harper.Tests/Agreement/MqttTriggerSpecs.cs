using Harper.Tests.Mqtt;
using Harper.Tests.Postgres;
using Harper.Tests.Support;
using MQTTnet.Packets;
using MQTTnet.Protocol;
using Xunit;

namespace Harper.Tests.Agreement;

[Slow]
public sealed class MqttTriggerSpecs
{
    [Fact]
    public async Task A_retained_message_should_be_refused_with_the_name_of_the_trigger_that_it_would_bypass()
    {
        await using var node = new LocalNode(Loopback.TakePrefix() + ".1", ("POSTGRES_PORT", "5432"), ("MQTT_NETWORK_PORT", "1883"));
        await node.StartAndWaitAsync();
        using var sql = await PgProbe.LogInAsync(node.Address);
        Assert.EndsWith("CREATE TRIGGER; ready I", await sql.AskAsync("""
            CREATE TABLE meter (id int PRIMARY KEY, n int) WITH (export = true); INSERT INTO meter VALUES (1, 1);
            CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
            CREATE TRIGGER audit AFTER INSERT OR UPDATE OR DELETE ON meter FOR EACH ROW EXECUTE FUNCTION pass()
            """));
        using var device = await MqttProbe.ConnectAsync(node.Address);
        const string Reading = """{"n": 5}""";
        foreach (var (key, payload, operation) in new[] { (2, Reading, "INSERT"), (1, Reading, "UPDATE"), (1, "", "DELETE") })
        {
            await device.SendAsync(MqttProbe.Message($"meter/{key}", payload, retain: true));
            var answer = await device.NextAsync<MqttPubAckPacket>();
            Assert.NotEqual(MqttPubAckReasonCode.Success, answer.ReasonCode);
            Assert.Contains($"{operation} trigger 'audit'", answer.ReasonString);
        }

        // A message that is not retained changes no row.
        await device.PublishAsync("meter/1", Reading);
        await sql.AskAsync("ALTER TABLE meter DISABLE TRIGGER audit");
        await device.PublishAsync("meter/3", Reading, retain: true);
        Assert.Equal("1|1; 3|5", await sql.RowsAsync("TABLE meter ORDER BY id"));
    }

    [Theory]
    [InlineData(
        "CREATE FUNCTION count_to(n int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN FOR i IN 1..n LOOP END LOOP; RETURN n; END';",
        "count_to(n) > 0")]
    [InlineData("", "repeat('a', 20 * n) ~ '^a+$'")]
    public async Task A_slow_function_in_a_check_should_not_reorder_the_retained_messages_of_a_client(string function, string check)
    {
        await using var node = new LocalNode(Loopback.TakePrefix() + ".1", ("POSTGRES_PORT", "5432"), ("MQTT_NETWORK_PORT", "1883"));
        await node.StartAndWaitAsync();
        using var sql = await PgProbe.LogInAsync(node.Address);
        Assert.EndsWith("CREATE TABLE; ready I", await sql.AskAsync($"""
            {function}
            CREATE TABLE gauge (id int PRIMARY KEY, n int CHECK ({check})) WITH (export = true, consistency = eventual)
            """));
        using var device = await MqttProbe.ConnectAsync(node.Address);
        int[] readings = [30_000, 1];
        await device.PublishAllAsync(
            from key in Enumerable.Range(1, 20)
            from reading in readings
            select MqttProbe.Message($"gauge/{key}", $$"""{"n": {{reading}} }""", retain: true));

        Assert.Equal("1|20", await sql.RowsAsync("SELECT n, count(*) FROM gauge GROUP BY n"));
    }
}
