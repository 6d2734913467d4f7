using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Sessions;
using Harper.Core.Wire.Control;
using Xunit;
using static Harper.Tests.Core.Sessions.SessionScenes;

namespace Harper.Tests.Core.Sessions;

/// <summary>Proves rule 22 towards v5, which takes a copied row whole or not at all: the row must hold what v5 wrote while the two were apart.</summary>
public sealed class V5CopySpecs
{
    private SendingState _state = SendingState.Start(new SendingContext(Self, Ours, Peer, DatabaseName.Data, true, true, TableFilter.All));
    private bool _hasMet = true;

    [Theory]
    [InlineData(false, 5_000)]
    [InlineData(true, 30_000)]
    public void A_copy_should_wait_until_older_changes_stop_and_for_a_while_for_members_that_are_apart(bool isApart, double after)
    {
        On(new SendingEvent.ReachChanged(isApart), 0, Now - 900);
        On(new SendingEvent.FrameReceived(OriginalNamed(Peer) with { V5 = new V5Capabilities(true, null) }), 0, Now - 900);
        var asked = On(new SendingEvent.FrameReceived(new ControlFrame.SubscriptionRequest([new SubscriptionEntry(Self, 0, true, [])], [Peer], new byte[] { 1 })), 0, Now - 900);
        Assert.IsType<ControlFrame.DbSchema>(Assert.IsType<SendingEffect.Send>(Assert.Single(asked)).Frame);
        Assert.Empty(On(SendingEvent.Tick.Instance, 2_000, Now + 1));
        Assert.Empty(On(SendingEvent.Tick.Instance, isApart ? 20_000 : 4_000, Now + 2));

        Assert.Single(On(SendingEvent.Tick.Instance, after, Now + 3).OfType<SendingEffect.Copy>());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_first_copy_should_wait_for_the_one_from_v5_to_begin_unless_v5_has_no_tables(bool hasTables)
    {
        _hasMet = false;
        On(new SendingEvent.FrameReceived(hasTables ? V5Named(Peer) : V5Named(Peer) with { Tables = [] }), 0, 0);
        var asked = On(new SendingEvent.FrameReceived(new ControlFrame.SubscriptionRequest([new SubscriptionEntry(Self, 0, true, [])], [Peer])), 0, 0);

        Assert.Equal(!hasTables, asked.OfType<SendingEffect.Copy>().Any());
        Assert.Equal(hasTables, On(SendingEvent.Tick.Instance, 3_000, 0).OfType<SendingEffect.Copy>().Any());
    }

    private SendingEffect[] On(SendingEvent happened, double after, double through)
    {
        var positions = WithHistory with { Cursors = _hasMet ? Vector((Peer, Now - 900)) : Vector(), Through = Vector((Third, through)) };
        (_state, var effects) = _state.On(happened, At(positions, Now + after), Now + after);
        return [.. effects];
    }
}
