using Harper.Core.Commit;
using Harper.Core.Sessions;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;
using Xunit;
using static Harper.Tests.Core.Sessions.SessionScenes;

namespace Harper.Tests.Core.Sessions;

/// <summary>
/// Proves for blobs of originals: only the record that names a blob waits for its content, nothing is confirmed past that record, and the wait has a limit in
/// time and in bytes (rule 24).
/// </summary>
public sealed class ReceivingBlobSpecs
{
    private static ReceivingDrive Streaming() =>
        new ReceivingDrive(Receiving(), WithHistory with { Cursors = Vector((Peer, Now)) }).Streaming(OriginalNamed(Peer));

    [Fact]
    public void A_record_should_wait_for_its_content_while_others_pass_and_nothing_is_confirmed_past_it()
    {
        var drive = Streaming().Data(WithBlob(20, position: 21));
        Assert.Empty(drive.Commits<CommitRequest.Remote>());
        Assert.Equal(100, drive.Last.OfType<ReceivingEffect.Apply>().Sum(apply => apply.Bytes));

        drive.Data(Transaction(Peer, 30, position: 31));
        Assert.Null(drive.Commits<CommitRequest.Remote>().Single().IssuerPosition);
        Assert.Null(drive.Of<ReceivingEffect.Apply>().Position);

        Assert.Empty(drive.Frame(Chunk(3, last: false)).Commits<CommitRequest.Remote>());
        drive.Frame(Chunk(4, last: true));
        Assert.Equal((3L, true), (drive.Commits<CommitRequest.LooseBlob>().Single().Piece.Offset, drive.Commits<CommitRequest.LooseBlob>().Single().Piece.IsLast));
        var applied = drive.Commits<CommitRequest.Remote>().Single();
        Assert.True(applied.HasBlobs);
        Assert.Equal((20, 31), (applied.Transaction.Stamp.Version, applied.IssuerPosition));
        Assert.Equal(31, drive.Last.OfType<ReceivingEffect.Apply>().Last().Position);
    }

    [Fact]
    public void A_record_whose_content_came_before_it_should_be_applied_at_once()
    {
        var applied = Streaming().Frame(Chunk(3, last: true)).Data(WithBlob(20, position: 21)).Commits<CommitRequest.Remote>().Single();
        Assert.Equal((21.0, true), (applied.IssuerPosition!.Value, applied.HasBlobs));
    }

    [Fact]
    public void Content_that_does_not_come_should_be_given_up_after_its_deadline()
    {
        var drive = Streaming().Data(WithBlob(20, position: 21)).Frame(Chunk(3, last: false));
        drive.Now += 100_000;
        Assert.Empty(drive.On(ReceivingEvent.Tick.Instance).Commits<CommitRequest.Remote>());
        drive.Now += 30_000;
        Assert.Equal(21, drive.On(ReceivingEvent.Tick.Instance).Commits<CommitRequest.Remote>().Single().IssuerPosition);
        Assert.Equal((1, drive.Now), (drive.State.BlobFailures, drive.State.BlobFailureAt));
    }

    [Fact]
    public void Whoever_fills_the_room_for_records_that_wait_should_not_be_waited_for_any_longer()
    {
        var drive = Streaming();
        for (var version = 20; version < 1020; version++) Assert.Empty(drive.Data(WithBlob(version, version)).Commits<CommitRequest.Remote>());
        Assert.Equal(20, drive.Data(WithBlob(1020, 1020)).Commits<CommitRequest.Remote>().Single().Transaction.Stamp.Version);
    }

    [Fact]
    public void Nothing_should_be_taken_of_content_that_ours_send_in_the_form_of_originals()
    {
        var drive = new ReceivingDrive(Receiving(), WithHistory).Streaming(OursNamed(Peer)).Frame(Chunk(3, last: true));
        Assert.Empty(drive.Commits<CommitRequest.LooseBlob>());
        Assert.Equal(3, drive.Of<ReceivingEffect.Apply>().Bytes);
    }

    [Fact]
    public void A_copy_from_4_7_should_have_no_position_until_its_last_content_and_log_the_row_that_waited()
    {
        var named = OriginalNamed(Peer) with { Tables = [new AnnouncedTable(Dog, false, [])] };
        var drive = new ReceivingDrive(Receiving(), WithHistory with { Cursors = Vector((Peer, Now)) }).Streaming(named).On(ReceivingEvent.ResyncAsked.Instance).Turn();
        drive.Frame(new ControlFrame.OperationResponse(1, """{"time":{"current":1764000000000}}"""u8.ToArray())).Data(WithBlob(20, position: 0));

        var killed = WithHistory with { Cursors = Vector((Peer, drive.StoredCursor ?? Now)) };
        Assert.True(new ReceivingDrive(Receiving(), killed).Named(named).Of<ReceivingEffect.AskTurn>().Copy);

        drive.Applied(drive.State.Pending, copyCompleted: true).Frame(Chunk(3, last: true));
        Assert.True(drive.Commits<CommitRequest.BlobRows>().Single().IsLate);
        Assert.Equal(Now - OriginalClock.MarginMs, drive.StoredCursor);
    }

    private static ReceivedTransaction WithBlob(double version, double position) => Transaction(
        Peer, version, position: position, changes: new ReceivedChange(ReceivedKind.Blobs, Put(1), new(version, Peer)) { BlobFiles = ["2a"] });

    private static ControlFrame.BlobChunk Chunk(int bytes, bool last) => new("2a", 7, last, null, new byte[bytes]);
}
