using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Model.Expected;
using Harper.Tests.Support;

namespace Harper.Tests.Model.Steps;

/// <summary>Names one of the offline devices of a history.</summary>
/// <param name="Tenant">Null: it is the administrator's.</param>
internal sealed record DeviceName(int Number, Tenant? Tenant = null)
{
    /// <summary>Lets devices write and send between the steps of a history, and send the rest at its end.</summary>
    public static List<Step> Among(Dice dice, List<Step> history)
    {
        if (!dice.Tables.Exists(table => table.IsDeclared)) return history;
        DeviceName[] devices = dice.OneIn(3) ? [new(1, dice.Tenant), new(2)] : [new(1, dice.Tenant)];
        List<Step> steps = [history[0], DeviceWrites.Draw(dice, devices[0])];
        foreach (var step in history.Skip(1)) steps.AddRange([step, .. dice.Many(1, 2, () => Draw(dice, dice.Pick(devices)))]);
        return [.. steps, new Heal(), .. devices.Select(device => new DeviceSendsAll(dice.Node(), device))];
    }

    public OfflineDevice In(World world) => world.OfflineDevices.GetValueOrDefault(this) ?? (world.OfflineDevices[this] = new(world, Tenant));

    public override string ToString() => $"device {Number}{(Tenant is null ? "" : $" of {Tenant}")}";

    private static Step Draw(Dice dice, DeviceName device)
    {
        var node = dice.Node();
        return dice.Below(10) switch
        {
            < 4 => DeviceWrites.Draw(dice, device),
            < 9 => new DeviceSends(node, device, dice.OneIn(3) ? dice.Node() : node, dice.Pick(Lost.Nothing, Lost.Answer, Lost.Answer, Lost.Request)),
            _ => new DeviceRepeats(node, device, dice.Below(2)),
        };
    }
}

internal enum Lost { Nothing, Request, Answer }

/// <summary>A transaction enters the queue of a device that has last read at this node.</summary>
internal sealed record DeviceWrites(char Node, DeviceName Device, params Write[] Writes) : StepAt(Node)
{
    public static DeviceWrites Draw(Dice dice, DeviceName device) => new(dice.Node(), device, dice.Many(1, dice.OneIn(4) ? 2 : 1, () =>
    {
        var table = dice.Pick([.. dice.Tables.Where(table => table.IsDeclared)]);
        var write = dice.Write(table, dice.Key(table), dice.Pick(Verb.Update, Verb.Update, Verb.Update, Verb.Put, Verb.Insert, Verb.Delete));

        // No page says whether a transaction still finds a record that it has itself written with a time in the past.
        return write with { Expires = null, Values = write.Values.Remove(Shop.Until.Name) };
    }));

    public override Task RunAsync(World world)
    {
        Device.In(world).Write(Node, Writes);
        return Task.CompletedTask;
    }

    public override IEnumerable<Step> Simpler() => Writes.Length > 1 ? Writes.Select(write => this with { Writes = [write] })
        : Writes[0].Values.Keys.Select(name => this with { Writes = [Writes[0] with { Values = Writes[0].Values.Remove(name) }] });

    public override string ToString() => $"{Device}, which has read at {Node}: {string.Join<Write>(" and ", Writes)}";
}

/// <param name="Greeted">The node to which a new round is bound. Behind a balancer it is not the one that gets the round.</param>
internal sealed record DeviceSends(char Node, DeviceName Device, char Greeted, Lost Lost) : StepAt(Node)
{
    public override bool Applies(World world) => base.Applies(world) && world.Expected.Runs(Greeted)
        && Device.In(world) is { HasWrites: true } device && (world.Expected.IsWhole || !device.WritesSpread);

    public override async Task RunAsync(World world)
    {
        if (await Device.In(world).BindAsync(Greeted) && Lost != Lost.Request) await Device.In(world).SendAsync(Node, Lost == Lost.Answer);
    }

    public override string ToString() =>
        $"{Device} greets {Greeted} and sends to {Node}{Lost switch { Lost.Request => ", in vain", Lost.Answer => ", and loses the answer", _ => "" }}";
}

/// <summary>The node must neither take nor refuse the first write.</summary>
internal sealed record DeviceWaits(char Node, DeviceName Device) : StepAt(Node)
{
    public override bool Applies(World world) => world.IsStalled && Device.In(world).HasWrites;

    public override async Task RunAsync(World world)
    {
        if (await Device.In(world).BindAsync(Node) && await Device.In(world).SendAsync(Node, losesAnswer: false))
            throw new Difference(Law.SessionsSeeTheirWrites, $"{Node} has judged a write to a record that it lacks");
    }

    public override string ToString() => $"{Device} sends to {Node}, and must wait";
}

internal sealed record DeviceRepeats(char Node, DeviceName Device, int RoundsAgo) : StepAt(Node)
{
    public override bool Applies(World world) =>
        base.Applies(world) && Device.In(world) is { HasSent: true } device && (world.Expected.IsWhole || !device.WritesSpread);

    public override Task RunAsync(World world) => Device.In(world).RepeatAsync(Node, RoundsAgo);

    public override string ToString() => $"{Node} gets a copy of the request that {Device} made {RoundsAgo} round(s) ago";
}

/// <summary>While all nodes reach each other, no write waits for long.</summary>
internal sealed record DeviceSendsAll(char Node, DeviceName Device) : StepAt(Node)
{
    public override bool Applies(World world) => base.Applies(world) && world.Expected.IsWhole && Device.In(world).HasWrites;

    public override async Task RunAsync(World world)
    {
        for (var device = Device.In(world); device.HasWrites;)
        {
            if (!await Wait.TryUntilAsync(async () => await device.BindAsync(Node) && await device.SendAsync(Node, losesAnswer: false), world.Patience))
                throw new Difference(Law.ValidRequestsAreTaken, $"the writes of {Device} still wait at {Node}");
        }
    }

    public override string ToString() => $"{Device} sends all its writes to {Node}";
}

/// <summary>A fault that no history draws. It shows that the laws notice nodes which forget what devices have sent.</summary>
internal sealed record NodesForgetRounds : Step
{
    public override bool Applies(World world) => world.Real['a'].Data!.Engine.Catalog.Find(new("hdb_device")) is not null;

    /// <summary>Goes straight to the writer, since every road refuses this.</summary>
    public override async Task RunAsync(World world)
    {
        var data = world.Real['a'].Data!;
        var rows = await world.Real['a'].DoAsync(new { operation = "sql", sql = "SELECT id FROM data.hdb_device" });
        var deletes = rows.EnumerateArray()
            .Select(row => new LocalWrite(RoundTable.Name, KeyCodec.FromText(row.Member("id").ToString()), WriteMode.Delete, EncodedRecord.Empty));
        await data.CommitAsync(new CommitRequest.Local([.. deletes], null));
    }

    public override string ToString() => "the nodes forget all rounds";
}
