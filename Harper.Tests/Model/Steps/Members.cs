using Harper.Tests.Model.Real;
using Harper.Tests.Support;

namespace Harper.Tests.Model.Steps;

/// <summary>A node with an empty folder joins. It may have the name of one that was removed.</summary>
internal sealed record Join(char Node) : Step
{
    public override bool Applies(World world) => world.Expected.IsWhole && world.Paused is null && !world.Expected.Runs(Node);

    public override async Task RunAsync(World world)
    {
        world.Real.IsSpent = true;
        await world.Real.AddAsync(Node);
        world.Expected.Add(Node);
    }

    public override string ToString() => $"{Node} joins";
}

/// <summary>A member that dials only a and b. It stays for later histories.</summary>
internal sealed record LeafJoins : Step
{
    public override async Task RunAsync(World world)
    {
        if (!world.Real.Has(RealCluster.Leaf)) await world.Real.AddAsync(RealCluster.Leaf);
        world.Expected.AddLeaf(RealCluster.Leaf, RealCluster.Hubs);
    }

    public override string ToString() => $"the leaf {RealCluster.Leaf} joins";
}

/// <summary>An operator removes a node, and throws its folder away.</summary>
/// <param name="IsDead">The node has stopped before, so that it can hand nothing over.</param>
internal sealed record Remove(char Node, bool IsDead) : StepAt(Node)
{
    public override bool Applies(World world) => base.Applies(world) && world.Expected.IsWhole && world.Paused is null;

    public override async Task RunAsync(World world)
    {
        var real = world.Real;
        real.IsSpent = true;
        await world.UntilPlacedAsync();
        foreach (var subscriber in world.Subscribers.Where(subscriber => subscriber.Node == Node)) await subscriber.ConnectAsync(world, 'a');
        if (IsDead) await real[Node].StopAsync();

        // The other holders are behind for a moment after a node has gone, and the removal is refused meanwhile.
        Refusal? refusal = null;
        var removal = new { operation = "remove_node", hostname = real[Node].Address };
        await Wait.TryUntilAsync(async () => (refusal = await World.AttemptAsync(() => real['a'].DoAsync(removal))) is not { Status: 409 });
        if (refusal is not null) throw refusal;
        await real.ThrowAwayAsync(Node);
        world.Expected.Remove(Node);
        world.Published.Forget(Node);
    }

    public override IEnumerable<Step> Simpler() => IsDead ? [this with { IsDead = false }] : [];

    public override string ToString() => IsDead ? $"{Node} dies, and is removed" : $"{Node} is removed";
}
