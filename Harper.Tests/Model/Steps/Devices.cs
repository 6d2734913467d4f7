using System.Text.Json;
using Harper.Core.Mqtt;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Roads;
using Harper.Tests.Mqtt;
using Harper.Tests.Support;
using MQTTnet.Packets;

namespace Harper.Tests.Model.Steps;

/// <summary>A durable subscriber of MQTT to one table. It reads nothing until the history ends, so all that happens must wait for it in the logs.</summary>
internal sealed class Device(Table table) : IDisposable
{
    private const uint LongerThanHistories = 1_000_000;

    private string _client = "";
    private MqttProbe? _probe;
    private char _node;
    private bool _hasMoved;

    public Table Table => table;

    /// <summary>The run of the history in which it has subscribed. A history is run again when it is shrunk.</summary>
    public World? World { get; private set; }

    /// <summary>The messages that were published to its table. Each begins with its node.</summary>
    public List<string> Sent { get; } = [];

    /// <summary>Lets the device listen through a history, and publish and move between its steps.</summary>
    public List<Step> Among(Dice dice, IEnumerable<Step> history)
    {
        List<Step> steps = [new DeviceSubscribes(dice.Node(), this)];

        // The device has messages of its own, which the audit of those of the history would not know.
        foreach (var step in history.Where(step => step is not Publish))
        {
            steps.Add(step);
            if (dice.OneIn(3)) steps.Add(DevicePublishes.Draw(dice, this));
            if (dice.OneIn(8)) steps.Add(new DeviceMoves(dice.Node(), this));
        }
        return [.. steps, new Heal(), new DeviceHears(this)];
    }

    public async Task SubscribeAsync(World world, char node)
    {
        Dispose();
        Sent.Clear();
        (World, _client, _probe, _hasMoved) = (world, $"{Guid.NewGuid():N}", null, false);
        await ConnectAsync(world, node);
        await _probe!.SubscribeAsync($"{table}/#");
        var stored = new { operation = "sql", sql = $"SELECT id FROM hdb_mqtt.session WHERE state LIKE '%{_client}%{table}/#%'" };
        foreach (var other in world.Expected.Connected) await Wait.UntilAsync(() => IsKnownAsync(other), $"{other} knows the session");

        async Task<bool> IsKnownAsync(char other)
        {
            var rows = 0;
            await Model.World.AttemptAsync(async () => rows = (await world.Real[other].DoAsync(stored)).GetArrayLength());
            return rows > 0;
        }
    }

    public async Task ConnectAsync(World world, char node)
    {
        var isFirst = _probe is null;
        _probe?.Dispose();
        (_hasMoved, _node) = (_hasMoved || (!isFirst && node != _node), node);
        _probe = await MqttProbe.ConnectAsync(world.Real[node].Address, MqttProbe.Hello(_client, expiry: LongerThanHistories));
        if (_probe.Welcome.IsSessionPresent == isFirst) throw new Difference(Law.SubscribersHaveTheResult, $"{node} has no session: {_probe.Welcome}");
    }

    /// <summary>Reads up to a last message of each node, which comes after all that this node has written.</summary>
    public async Task AuditAsync(World world)
    {
        await ConnectAsync(world, _node);
        foreach (var node in world.Expected.Nodes)
        {
            using var last = await MqttProbe.ConnectAsync(world.Real[node].Address);
            await last.PublishAsync($"{table}/", "end");
        }

        var (records, heard) = (new Dictionary<string, JsonElement>(), new List<string>());
        for (var open = world.Expected.Nodes.Count(); open > 0 && await _probe!.HearAsync() is var publish && MqttProbe.TextOf(publish) is var text;)
        {
            if (text == "end") open--;
            else if (text == "null") records.Remove(publish.Topic);
            else if (text[0] != '{') heard.Add(text);
            else if (JsonElement.Parse(text) is var record && !record.Member("id").IsNull()) records[publish.Topic] = record;
        }
        var (wanted, seen) = (string.Join(' ', Sent.OrderBy(name => name[0])), string.Join(' ', heard.OrderBy(name => name[0])));
        if (wanted != seen) throw new Difference(Law.SubscribersHaveTheResult, $"the device has [{seen}] for [{wanted}]");

        // MQTT tells no expiry. A device that moves is told each change once, but not what two nodes have made of crossing ones.
        var expected = world.Expected.Search(_node, new Query(table));
        var living = records.Values.Where(record => expected.ContainsKey(record.Member("id").ToString()));
        if (!_hasMoved && Model.World.Compare(world.By(Via.Rest, _node), expected, living) is { } difference)
            throw new Difference(Law.SubscribersHaveTheResult, $"the device at {_node}: {difference}");
    }

