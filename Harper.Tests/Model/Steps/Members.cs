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
        await world.Real.UntilRoutedAsync(Expected.Shop.Tables, isProven: true);
        world.Expected.AddLeaf(RealCluster.Leaf, RealCluster.Hubs);
    }

    public override string ToString() => $"the leaf {RealCluster.Leaf} joins";
}

/// <summary>An operator removes a node, and throws its folder away.</summary>
/// <param name="IsDead">The node has stopped before, so that it can hand nothing over.</param>
internal sealed record Remove(char Node, bool IsDead) : StepAt(Node)
{
    /// <summary>Writes that the node gets just before and while it drains. Each must be refused, or reach all nodes.</summary>
    public Commit[] Meanwhile { get; init; } = [];

    /// <summary>The node stops and starts in the middle of that drain.</summary>
    public bool Restarts { get; init; }

    public override bool Applies(World world) => base.Applies(world) && world.Expected.IsWhole && world.Paused is null;

    public override async Task RunAsync(World world)
    {
        var real = world.Real;
        real.IsSpent = true;
        await world.UntilPlacedAsync();
        foreach (var subscriber in world.Subscribers.Where(subscriber => subscriber.Node == Node)) await subscriber.ConnectAsync(world, 'a');
        if (IsDead) await real[Node].StopAsync();
        else if (Meanwhile.Length > 0) await DrainUnderWritesAsync(world);

        // The other holders are behind for a moment after a node has gone, and the removal is refused meanwhile.
        Refusal? refusal = null;
        var removal = new { operation = "remove_node", hostname = real[Node].Address };
        await Wait.TryUntilAsync(async () => (refusal = await World.AttemptAsync(() => real['a'].DoAsync(removal))) is not { Status: 409 });
        if (refusal is not null) throw refusal;
        await real.ThrowAwayAsync(Node);
        world.Expected.Remove(Node);
        world.Published.Forget(Node);
    }

    public override IEnumerable<Step> Simpler() => IsDead ? [this with { IsDead = false }]
        : Meanwhile.Select(left => this with { Meanwhile = [.. Meanwhile.Where(other => !ReferenceEquals(other, left))] });

    public override string ToString() =>
        IsDead ? $"{Node} dies, and is removed"
        : $"{Node} is removed{(Restarts ? " across a restart" : "")}{string.Concat(Meanwhile.Select(commit => $", while {commit}"))}";

    /// <summary>The links stand still at first, so the writes are on this node alone when its removal is asked for.</summary>
    private async Task DrainUnderWritesAsync(World world)
    {
        var node = world.Real[Node];
        await node.DoAsync(new { operation = "pause_link", hostname = "*" });
        foreach (var commit in Meanwhile[..^1]) await WriteAsync(commit);
        await Task.WhenAll(
            World.AttemptAsync(() => world.Real['a'].DoAsync(new { operation = "remove_node", hostname = node.Address, wait = 0 })), WriteAsync(Meanwhile[^1]));
        if (Restarts)
        {
            await node.StopAsync();
            await node.StartAsync();
        }

        await World.AttemptAsync(() => node.DoAsync(new { operation = "resume_link", hostname = "*" }));
        world.Expected.Replicate();

        async Task WriteAsync(Commit commit)
        {
            try
            {
                if (commit.Applies(world)) await commit.RunAsync(world);
            }
            catch (Refusal refusal) when (refusal.Answer.Contains("is draining", StringComparison.Ordinal))
            {
                // The model has not taken it either.
            }

            world.Real.Clock.Move(TimeSpan.FromMilliseconds(1));
        }
    }
}
