using System.Text;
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
        Assert.NotNull(drive.On(ReceivingEvent.Tick.Instance).State.End);
        var next = new ReceivingDrive(Receiving() with { Before = V5Handover.Of(drive.State) }, drive.Positions) { Now = drive.Now };
        Assert.DoesNotContain(member, next.On(new ReceivingEvent.MembersChanged([Peer, member])).Streaming(V5Named(Peer)).State.Excluded);
        Assert.Null(next.On(ReceivingEvent.Tick.Instance).State.End);
        Assert.Equal(member, Assert.Single(Edit(next.On(new ReceivingEvent.DirectChanged([member]))).ExcludeNodes));
    }

    [Fact]
    public void A_member_that_is_removed_should_be_included_because_v5_may_have_its_last_changes()
    {
        var drive = new ReceivingDrive(Receiving(), WithHistory with { Cursors = Vector((Peer, Now)) }).Streaming(V5Named(Peer));
        Assert.Null(drive.On(new ReceivingEvent.MembersChanged([Peer, Third])).On(ReceivingEvent.Tick.Instance).State.End);
        Assert.NotNull(drive.On(new ReceivingEvent.MembersChanged([Peer])).On(ReceivingEvent.Tick.Instance).State.End);
    }

    [Fact]
    public void A_quiet_v5_should_be_asked_for_its_time_before_the_log_of_a_lost_member_is()
    {
        var drive = new ReceivingDrive(Receiving(), WithHistory with { Cursors = Vector((Peer, Now)) }).Streaming(V5Named(Peer));
        drive.Applied(drive.State.Pending).On(new ReceivingEvent.MembersChanged([Peer, Third])).Now += 600_000;

        Assert.Contains("system_information", Encoding.UTF8.GetString(drive.On(ReceivingEvent.Tick.Instance).Sent<ControlFrame.OperationRequest>().Json.Span), StringComparison.Ordinal);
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
