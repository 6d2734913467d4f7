using Harper.Tests.Model.Expected;

namespace Harper.Tests.Model.Steps;

/// <summary>Writes the strongly consistent table while it has read leases. Every node must then show the same records at once.</summary>
internal sealed record LeasedWrite(Commit Write) : StepAt(Write.Node)
{
    public override bool NeedsMajority => true;

    public override bool StoresBlob => Write.StoresBlob;

    public static LeasedWrite? Draw(Dice dice) => dice.Commit(dice.Write(Shop.Seat, dice.Key(Shop.Seat))) is { } write ? new(write) : null;

    public override bool Applies(World world) => world.Expected.IsWhole && Write.Applies(world);

    public override async Task RunAsync(World world)
    {
        var nodes = world.Expected.Connected.Select(name => world.Real[name]).ToList();
        var search = new { operation = "sql", sql = $"SELECT id, name FROM data.{Shop.Seat} ORDER BY id" };
        foreach (var node in nodes) await node.UntilCurrentAsync();
        await SetAsync(true);
        try
        {
            await Write.RunAsync(world);
            var answers = await Task.WhenAll(nodes.Select(async node => (await node.DoAsync(search)).GetRawText()));
            if (answers.Distinct().Count() > 1) throw new Difference(Law.SessionsSeeTheirWrites, $"the nodes show {string.Join(" and ", answers)}");
        }
        finally
        {
            // Later steps read on nodes that are cut off.
            await SetAsync(null);
        }

        Task SetAsync(bool? enabled) => Task.WhenAll(
            nodes.Select(node => node.DoAsync(new { operation = "set_read_leases", table = Shop.Seat.Name, enabled, replicated = false })));
    }

    public override IEnumerable<Step> Simpler() => [Write];

    public override string ToString() => $"with read leases, {Write}";
}
