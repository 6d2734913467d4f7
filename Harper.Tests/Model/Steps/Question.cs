using System.Text.Json;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Roads;

namespace Harper.Tests.Model.Steps;

/// <summary>Says how an answer differs from what the model had when it was asked; null: it does not.</summary>
internal delegate string? Judge(Road road, JsonElement answer);

/// <summary>A step that only reads. It is asked on every road that can express it.</summary>
internal abstract record Question(char Node, Table Table) : StepAt(Node)
{
    public abstract Via[] Roads { get; }

    public abstract Judge Expect(ExpectedCluster expected);

    public abstract Task<JsonElement> AskAsync(Road road);

    /// <summary>SQL has the most plans, so it is asked once more as after a start: without the surveys and columns that earlier questions have left.</summary>
    public override async Task RunAsync(World world)
    {
        var roads = Roads;
        foreach (var via in roads) await CheckAsync(world, via);
        world.Real[Node].ForgetWhatSearchesLearnt(Table);
        await CheckAsync(world, roads.Contains(Via.Sql) ? Via.Sql : roads[0]);
    }

    public async Task CheckAsync(World world, Via via)
    {
        var (road, answer) = (world.By(via, Node), Json.Null);
        if (!await World.DemandAsync(async () => answer = await AskAsync(road), Table)) return;
        if (Expect(world.Expected)(road, answer) is { } difference) throw new Difference(Law.RoadsAgree, $"by {via}: {difference}");
    }
}

/// <summary>Starts the node anew, and asks before anything else does.</summary>
/// <param name="First">Chooses the road that is asked first.</param>
internal sealed record AfterStart(Question Question, int First) : StepAt(Question.Node)
{
    public override bool Applies(World world) => base.Applies(world) && world.Expected.IsWhole && world.Paused is null;

    public override async Task RunAsync(World world)
    {
        await new Stop(Node).RunAsync(world);
        await new Heal().RunAsync(world);
        await Question.CheckAsync(world, Question.Roads[First % Question.Roads.Length]);
        await Question.RunAsync(world);
        await world.UntilPlacedAsync();
    }

    public override IEnumerable<Step> Simpler() => [Question, .. Question.Simpler().Select(simpler => this with { Question = (Question)simpler })];

    public override string ToString() => $"{Question}, right after a start";
}

/// <summary>Asks again and again while a write is made and replicated. Each answer is that of before or that of after, and none goes back.</summary>
internal sealed record Meanwhile(Question Question, Commit Commit) : StepAt(Question.Node)
{
    private const int MostAnswersOfRoad = 6;

    public override bool NeedsMajority => Commit.NeedsMajority;

    /// <summary>A search of a spread table can show a part of a transaction, and a record that changes its replicas may be in two forms.</summary>
    public override bool Applies(World world) => base.Applies(world) && Commit.Applies(world)
        && (!Question.Table.IsSpread || (Question.Table == Shop.Spread && Commit.Writes is [_] && world.Expected.IsWhole))
        && (!NeedsMajority || world.Expected.HasMajority(Commit.Node));

    public override async Task RunAsync(World world)
    {
        var before = Question.Expect(world.Expected);
        var writing = WriteAsync();

        // A spread table has no snapshot, so a sub-select may see the record before the write, and the statement around it after.
        var query = Question switch { Search search => search.Query, Count count => count.Query, Summarize summary => summary.Query, _ => null };
        var roads = Question.Roads.Where(via => !(Question.Table.IsSpread && query is not null && SqlNesting.Nests(query) && via == Via.Sql));
        var asking = Task.WhenAll(roads.Select(via => AnswersAsync(via, world.By(via, Node), writing)));
        await Task.WhenAll(writing, asking);
        var after = Question.Expect(world.Expected);
        foreach (var (via, road, answers) in await asking)
        {
            // Without a session, the next answer may come from a replica that is further behind.
            var later = Question.Table.IsSpread
                ? answers.Where(answer => before(road, answer) is not null) : answers.SkipWhile(answer => before(road, answer) is null);
            if (later.Select(answer => after(road, answer)).FirstOrDefault(IsSome) is { } difference)
                throw new Difference(Law.RoadsAgree, $"by {via}, neither as before the write nor as after it: {difference}");
        }

        async Task WriteAsync()
        {
            if (NeedsMajority) await world.Real[Commit.Node].UntilCurrentAsync();
            await Commit.RunAsync(world);
            await world.ReplicateAsync();
        }

        static bool IsSome(string? difference) => difference is not null;
    }

    public override IEnumerable<Step> Simpler() =>
    [
        .. Question.Simpler().Select(simpler => this with { Question = (Question)simpler }),
        .. Commit.Simpler().Select(simpler => this with { Commit = (Commit)simpler }),
    ];

    public override string ToString() => $"{Question}, while {Commit}";

    private async Task<(Via, Road, List<JsonElement>)> AnswersAsync(Via via, Road road, Task until)
    {
        List<JsonElement> answers = [];
        do answers.Add(await Question.AskAsync(road));
        while (!until.IsCompleted && answers.Count < MostAnswersOfRoad);
        return (via, road, answers);
    }
}
