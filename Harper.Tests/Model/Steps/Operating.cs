using System.Text.Json;
using Harper.Core.Commit;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Support;

namespace Harper.Tests.Model.Steps;

/// <summary>Breaks the sockets between a node and all others. Its users still reach it.</summary>
internal sealed record CutOff(char Node) : StepAt(Node)
{
    public override bool Applies(World world) => base.Applies(world) && world.Paused is null;

    public override async Task RunAsync(World world)
    {
        // Its client may have seen a version in which the node has no share. If the cut kept that from the node, the session would rightly get 503.
        var known = world.Expected.ReachedBy(Node).SelectMany(each => world.Real[each].Data!.Engine.Positions.Through).ToList();
        await Wait.UntilAsync(
            () => known.TrueForAll(origin => world.Real[Node].Data!.Engine.Positions.Through.GetValueOrDefault(origin.Key) >= origin.Value),
            $"{Node} has heard of all versions");
        foreach (var other in world.Expected.Nodes) world.Real.Links.Cut(world.Real[Node].Address, world.Real[other].Address);
        world.Expected.CutOff.Add(Node);
    }

    public override string ToString() => $"{Node} is cut off";
}

/// <summary>Holds up all traffic between the nodes, so that writes cross without the wait for a new socket.</summary>
internal sealed record Stall : Step
{
    public override bool Applies(World world) => !world.IsStalled;

    public override Task RunAsync(World world)
    {
        world.Real.Links.HoldAfter(0);
        world.IsStalled = true;
        world.Expected.CutOff.UnionWith(world.Expected.Nodes);
        return Task.CompletedTask;
    }

    public override string ToString() => "the network stalls";
}

/// <summary>The third node relays meanwhile, so all nodes go on knowing the same. It must stay in reach for that.</summary>
internal sealed record Pause(char Node, char Peer) : StepAt(Node)
{
    public override bool Applies(World world) =>
        base.Applies(world) && Peer != Node && world.Expected.Runs(Peer) && world.Expected.IsWhole && world.Paused is null
        && world.Expected.Voters.Count() > 2 && Node != RealCluster.Leaf && Peer != RealCluster.Leaf;

    public override Task RunAsync(World world) => SendAsync(world, "pause_link", this);

    public Task ResumeAsync(World world) => SendAsync(world, "resume_link", null);

    public override string ToString() => $"{Node} pauses its link with {Peer}";

    private Task<JsonElement> SendAsync(World world, string operation, Pause? paused)
    {
        world.Paused = paused;
        return world.Real[Node].DoAsync(new { operation, hostname = world.Real[Peer].Address });
    }
}

internal sealed record Stop(char Node) : StepAt(Node)
{
    public override bool Applies(World world) => base.Applies(world) && world.Paused is null;

    public override async Task RunAsync(World world)
    {
        foreach (var subscriber in world.Subscribers.Where(subscriber => subscriber.Node == Node)) await subscriber.DisposeAsync();
        await world.Real[Node].StopAsync();
        world.Expected.Stopped.Add(Node);
    }

    public override string ToString() => $"{Node} stops";
}

/// <summary>Mends the network, ends a pause, and starts the nodes that were stopped.</summary>
internal sealed record Heal : Step
{
    public override async Task RunAsync(World world)
    {
        var (expected, real) = (world.Expected, world.Real);
        foreach (var node in expected.CutOff)
            foreach (var other in expected.Nodes) real.Links.Mend(real[node].Address, real[other].Address);
        expected.CutOff.Clear();
        real.Links.Release();
        world.IsStalled = false;
        foreach (var node in expected.Stopped) await real[node].StartAsync();
        expected.Stopped.Clear();
        if (world.Paused is { } pause) await pause.ResumeAsync(world);
    }

    public override string ToString() => "all nodes run and reach each other";
}

internal sealed record Deploy(char Node, Release Release) : StepAt(Node)
{
    /// <summary>A deployment waits for the answers of the peers whose sockets are open.</summary>
    public override bool Applies(World world) => base.Applies(world) && !world.IsStalled;

    public override async Task RunAsync(World world)
    {
        await RealCluster.DeployAsync(world.Real[Node], Release);
        world.Expected.Deploy(Node, Release);
    }

    public override string ToString() => $"{Node}: Deploy {Release}";
}

/// <summary>No sum of these steps comes near a time of expiry, so the seconds that a history really takes do not count.</summary>
/// <param name="Sweeps">The nodes then look for expired records, as their timers do at intervals. That must change no answer.</param>
internal sealed record TimePasses(bool Sweeps) : Step
{
    private const int Seconds = 700;

    public override async Task RunAsync(World world)
    {
        world.Real.Clock.Move(TimeSpan.FromSeconds(Seconds));
        world.Expected.Now += Seconds;
        foreach (var node in world.Expected.Nodes.Where(world.Expected.Runs))
        {
            foreach (var table in world.Expected.Tables)
            {
                if (Sweeps) await world.Real[node].Data!.CommitAsync(new CommitRequest.Evict(new(table.Name), 1000));
                await world.CompareTableAsync(Law.RoadsAgree, node, table);
            }
        }
    }

    public override IEnumerable<Step> Simpler() => Sweeps ? [new TimePasses(Sweeps: false)] : [];

    public override string ToString() => $"{Seconds} s pass{(Sweeps ? ", and the nodes look for expired records" : "")}";
}

/// <summary>Gives the nodes time to drop the values that they need not hold. Some records stay everywhere, so the wait may be in vain.</summary>
internal sealed record ValuesMove(char Node) : StepAt(Node)
{
    public override Task RunAsync(World world) => Wait.TryUntilAsync(
        async () =>
        {
            var status = await world.Real[Node].DoAsync(new { operation = "residency_status", table = Shop.Spread.Name, exact_count = true });
            return status.GetProperty("tables")[0].GetProperty("held").GetInt32() < world.Expected.Search(Node, new Query(Shop.Spread)).Count;
        },
        seconds: 2);

    public override string ToString() => $"{Node} gives up what it need not hold";
}
