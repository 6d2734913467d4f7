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

    [Theory]
    [InlineData(5_000, Now - 500)]
    [InlineData(4_500, Now + 1)]
    public void A_copy_should_wait_until_the_changes_of_v5_stop_or_are_up_to_date(double after, double through)
    {
        On(new SendingEvent.FrameReceived(OriginalNamed(Peer) with { V5 = new V5Capabilities(true, null) }), 0, Now - 900);
        var asked = On(new SendingEvent.FrameReceived(new ControlFrame.SubscriptionRequest([new SubscriptionEntry(Self, 0, true, [])], [Peer], new byte[] { 1 })), 0, Now - 900);
        Assert.IsType<ControlFrame.DbSchema>(Assert.IsType<SendingEffect.Send>(Assert.Single(asked)).Frame);
        Assert.Empty(On(SendingEvent.Tick.Instance, 2_000, Now - 500));
        Assert.Empty(On(SendingEvent.Tick.Instance, 4_000, Now - 500));

        Assert.Single(On(SendingEvent.Tick.Instance, after, through).OfType<SendingEffect.Copy>());
    }

    private SendingEffect[] On(SendingEvent happened, double after, double through)
    {
        var positions = WithHistory with { Confirmed = Vector((Peer, Now - 900)), Cursors = Vector((Peer, Now - 900)), Through = Vector((Peer, through)) };
        (_state, var effects) = _state.On(happened, At(positions, Now + after), Now + after);
        return [.. effects];
    }
}
