using Harper.Core.Commit;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>What a sending session has given its peer, where stored positions may not say so yet.</summary>
[WrittenBy(typeof(GivenTables))]
internal sealed record GivenState
{
    /// <summary>A copy of these tables is under way. Once the peer confirms this position, it has them.</summary>
    public (double Position, TableFilter Filter)? Giving { get; init; }

    /// <summary>The tables that were offered at all times since the peer last had all that was offered.</summary>
    public TableFilter Narrowed { get; init; } = TableFilter.All;

    /// <summary><see cref="GivenCopy.IsOwed"/> as of this connection.</summary>
    public bool OwesCopy { get; init; }

    /// <summary><see cref="GivenCopy.Dues"/> when this session last looked.</summary>
    public int Dues { get; init; }
}

/// <summary>Remembers of which tables the peer has everything. Any other table must be copied when it is offered (rule 20).</summary>
internal static class GivenTables
{
    public static void OnNamed(SendingSteps step) => step.Given = step.Given with { OwesCopy = Stored(step).IsOwed, Dues = Stored(step).Dues };

    /// <summary>Returns true when something outside this session has made a copy due since it last looked.</summary>
    public static bool NoticeDue(SendingSteps step)
    {
        if (Stored(step).Dues == step.Given.Dues) return false;
        step.Given = step.Given with { OwesCopy = true, Dues = Stored(step).Dues };
        return true;
    }

    /// <summary>The tables of which the peer has everything up to where it stands.</summary>
    public static TableFilter Before(SendingSteps step, ControlFrame.SubscriptionRequest request, TableFilter offered)
    {
        var before = step.Moment!.Value.Positions.Given.GetValueOrDefault(step.State.Named, TableFilter.All).And(step.Given.Narrowed);
        if (before.Includes(offered) || request is not { Entries: [{ IsWhole: true }, ..] }) return before;

        // The peer says that it has these tables in full. Its confirmation of a copy may be lost with a connection, but the copy is not.
        Has(step, offered);
        return offered;
    }

    /// <summary>Tables that are not offered from here on will lack data at the peer when they are offered again.</summary>
    public static void Narrow(SendingSteps step, TableFilter offered)
    {
        step.Remember(new PositionUpdate.GivesLess(step.State.Named, offered));
        step.Given = step.Given with { Narrowed = step.Given.Narrowed.And(offered) };
    }

    /// <param name="copy">Null: no copy is under way whose confirmation would count.</param>
    public static void Give(SendingSteps step, (double Position, TableFilter Filter)? copy) => step.Given = step.Given with { Giving = copy };

    /// <summary>Stores that this copy must be repeated until the peer confirms it.</summary>
    public static void Owe(SendingSteps step, double position, TableFilter offered)
    {
        step.Remember(new PositionUpdate.OwesCopy(step.State.Named, true));
        step.Given = step.Given with { OwesCopy = true, Giving = (position, offered) };
    }

    /// <summary>Returns true when the position confirms the copy that was under way.</summary>
    public static bool OnConfirmed(SendingSteps step, double position)
    {
        if (step.State is not { Phase: SendingPhase.Streaming or SendingPhase.Confirming, Given.Giving: { } giving } || !(position >= giving.Position))
            return false;
        Has(step, giving.Filter);
        if (step.Given.OwesCopy) step.Remember(new PositionUpdate.OwesCopy(step.State.Named, false));
        step.Given = step.Given with { Giving = null, OwesCopy = false };
        return true;
    }

    private static GivenCopy Stored(SendingSteps step) => step.Moment?.Positions.CopiedTo.GetValueOrDefault(step.State.Named) ?? default;

    private static void Has(SendingSteps step, TableFilter tables)
    {
        step.Remember(new PositionUpdate.Given(step.State.Named, tables));
        step.Given = step.Given with { Narrowed = TableFilter.All };
    }
}
