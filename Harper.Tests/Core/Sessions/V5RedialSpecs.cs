using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Sessions;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;
using Xunit;
using static Harper.Tests.Core.Sessions.SessionScenes;

namespace Harper.Tests.Core.Sessions;

/// <summary>A socket to v5 gets one request. What the session wanted passes to the next one, and no wish makes it dial for ever.</summary>
public sealed class V5RedialSpecs
{
    private static readonly ControlFrame.BlobChunk Pending = new("2a", null, true, "pending", default) { ErrorStatus = 503 };

    private static readonly ReceivedTransaction WithBlob = Transaction(
        Peer, Now + 1, position: Now + 1, changes: new ReceivedChange(ReceivedKind.Blobs, Put(1), new(Now + 1, Peer)) { BlobFiles = ["2a"] });

    [Theory]
    [InlineData("yield", false)]
    [InlineData("narrower", false)]
    [InlineData("unknown id", false)]
    [InlineData("wider", true)]
    [InlineData("resync", true)]
    public void Another_request_should_take_another_socket(string cause, bool copies)
    {
        var drive = Dial().On(cause switch
        {
            "yield" => ReceivingEvent.Yield.Instance,
            "narrower" => new ReceivingEvent.FilterChanged(TableFilter.None),
            "wider" => new ReceivingEvent.FilterChanged(TableFilter.All),
            "resync" => ReceivingEvent.ResyncAsked.Instance,
            _ => new ReceivingEvent.Undecodable(FrameErrorCode.UnknownTable, "no such table"),
        });
        Assert.Empty(drive.Last.OfType<ReceivingEffect.Send>());
        Assert.Equal(copies, Dial(drive).State.CopyTurn);
    }

    [Fact]
    public void The_wish_for_a_copy_should_last_until_the_copy_and_its_contents_are_stored()
    {
        var unanswered = Later(Dial(Dial().On(ReceivingEvent.ResyncAsked.Instance)));
        var drive = Copy(Dial(unanswered)).On(ReceivingEvent.Yield.Instance);
        Assert.Empty(drive.Data(Transaction(Peer, Now + 9, position: Now + 9)).Commits<CommitRequest>());
        Assert.Single(drive.Frame(Pending with { Error = null }).Commits<CommitRequest.BlobRows>());
        Assert.Equal(Now + 2, drive.Last.OfType<ReceivingEffect.Apply>().Max(apply => apply.Position));
        Assert.Null(drive.State.End);
        Assert.False(Dial(drive.Applied(drive.State.Pending, Now + 2)).State.CopyTurn);
    }

    [Fact]
    public void A_content_that_stays_unreadable_should_be_given_up_after_six_more_sockets()
    {
        var drive = Dial();
        for (var tries = 0; tries < 6; tries++)
        {
            Assert.Empty(drive.Data(WithBlob).Frame(Pending).Commits<CommitRequest.Remote>());
            drive = Dial(Later(drive));
        }

        Assert.Single(drive.Data(WithBlob).Frame(Pending).Commits<CommitRequest.Remote>());
        Assert.Single(Dial().Data(WithBlob).Frame(Pending with { ErrorStatus = 404 }).Commits<CommitRequest.Remote>());
    }

