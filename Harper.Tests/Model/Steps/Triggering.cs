using Harper.Tests.Model.Roads;
using Harper.Tests.Postgres;

namespace Harper.Tests.Model.Steps;

/// <summary>Deletes a parent of the <see cref="Family"/> while its children have a trigger. The cascade fires that, or the delete is refused.</summary>
internal sealed record DeleteUnderTrigger(char Node, Via Road, int Parent) : StepAt(Node)
{
    private const string Declaration = $"""
        CREATE TABLE departed (id int);
        CREATE FUNCTION depart() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO departed VALUES (OLD.id); RETURN OLD; END $$;
        CREATE TRIGGER depart AFTER DELETE ON {Family.Children} FOR EACH ROW EXECUTE FUNCTION depart()
        """;

    public override bool NeedsMajority => true;

    public override async Task RunAsync(World world)
    {
        var node = world.Real[Node];
        var family = world.Family ??= await Family.DeclareAsync(node);
        if (!family.Has(Family.Parents, Parent)) return;
        await Family.AskAsync(node, Declaration);
        var (children, delete) = (family.ChildrenOf(Parent), new WriteKin(Node, Road, Family.Parents, new Kin(Parent, null), IsDeleted: true));
        var refusal = await World.AttemptAsync(() => delete.SendAsync(node, exists: true));
        if (refusal is null != (Road == Via.Postgres || children is []))
            throw new Difference(Law.TriggersFireOnce, refusal is null ? "a write has bypassed a trigger" : $"it was refused: {refusal.Answer}");
        if (refusal is null) family.TryWrite(Family.Parents, delete.Row, isDeleted: true);

        using var probe = await PgProbe.LogInAsync(node.Address);
        var (expected, fired) = (string.Join("; ", refusal is null ? children : []), await probe.RowsAsync("TABLE departed ORDER BY id"));
        await Family.AskAsync(node, "DROP FUNCTION depart CASCADE; DROP TABLE departed");
        if (fired != expected) throw new Difference(Law.TriggersFireOnce, $"expected calls for [{expected}], but saw [{fired}]");
        if (await family.DifferenceAtAsync(node) is { } difference) throw new Difference(Law.ConstraintsHold, difference);
    }

    public override string ToString() => $"{Node}, by {Road}: delete parent {Parent}, whose children have a trigger";
}
