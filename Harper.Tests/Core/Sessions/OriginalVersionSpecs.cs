using Harper.Core.Sessions;
using Harper.Core.Wire.Control;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Core.Sessions.SessionScenes;

namespace Harper.Tests.Core.Sessions;

/// <summary>How an original is told apart that announces no capabilities: 4.7, and v5 before 5.2.1.</summary>
public sealed class OriginalVersionSpecs
{
    private static readonly ControlFrame.PeerName Plain = V5Named(Peer) with { V5 = null };

    [Theory]
    [InlineData("4.7.29", PeerKind.Original4, false)]
    [InlineData("5.0.32", PeerKind.Original4, true)]
    [InlineData("5.1.0", PeerKind.Original5, false)]
    [InlineData("5.2.0-beta.4", PeerKind.Original5, false)]
    [InlineData("latest", PeerKind.Original4, false)]
    public void The_version_should_decide_the_dialect_before_anything_is_asked_for(string version, PeerKind kind, bool warns)
    {
        var (drive, question) = Dial();
        Assert.Empty(drive.On(ReceivingEvent.ResyncAsked.Instance).Last);

        drive.Frame(ScriptedSource.VersionAnswer(question, version)!);

        Assert.Equal(kind, drive.State.Kind);
        Assert.True(drive.Of<ReceivingEffect.AskTurn>().Copy);
        Assert.Equal(warns, drive.Last.OfType<ReceivingEffect.Alarm>().Any());
    }

    [Fact]
    public void An_original_that_refuses_the_question_should_be_taken_for_4_7()
    {
        var (drive, question) = Dial();

        drive.Frame(new ControlFrame.OperationResponse(question.RequestId, "{}"u8.ToArray(), "not permitted")).Turn();

        Assert.Equal((PeerKind.Original4, ReceivingPhase.Requested), (drive.State.Kind, drive.State.Phase));
    }

    [Theory]
    [InlineData("4.7.29", ReceivingPhase.Requested)]
    [InlineData("5.1.14", ReceivingPhase.Ended)]
    public void A_silent_original_should_be_taken_for_4_7_and_dialled_anew_if_that_was_wrong(string version, ReceivingPhase phase)
    {
        var (drive, question) = Dial();
        drive.Now += 21_000;
        drive.On(ReceivingEvent.Tick.Instance).Turn();

        Assert.Equal(phase, drive.Frame(ScriptedSource.VersionAnswer(question, version)!).State.Phase);
    }

    [Fact]
    public void A_wish_for_a_copy_should_outlive_a_socket_that_ends_before_the_answer()
    {
        var before = V5Handover.Of(new ReceivingDrive(Receiving(), WithHistory).Streaming(V5Named(Peer)).On(ReceivingEvent.ResyncAsked.Instance).State);

        Assert.Equal(before, V5Handover.Of(Dial(before).Drive.State));
    }

    private static (ReceivingDrive Drive, ControlFrame.OperationRequest Question) Dial(V5Handover? before = null)
    {
        var drive = new ReceivingDrive(Receiving() with { Before = before ?? V5Handover.None }, WithHistory with { Cursors = Vector((Peer, Now)) });
        return (drive, drive.On(ReceivingEvent.Opened.Instance).Frame(Plain).Sent<ControlFrame.OperationRequest>());
    }
}
