using System.Text.Json;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Model.Roads;
using Harper.Tests.Support;

namespace Harper.Tests.Model.Steps;

/// <summary>A write by the operations API while all nodes reach each other. A question to a node that is away would wait for its deadline.</summary>
internal abstract record WriteAmongAll(char Node, Write Write) : StepAt(Node)
{
    private static readonly string[] Everything = ["*"];

    public override bool NeedsMajority => Write.Table == Shop.Seat;

    public override bool Applies(World world) => base.Applies(world) && world.Expected.IsWhole && !world.IsStalled;

    protected static Write Draw(Dice dice) =>
        dice.Table() is var table && dice.Write(table, dice.Key(table)) is { Verb: not Verb.Put } write ? write : Draw(dice);

    protected object Transaction(World world, params object[] before) =>
        new { operation = "transaction", operations = before.Append(((OperationsRoad)world.By(Via.Operations, Node)).Operation(Write)) };

    protected object Read() =>
        new { operation = "search_by_id", table = Write.Table.Name, ids = new[] { Write.Table.Key(Write.Key!) }, select = Everything, versions = true };
}

/// <summary>A caller writes, repeats the write on another node as if the answer were lost, and reads there at once with its session.</summary>
internal sealed record WriteAndMove(char Node, Write Write, char Other) : WriteAmongAll(Node, Write)
{
    public static WriteAndMove DrawStep(Dice dice) => new(dice.Node(), Draw(dice), dice.Node());

    public override bool Applies(World world) =>
        base.Applies(world) && world.Expected.Runs(Other) && world.Expected.Takes(Node, [Write], deletesMustFind: true);

    public override async Task RunAsync(World world)
    {
        var (operation, other) = (Transaction(world), world.Real[Other]);
        var name = ("X-Harper-Request", $"{DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()}-{Guid.NewGuid():N}");
        var first = await world.Real[Node].ExchangeAsync("/", operation, name);

        // A busy machine makes a request late, a tiny queue may be full, and the holders of a spread table may be out of reach.
        var refusal = first.Status == 200 ? null : new Refusal(first.Status, Write.ToString(), first.Body);
        if (refusal is { Status: 408 } or { IsCrowded: true } || (first.Status == 502 && Write.Table.IsSpread)) return;
        if (refusal is not null) throw refusal;
        world.Expected.Apply(Node, Write);

        var read = first;
        await Wait.UntilAsync(
            async () => (read = await other.ExchangeAsync("/", Read(), ("X-Harper-Session", first.Session))).Status != 503, $"{Other} catches up");
        var expected = world.Expected.Search(Node, new Query(Write.Table)).Where(record => record.Key == Write.Key).ToDictionary();
        if (read.Status == 200 && World.Compare(world.By(Via.Operations, Other), expected, Records(read.Body)) is { } difference)
            throw new Difference(Law.SessionsSeeTheirWrites, $"on {Other}: {difference}");

        // The audit at the end finds an addition that has counted twice.
        var repeat = await other.ExchangeAsync("/repeat", operation, name);
        if (repeat.Outcome == "replayed" ? !JsonElement.DeepEquals(JsonElement.Parse(repeat.Body), JsonElement.Parse(first.Body)) : Other == Node)
            throw new Difference(Law.WritesCountOnce, $"the repeat got {repeat.Body} instead of {first.Body}");
    }

    public override string ToString() => $"{Node}: {Write}, then {Other}: read it with the session, and repeat it";

    private static IEnumerable<JsonElement> Records(string answer) => JsonElement.Parse(answer).EnumerateArray().Select(found => found.GetProperty("record"));
}

/// <summary>Reads the version of a record on one node, and writes under that version on another. A step may come in between.</summary>
internal sealed record WriteIfUnchanged(char Node, Write Write, char Reader, Step? Between) : WriteAmongAll(Node, Write)
{
    public static WriteIfUnchanged DrawStep(Dice dice)
    {
        var (node, write) = (dice.Node(), Draw(dice));
        var between = dice.OneIn(2) ? dice.Commit(dice.Write(write.Table, write.Key)) : null;
        return new(node, write, dice.Node(), between is null ? null : between with { Node = node });
    }

    public override bool Applies(World world) => base.Applies(world) && world.Expected.Runs(Reader) && Between?.Applies(world) != false;

    public override async Task RunAsync(World world)
    {
        var (found, before) = (Json.Null, Values(world));
        if (!await World.DemandAsync(async () => found = await world.Real[Reader].DoAsync(Read()), Write.Table)) return;
        if (Between is not null) await Between.RunAsync(world);
        var version = found.GetArrayLength() == 0 ? null : found[0].GetProperty("version").GetString();
        var check = new { operation = "check", table = Write.Table.Name, id = Write.Table.Key(Write.Key!), version };
        var isValid = world.Expected.Takes(Node, [Write], deletesMustFind: true);
        var refusal = await World.AttemptAsync(() => world.Real[Node].DoAsync(Transaction(world, check)), Write.Table);

        // A write of the same values may still change the version, by the time of the update.
        if (refusal is { Status: not 502 } && isValid && Between is null) throw refusal;
        if (refusal is not null) return;
        if (!isValid || !JsonElement.DeepEquals(before, Values(world))) throw new Difference(Law.InvalidRequestsAreRefused, $"{Node} took it");
        world.Expected.Apply(Node, Write);
    }

    public override IEnumerable<Step> Simpler() => Between is null ? [] : [this with { Between = null }];

    public override string ToString() => $"{Reader}: Read the version{(Between is null ? "" : $", then {Between}")}, then {Node}: {Write} if it is unchanged";

    private JsonElement Values(World world) => Json.Of(world.Expected.Get(Node, Write.Table, Write.Key!));
}
