using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Steps;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Model;

/// <summary>The histories of the model, with an edge that reads and writes between their steps.</summary>
public sealed class FilterModelSpecs(Searcher searcher) : IClassFixture<Searcher>
{
    private static readonly int Rounds = int.TryParse(Environment.GetEnvironmentVariable("HARPER_MODEL_EDGES"), out var asked) ? asked : LongRun.Scale(1, 300);

    [Theory]
    [InlineData(6, "counters", "transactions")]
    [InlineData(4, "crossing writes", "expiry")]
    [InlineData(1, "cuts", "counters")]
    public async Task An_edge_should_have_its_records_and_no_others_in_any_history(int histories, params string[] features)
    {
        for (var seed = 0; seed < Rounds * histories; seed++)
        {
            var dice = new Dice(seed) { Fields = { Shop.Open, Shop.Count, Shop.Name } };
            var history = Feature.History(seed, [.. features, "open records"]);
            var tables = history.OfType<Commit>().SelectMany(commit => commit.Writes).Select(write => write.Table).Intersect(Shop.Filtered).ToArray();
            List<Step> steps = [new EdgeJoins()];

            // An agreed table must flow between all nodes, and the edge has no link with c.
            foreach (var step in history.Where(step => step is not (Join or StepAt { NeedsMajority: true })))
            {
                steps.Add(step);
                if (tables.Length > 0 && dice.OneIn(2) && EdgeWrites.Draw(dice, dice.Pick(tables)) is { } write) steps.Add(write);
                if (dice.OneIn(3)) steps.Add(new EdgeReads());
            }

            if (await searcher.SearchAsync([.. steps, new Heal(), new EdgeReads()]) is { } story) Assert.Fail($"Seed {seed}:\n{story}");
        }
    }
}