    public void Dispose() => _probe?.Dispose();
}

internal sealed record DeviceSubscribes(char Node, Device Device) : StepAt(Node)
{
    public override Task RunAsync(World world) => Device.SubscribeAsync(world, Node);

    public override string ToString() => $"{Node}, by MQTT: a device subscribes to {Device.Table}/#";
}

internal sealed record DeviceMoves(char Node, Device Device) : StepAt(Node)
{
    public override bool Applies(World world) => world.Expected.IsWhole && !world.IsStalled && Device.World == world;

    public override Task RunAsync(World world) => Device.ConnectAsync(world, Node);

    public override string ToString() => $"the device goes on at {Node}";
}

internal sealed record DeviceHears(Device Device) : Step
{
    public override bool Applies(World world) => world.Expected.IsWhole && !world.IsStalled && Device.World == world;

    public override Task RunAsync(World world) => Device.AuditAsync(world);

    public override string ToString() => "the device reads all";
}

/// <summary>A retained publish is a put. Where a device listens, a message follows it.</summary>
internal sealed record DevicePublishes(char Node, Device Device, Write Write) : StepAt(Node)
{
    public static DevicePublishes Draw(Dice dice, Device device)
    {
        var field = dice.Pick(Shop.Name, Shop.Count);
        var values = Json.NoValues.Add(field.Name, dice.Pick(dice.OneIn(6) && field.Wrong.Length > 0 ? field.Wrong : field.Values));
        return new(dice.Node(), device, new Write(Verb.Put, device.Table, dice.Key(device.Table), values));
    }

    public override async Task RunAsync(World world)
    {
        using var probe = await MqttProbe.ConnectAsync(world.Real[Node].Address);
        var isValid = world.Expected.Takes(Node, [Write]);
        var reason = await probe.PublishAsync(MqttProbe.Message($"{Write.Table}/{Write.Key}", Json.Text(Write.Values), retain: true));
        if (isValid != (reason == MqttReason.Success)) throw new Difference(isValid ? Law.ValidRequestsAreTaken : Law.InvalidRequestsAreRefused, $"{reason}");
        if (isValid) world.Expected.Apply(Node, Write);
        if (Device.World != world) return;
        var name = $"{Node}{Device.Sent.Count:00}";
        if (await probe.PublishAsync(MqttProbe.Message($"{Device.Table}/", name)) == MqttReason.Success) Device.Sent.Add(name);
    }

    public override string ToString() => $"{Node}, by MQTT: {Write}";
}

/// <summary>Two workers of a share leave while no byte passes between their nodes, and neither node has noticed. A third gets all that they did not.</summary>
internal sealed record WorkersLeaveInStall : Step
{
    private const string Share = "$share/g/Plain/job";

    public override async Task RunAsync(World world)
    {
        using var far = await MqttProbe.ConnectAsync(world.Real['a'].Address);
        using var near = await MqttProbe.ConnectAsync(world.Real['b'].Address);
        foreach (var worker in (MqttProbe[])[far, near]) await worker.SubscribeAsync(Share);
        await near.SubscribeAsync("Plain/done");
        var members = new { operation = "sql", sql = "SELECT id FROM hdb_mqtt.share" };
        await Wait.UntilAsync(async () => (await world.Real['b'].DoAsync(members)).GetArrayLength() == 2, "b knows both workers");
        await new Stall().RunAsync(world);
        await UnsubscribeAsync(far);
        var open = Enumerable.Range(0, 40).Select(number => $"{number}").ToHashSet();
        await near.PublishAllAsync([.. open.Select(job => MqttProbe.Message("Plain/job", job)), MqttProbe.Message("Plain/done", "end")]);
        while (await near.HearAsync() is { Topic: "Plain/job" } job) open.Remove(MqttProbe.TextOf(job));
        await UnsubscribeAsync(near);
        await new Heal().RunAsync(world);
        using var heir = await MqttProbe.ConnectAsync(world.Real['b'].Address);
        await heir.SubscribeAsync(Share);
        while (open.Count > 0) open.Remove(MqttProbe.TextOf(await heir.HearAsync()));
    }

    private static async Task UnsubscribeAsync(MqttProbe worker)
    {
        await worker.SendAsync(new MqttUnsubscribePacket { PacketIdentifier = 99, TopicFilters = [Share] });
        await worker.NextAsync<MqttUnsubAckPacket>();
    }
}
