using Harper.Core.Identity;
using Harper.Core.Sessions;
using Harper.Core.Wire.Control;
using Xunit;
using static Harper.Tests.Core.Sessions.SessionScenes;

namespace Harper.Tests.Core.Sessions;

/// <summary>Proves rule 18 towards v5: it relays the changes of a member only while that member is lost, and no new request is needed for that.</summary>
public sealed class V5OriginSpecs
{
    [Fact]
    public void A_member_that_stays_away_should_be_included_and_excluded_again_when_it_is_back()
    {
        var member = new NodeName("member");
        var drive = new ReceivingDrive(Receiving(), WithHistory with { Cursors = Vector((Peer, Now)) }).Streaming(OriginalNamed(Peer) with { V5 = new V5Capabilities(false, null) });
        Assert.Equal(member, Assert.Single(Edit(drive.On(new ReceivingEvent.MembersChanged([Peer, member]))).ExcludeNodes));
        Assert.Empty(drive.On(ReceivingEvent.Tick.Instance).Last.OfType<ReceivingEffect.Send>());

        drive.Now += 30_000;
        Assert.Equal(member, Assert.Single(Edit(drive.On(ReceivingEvent.Tick.Instance)).IncludeNodes));
        Assert.Equal(member, Assert.Single(Edit(drive.On(new ReceivingEvent.DirectChanged([member]))).ExcludeNodes));
    }

    private static ControlFrame.SubscriptionUpdate Edit(ReceivingDrive drive) =>
        Assert.IsType<ControlFrame.SubscriptionUpdate>(Assert.Single(drive.Last.OfType<ReceivingEffect.Send>()).Frame);
}
