using System.Text.Json;
using Harper.Core.Identity;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Roads;
using Harper.Tests.Support;

namespace Harper.Tests.Model.Steps;

/// <summary>A node that gets and gives only the open records of some tables, with a and b as its hubs. It stays for later histories.</summary>
internal sealed record EdgeJoins : Step
{
    /// <summary>Lets the edge read and write between the steps of a history.</summary>
    public static List<Step> Among(Dice dice, List<Step> history)
    {
        var tables = dice.Tables.Intersect(Shop.Filtered).ToArray();
        List<Step> steps = [new EdgeJoins()];
        foreach (var step in history)
        {
            steps.Add(step is UseLock use && dice.OneIn(2) ? use with { IsByEdge = true } : step);
            if (tables.Length > 0 && dice.OneIn(2) && EdgeWrites.Draw(dice, dice.Pick(tables)) is { } write) steps.Add(write);
            if (dice.OneIn(3)) steps.Add(new EdgeReads());
        }
        return [.. steps, new Heal(), new EdgeReads()];
    }

    public override bool Applies(World world) => world.Real.Edge is null && world.Expected.IsWhole;

    public override Task RunAsync(World world) => world.Real.AddEdgeAsync();

    public override string ToString() => "an edge joins";
}

/// <summary>A step at the edge. Its two hubs must agree, since the model does not say which of them it follows.</summary>
internal abstract record EdgeStep : Step
{
    public override bool Applies(World world) => world.Real.Edge is not null && world.Expected.IsWhole;

    protected static bool IsOpen(RecordValues values) => values.Member(Shop.Open.Name).ValueKind == JsonValueKind.True;

    protected static async Task CompareAsync(World world, Table table)
    {
        var (road, difference) = (Via.Operations.To(world.Real.Edge!, world.Start), (string?)null);
        var own = world.Expected.Search('a', new Query(table)).Where(record => IsOpen(record.Value)).ToDictionary();
        async Task<bool> IsEqualAsync() => (difference = World.Compare(road, own, (await road.SearchAsync(new Query(table))).EnumerateArray())) is null;
        if (!await Wait.TryUntilAsync(IsEqualAsync, world.Patience)) throw new Difference(Law.EdgesHaveTheirRows, $"{table}: {difference}");
    }
}

internal sealed record EdgeReads : EdgeStep
{
    public override async Task RunAsync(World world)
    {
        foreach (var table in world.Expected.Tables.Intersect(Shop.Filtered)) await CompareAsync(world, table);
    }

    public override string ToString() => "the edge reads its records";
}

/// <summary>Changes a record of the edge, which may give it away, or makes one for it. To the model that is a write at a hub.</summary>
internal sealed record EdgeWrites(Via Via, Write Write) : EdgeStep
{
    public override char? AsksLeaderFrom => Write.Table == Shop.Seat ? 'a' : null;

    public static EdgeWrites? Draw(Dice dice, Table table)
    {
        var write = dice.Write(table, dice.Key(table));
        if (write.Verb != Verb.Delete && !dice.OneIn(3)) write = write with { Values = write.Values.SetItem(Shop.Open.Name, Json.Of(true)) };
        return dice.Via(road => road.Reaches(table) && road.Expresses([write])) is { } via ? new(via, write) : null;
    }

    public override bool Applies(World world) => base.Applies(world) && IsOpen(world.Expected.Get('a', Write.Table, Write.Key!) ?? Write.Values)
        && world.Expected.Takes('a', [Write]);

    public override async Task RunAsync(World world)
    {
        var edge = world.Real.Edge!;
        await world.Real.UntilEdgeHasAllAsync();
        await CompareAsync(world, Write.Table);
        if (AsksLeaderFrom is not null) await edge.UntilCurrentAsync();
        await Via.To(edge, world.Start).WriteAsync([Write]);
        world.Expected.Apply('a', Write);
        var (origin, written) = (new NodeName(edge.Address), edge.Data!.Engine.Positions.Through);
        bool HasIt(char hub) => world.Real[hub].Data!.Engine.Positions.Through.GetValueOrDefault(origin) >= written.GetValueOrDefault(origin);
        if (!await Wait.TryUntilAsync(() => Task.FromResult(HasIt('a') && HasIt('b')), world.Patience))
            throw new Difference(Law.NodesEndEqual, "a hub lacks the write of the edge");
    }

    public override IEnumerable<Step> Simpler() => Write.Values.Keys.Select(name => Write with { Values = Write.Values.Remove(name) })
        .Where(write => Vias.That(road => road.Expresses([write])).Contains(Via)).Select(write => this with { Write = write });

    public override string ToString() => $"the edge, by {Via}: {Write}";
}
