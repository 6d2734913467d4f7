using Harper.Tests.Postgres;

namespace Harper.Tests.Model.Steps;

/// <summary>Calls a function that notifies and then writes a parent of the <see cref="Family"/>. A broken constraint undoes both.</summary>
internal sealed record CallAndNotify(char Node, char Listener, int Parent, int Code) : StepAt(Node)
{
    private const string Declaration = $"""
        CREATE OR REPLACE FUNCTION recode(parent int, wanted int) RETURNS void LANGUAGE plpgsql AS $$
        BEGIN
          PERFORM pg_notify('recoded', parent::text);
          UPDATE {Family.Parents} SET code = wanted WHERE id = parent;
          IF NOT FOUND THEN INSERT INTO {Family.Parents} VALUES (parent, wanted); END IF;
        END $$
        """;

    public override bool NeedsMajority => true;

    public override async Task RunAsync(World world)
    {
        var (node, other) = (world.Real[Node], world.Real[Listener]);
        var family = world.Family ??= await Family.DeclareAsync(node);
        await Family.AskAsync(other, Declaration);
        using var listener = await PgProbe.LogInAsync(other.Address);
        await listener.AskAsync("LISTEN recoded");
        var refusal = await World.AttemptAsync(() => Family.AskAsync(node, $"SELECT recode({Parent}, {Code})"));
        if (family.TryWrite(Family.Parents, new Kin(Parent, Code), isDeleted: false) != refusal is null)
            throw new Difference(Law.ConstraintsHold, refusal is null ? "a function has broken a constraint" : $"it was refused: {refusal.Answer}");

        // Notifications arrive in commit order, so the last one shows that no other is still to come.
        await Family.AskAsync(node, "DROP FUNCTION recode; NOTIFY recoded, 'end'");
        string[] payloads = refusal is null ? [$"{Parent}", "end"] : ["end"];
        foreach (var payload in payloads)
        {
            var heard = await listener.ReceiveAsync();
            if (heard != $"notification other recoded={payload}") throw new Difference(Law.NotificationsFollowCommits, $"expected {payload}, but got {heard}");
            if (await family.DifferenceAtAsync(other) is { } difference) throw new Difference(Law.NotificationsFollowCommits, difference);
        }
    }

    public override string ToString() => $"{Node}: a function gives parent {Parent} the code {Code}, and notifies {Listener}";
}
