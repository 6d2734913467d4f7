using System.Text.Json;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Sessions;
using Harper.Core.Wire.Control;
using Xunit;
using static Harper.Tests.Core.Sessions.SessionScenes;

namespace Harper.Tests.Core.Sessions;

/// <summary>Proves rules 14 and 18 towards v5: neither a lost member nor a quiet database leads to a request that v5 would answer with a copy.</summary>
public sealed class V5OriginSpecs
{
    [Fact]
    public void A_member_that_stays_away_should_be_included_and_excluded_again_when_it_is_back()
    {
        var member = new NodeName("member");
        var drive = new ReceivingDrive(Receiving(), WithHistory with { Cursors = Vector((Peer, Now)) }).Streaming(V5Named(Peer));
        Assert.Equal(member, Assert.Single(Edit(drive.On(new ReceivingEvent.MembersChanged([Peer, member]))).ExcludeNodes));
        Assert.Empty(drive.On(ReceivingEvent.Tick.Instance).Last.OfType<ReceivingEffect.Send>());

        drive.Now += 30_000;
        Assert.Equal(member, Assert.Single(Edit(drive.On(ReceivingEvent.Tick.Instance)).IncludeNodes));
        Assert.Equal(member, Assert.Single(Edit(drive.On(new ReceivingEvent.DirectChanged([member]))).ExcludeNodes));
    }

    [Fact]
    public void A_position_that_is_a_day_old_should_be_replaced_by_the_time_of_v5()
    {
        var drive = new ReceivingDrive(Receiving(), WithHistory with { Cursors = Vector((Peer, Now)) }).Streaming(V5Named(Peer));
        drive.Applied(drive.State.Pending).Now += 23 * 3_600_000;
        Assert.Empty(drive.On(ReceivingEvent.Tick.Instance).Last.OfType<ReceivingEffect.Send>());

        drive.Now += 3_600_000;
        var asked = drive.On(ReceivingEvent.Tick.Instance).Sent<ControlFrame.OperationRequest>();
        Assert.Empty(drive.On(ReceivingEvent.Tick.Instance).Last.OfType<ReceivingEffect.Send>());
        drive.Frame(new ControlFrame.OperationResponse(asked.RequestId, JsonSerializer.SerializeToUtf8Bytes(new { time = new { current = drive.Now - 5 } })));
        Assert.Equal(new PositionUpdate.Cursor(Peer, drive.Now - 60_005), drive.Commits<CommitRequest.Positions>().Single().Updates.Single());
    }

    [Fact]
    public void An_old_change_that_comes_before_the_end_of_a_copy_is_stored_should_not_take_the_cursor_back()
    {
        var drive = new ReceivingDrive(Receiving(), Empty).Streaming(V5Named(Peer));
        drive.Frame(new ControlFrame.CopyStart(Now, 1)).Frame(new ControlFrame.CopyComplete()).Data(Transaction(Third, 500, position: 500));
        Assert.Equal(Now, drive.Commits<CommitRequest.Remote>().Single().IssuerPosition);
    }

    private static ControlFrame.SubscriptionUpdate Edit(ReceivingDrive drive) =>
        Assert.IsType<ControlFrame.SubscriptionUpdate>(Assert.Single(drive.Last.OfType<ReceivingEffect.Send>()).Frame);
}
