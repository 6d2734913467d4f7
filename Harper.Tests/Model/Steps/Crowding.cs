using Harper.Core.Commit;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Model.Roads;

namespace Harper.Tests.Model.Steps;

/// <summary>Several clients add to one counter at the same time. A node may tell some of them to come back, and those have added nothing.</summary>
internal sealed record Burst(char Node, Table Table, string Key) : StepAt(Node)
{
    private const int Clients = 6;

    private Write Addition => new(Verb.Upsert, Table, Key, Json.NoValues.SetItem(Shop.Count.Name, Write.Addition(1)));

    public override bool NeedsMajority => Table == Shop.Seat;

    public override bool Applies(World world) => base.Applies(world) && !Table.IsSpread && world.Expected.Takes(Node, [Addition]);

    public override async Task RunAsync(World world)
    {
        foreach (var isTaken in await Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => TryAddAsync(world.By(Via.Operations, Node)))))
            if (isTaken) world.Expected.Apply(Node, Addition);
    }

    public override string ToString() => $"{Node}: {Clients} clients add 1 to {Table}/{Key}";

    private async Task<bool> TryAddAsync(Road road)
    {
        try
        {
            await road.WriteAsync([Addition]);
            return true;
        }
        catch (Refusal refusal) when (refusal.IsCrowded)
        {
            return false;
        }
    }
}

/// <summary>Empties a node's log, as a node does whose disk is in danger. Peers that lack a part of it then need a copy.</summary>
internal sealed record TrimLog(char Node) : StepAt(Node)
{
    /// <summary>Messages are kept nowhere but in logs.</summary>
    public override bool Applies(World world) => base.Applies(world) && !world.Published.HasAny;

    public override Task RunAsync(World world)
    {
        world.WasTrimmed = true;
        var data = world.Real[Node].Data!;
        return data.CommitAsync(new CommitRequest.TrimLog(data.LogEnd));
    }

    public override string ToString() => $"{Node} trims its whole log";
}

/// <summary>Puts a new record with an addition into a spread table. Every node then refuses the same put, whether it holds the record or not.</summary>
internal sealed record BeginCounter(char Node) : StepAt(Node)
{
    public override async Task RunAsync(World world)
    {
        var (path, body) = ($"/{Shop.Spread}/{Node}", new { count = Write.Addition(2) });
        await world.Real[Node].RestAsync("PUT", path, body);
        world.Expected.Apply(Node, new Write(Verb.Put, Shop.Spread, $"{Node}", Json.NoValues.Add(Shop.Count.Name, Json.Of(2))));
        await world.ReplicateAsync();
        foreach (var other in world.Expected.Nodes)
        {
            if ((await world.Real[other].TryRestAsync("PUT", path, body)).Status is not (400 or 409) and var status)
                throw new Difference(Law.InvalidRequestsAreRefused, $"{other} answered {status}");
        }
    }
}
