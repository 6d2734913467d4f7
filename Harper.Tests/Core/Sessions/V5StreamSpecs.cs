using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Sessions;
using Harper.Core.Wire.Control;
using Xunit;
using static Harper.Tests.Core.Sessions.SessionScenes;

namespace Harper.Tests.Core.Sessions;

/// <summary>Proves rules 13 and 15 towards v5: where its stream begins, and where it begins anew on the socket that is kept.</summary>
public sealed class V5StreamSpecs
{
    private static readonly SendingEvent Gap = new SendingEvent.StreamBroken("trimmed") { IsGap = true };

    private SendingState _state = SendingState.Start(new SendingContext(Self, Ours, Peer, DatabaseName.Data, true, true, TableFilter.All));
    private ReplicationPositions _positions = WithHistory with { Confirmed = Vector((Peer, Now - 500)), Through = Vector((Self, Now)) };

    [Fact]
    public void A_gap_should_be_answered_with_a_copy_on_the_same_socket_until_that_does_not_help()
    {
        Ask(Now - 500);
        _positions = _positions with { Floor = Vector((Self, Now - 100)) };
        for (var gap = 0; gap < 3; gap++) Assert.IsType<SendingEffect.Copy>(On(Gap));
        Assert.IsType<SendingEffect.Close>(On(Gap));
    }

    [Fact]
    public void A_v5_that_was_set_back_should_be_served_anew_from_what_it_has_confirmed_since()
    {
        Ask(Now - 900);
        Hear(new ControlFrame.CommittedUpdate(Now - 800));
        Assert.Equal(Now - 800, PlanOf(On(Gap)).After);
    }

    [Fact]
    public void An_included_origin_should_be_read_again_without_own_changes_also_when_another_edit_follows()
    {
        Ask(Now - 500);
        Hear(new ControlFrame.CommittedUpdate(Now));
        var plan = PlanOf(Hear(new ControlFrame.SubscriptionUpdate([], [Third])));
        Assert.Equal((Now - 500, Now), (plan.After, plan.Starts[Self]));
        Assert.Equal(Now - 500, PlanOf(Hear(new ControlFrame.SubscriptionUpdate([new NodeName("new")], []))).After);
    }

    [Fact]
    public void A_start_time_of_its_operator_should_not_pass_for_lost_writes() => Assert.Equal(Now - 500, PlanOf(Ask(Now + 60_000)).After);

    [Fact]
    public void A_copy_should_wait_for_the_one_that_merges_the_rows_of_v5_here()
    {
        _positions = _positions with { Copy = new CopyCursor(Peer, Incarnations.OfOriginal, Vector(), Now, null, default, 0, 0, Merging: true) };
        Ask(0);
        Assert.Null(On(SendingEvent.Tick.Instance));
        _positions = _positions with { Copy = null };
        Assert.IsType<SendingEffect.Copy>(On(SendingEvent.Tick.Instance));
    }

    [Fact]
    public void A_copy_that_v5_did_not_ask_for_should_outlive_requests_until_it_is_confirmed()
    {
        Ask(Now - 500);
        On(SendingEvent.CopyAsked.Instance);
        var start = Assert.IsType<SendingEffect.Copy>(Ask(Now - 500)).Plan.StartPosition;
        On(SendingEvent.CopySent.Instance);
        Assert.Equal(new SendingEffect.AskConfirmation(start), On(SendingEvent.Tick.Instance));
        Hear(new ControlFrame.CommittedUpdate(start));
        Assert.IsType<SendingEffect.Stream>(Ask(start));
    }

    private static SendPlan PlanOf(SendingEffect? effect) => Assert.IsType<SendingEffect.Stream>(effect).Plan;

    private SendingEffect? Ask(double start)
    {
        Hear(OriginalNamed(Peer) with { V5 = new V5Capabilities(true, null) });
        return Hear(new ControlFrame.SubscriptionRequest([new SubscriptionEntry(Self, start)], [Peer, Third], new byte[] { 1 }));
    }

    private SendingEffect? Hear(ControlFrame frame) => On(new SendingEvent.FrameReceived(frame));

    /// <summary>A copy that waits for a new head gets it, and begins with the next tick.</summary>
    private SendingEffect? On(SendingEvent happened)
    {
        (_state, var effects) = _state.On(happened, At(_positions), Now);
        if (effects.Any(effect => effect is SendingEffect.Commit { Request: CommitRequest.Positions { Updates: [PositionUpdate.NewHead] } }))
        {
            _positions = _positions with { Head = Math.BitIncrement(_positions.Head) };
            return On(SendingEvent.Tick.Instance);
        }

        return effects.IsEmpty ? null : effects[^1];
    }
}