    [Fact]
    public void A_copy_should_be_repeated_once_for_an_unreadable_content()
    {
        var first = Copy(Dial(Dial().On(ReceivingEvent.ResyncAsked.Instance))).Frame(Pending);
        Assert.Single(Copy(Dial(Later(first))).Frame(Pending).Commits<CommitRequest.BlobRows>());
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_database_that_v5_does_not_serve_should_take_no_turn_until_v5_answers(bool wasEmpty, bool getsTables)
    {
        var named = V5Named(Peer, acknowledges: true);
        var (before, after) = (wasEmpty ? named with { Tables = [] } : named, getsTables ? named : named with { Tables = [] });
        var drive = Dial().On(ReceivingEvent.ResyncAsked.Instance);
        if (!wasEmpty) drive = Later(Next(drive).Named(before).Turn());

        drive = Next(drive).Named(before);
        Assert.Empty(drive.Last.OfType<ReceivingEffect.AskTurn>());
        Assert.Empty(Later(drive).Last);

        drive = Next(Later(drive)).Named(before);
        Assert.True(drive.Request.Entries[0].StartTime > drive.Now);
        drive.Frame(new ControlFrame.DbSchema(after.Tables, DatabaseName.Data, drive.Request.SetupRequestId));
        Assert.Equal(0, Next(drive).Named(after).Turn().Request.Entries[0].StartTime);
    }

    [Fact]
    public void An_unreadable_content_of_the_stream_should_not_discard_the_copy_before_it()
    {
        var streamed = Transaction(Peer, Now + 9, position: Now + 9, changes: WithBlob.Changes[0] with { BlobFiles = ["2b"] });
        var drive = Copy(Dial(Dial().On(ReceivingEvent.ResyncAsked.Instance))).Data(streamed).Frame(Pending with { FileId = "2b" });
        Assert.Null(Later(drive.Applied(drive.State.Pending)).State.End);
        Assert.Equal(Now + 2, drive.Frame(Pending with { Error = null }).StoredCursor);
        Assert.Null(Later(drive).State.End);
        Assert.False(Dial(Later(drive.Applied(drive.State.Pending, Now + 2))).State.CopyTurn);
    }

    [Fact]
    public void The_last_content_of_a_copy_should_store_its_start() =>
        Assert.Equal(Now + 2, Copy(Dial(Dial().On(ReceivingEvent.ResyncAsked.Instance))).Frame(Pending with { Error = null }).StoredCursor);

    [Fact]
    public void A_kill_before_the_last_content_of_a_resync_should_repeat_the_copy()
    {
        var drive = Dial(Dial().On(ReceivingEvent.ResyncAsked.Instance)).Frame(new ControlFrame.CopyStart(Now + 2, 1)).Data(WithBlob);
        var stored = WithHistory with { Cursors = Vector((Peer, drive.Frame(new ControlFrame.CopyComplete()).StoredCursor ?? Now)) };
        Assert.True(new ReceivingDrive(Receiving(), stored).Streaming(V5Named(Peer)).State.CopyTurn);
    }

    [Fact]
    public void A_v5_without_the_database_should_hold_local_writes_only_until_it_has_told_its_status()
    {
        var drive = new ReceivingDrive(Receiving(), WithHistory).Named(V5Named(Peer, acknowledges: true) with { Tables = [] });
        var asked = drive.Sent<ControlFrame.OperationRequest>().RequestId;

        Assert.False(drive.State.OwnWritesAsked);
        Assert.True(drive.Frame(new ControlFrame.OperationResponse(asked, "{}"u8.ToArray())).State.OwnWritesAsked);
    }

    [Fact]
    public void A_v5_that_is_slow_to_begin_a_copy_should_get_more_time_on_each_socket()
    {
        var drive = Dial().On(ReceivingEvent.ResyncAsked.Instance);
        for (var socket = 0; socket < 4; socket++) drive = Later(Dial(drive));

        Assert.Equal(ReceivingPhase.Streaming, Copy(drive).State.Phase);
    }

    private static ReceivingDrive Dial(ReceivingDrive? ended = null) => Next(ended).Streaming(V5Named(Peer));

    private static ReceivingDrive Next(ReceivingDrive? ended)
    {
        if (ended is not null) Assert.Equal(ConnectionEndKind.Resume, ended.State.End?.Kind);
        var context = Receiving() with { Filter = TableFilter.AllBut([new("cat")]), Before = ended is null ? V5Handover.None : V5Handover.Of(ended.State) };
        return new ReceivingDrive(context, WithHistory with { Cursors = Vector((Peer, Now)) });
    }

    private static ReceivingDrive Copy(ReceivingDrive drive) =>
        drive.Frame(new ControlFrame.CopyStart(Now + 2, 1)).Data(WithBlob).Frame(new ControlFrame.CopyComplete()).Applied(drive.State.Pending, copyCompleted: true);

    private static ReceivingDrive Later(ReceivingDrive drive)
    {
        drive.Now += 32_000;
        return drive.On(ReceivingEvent.Tick.Instance);
    }
}
