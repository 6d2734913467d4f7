using Harper.Core;
using Harper.Tests.Model.Real;
using Harper.Tests.Model.Roads;
using Harper.Tests.Postgres;

namespace Harper.Tests.Model.Steps;

/// <summary>One transaction that changes all rows of the <see cref="Family"/> through write intents, with cascades and a savepoint.</summary>
internal sealed record WriteLarge(char Node, int BatchRows, bool RollsBack) : StepAt(Node)
{
    private const string Writes = $"""
        BEGIN; UPDATE {Family.Parents} SET code = 4 - code;
        SAVEPOINT kept; DELETE FROM {Family.Parents}; ROLLBACK TO kept;
        UPDATE {Family.Children} SET age = 3 - age
        """;

    public override bool NeedsMajority => true;

    public static WriteLarge Draw(Dice dice) => new(dice.Node(), dice.Pick(1, 2), dice.OneIn(4));

    public override async Task RunAsync(World world)
    {
        var node = world.Real[Node];
        var family = world.Family ??= await Family.DeclareAsync(node);
        using var probe = await PgProbe.LogInAsync(node.Address);
        var usual = Thresholds.Trial;
        var lowered = new Dictionary<Threshold, int> { [Threshold.BufferedWrites] = 0, [Threshold.IntentBatch] = BatchRows };
        if (world.Real.HasProcessToItself) Thresholds.Trial = new TinyThresholds(lowered);
        try
        {
            await PostgresRoad.AskAsync(probe, Writes);
            await CompareAsync();
            await PostgresRoad.AskAsync(probe, RollsBack ? "ROLLBACK" : "COMMIT");
        }
        finally
        {
            if (world.Real.HasProcessToItself) Thresholds.Trial = usual;
        }

        if (!RollsBack) family.ChangeAll(row => row with { Code = 4 - row.Code, Age = 3 - row.Age });
        await CompareAsync();

        async Task CompareAsync()
        {
            if (await family.DifferenceAtAsync(node) is { } difference) throw new Difference(Law.ConstraintsHold, difference);
        }
    }

    public override string ToString() => $"{Node}: a large transaction in batches of {BatchRows}, which {(RollsBack ? "rolls back" : "commits")}";
}
