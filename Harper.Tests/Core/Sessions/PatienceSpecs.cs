using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Sessions;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Dictionaries;
using Xunit;
using static Harper.Tests.Core.Sessions.SessionScenes;

namespace Harper.Tests.Core.Sessions;

/// <summary>Proves that confirmations are spared only while the sender allows it, and that the last one always comes.</summary>
public sealed class PatienceSpecs
{
    private readonly ReceivingDrive _drive =
        new ReceivingDrive(Receiving(), WithHistory with { PeerIncarnations = ImmutableDictionary<NodeName, Guid>.Empty.Add(Peer, Theirs) })
            .Streaming(OursNamed(Peer)).Frame(new ControlFrame.Patience(100));

    [Theory]
    [InlineData(100)]
    [InlineData(-5000)]
    public void A_patient_sender_should_get_one_confirmation_in_its_time_even_if_the_clock_jumps(double laterMs)
    {
        Assert.Equal([21], Stores(21, 22, 23));
        _drive.Now += laterMs;
        Assert.Equal([24], Stores(24, 25));
    }

    [Fact]
    public void The_end_of_patience_and_the_next_tick_should_bring_what_is_owed()
    {
        Stores(21, 22);
        Assert.Equal([22], Confirmed(_drive.On(ReceivingEvent.Tick.Instance)));
        Assert.Empty(Confirmed(_drive.On(ReceivingEvent.Tick.Instance)));
        Assert.Empty(Stores(23));
        Assert.Equal([23], Confirmed(_drive.Frame(new ControlFrame.Patience(0))));
        Assert.Equal([24, 25], Stores(24, 25));
    }

    [Fact]
    public void The_end_of_patience_should_make_the_writer_sync_what_it_may_have_put_off()
    {
        Assert.True(Assert.IsType<CommitRequest.Remote>(Assert.Single(Requests(_drive.Data(Transaction(Peer, 21, 20, position: 21))))).IsPatient);
        Assert.IsType<CommitRequest.Positions>(Assert.Single(Requests(_drive.Frame(new ControlFrame.Patience(0)))));
        Assert.False(Assert.IsType<CommitRequest.Remote>(Assert.Single(Requests(_drive.Data(Transaction(Peer, 22, 21, position: 22))))).IsPatient);

        static IEnumerable<CommitRequest?> Requests(ReceivingDrive drive) => drive.Last.OfType<ReceivingEffect.Apply>().Select(apply => apply.Request);
    }

    [Fact]
    public void Rule_20_what_is_owed_should_not_pass_for_the_confirmation_of_a_copy()
    {
        Stores(21, 22);
        _drive.On(ReceivingEvent.ResyncAsked.Instance).Turn();
        Assert.Empty(Confirmed(_drive.On(ReceivingEvent.Tick.Instance)));
        Assert.Empty(Confirmed(_drive.Frame(new ControlFrame.Patience(0))));
    }

    [Fact]
    public void A_peer_should_be_told_of_changes_only_and_again_after_a_stopped_stream()
    {
        var changes = new OutgoingChanges(Self, true, true) { CarriesPatience = true };
        Assert.Equal([SendingPace.PatienceMs, 0], Told(changes, 0, 4, SendingPace.LongestPauseMs, 4, SendingPace.LongestPauseMs, 0, 4));
        changes.BeginStream();
        Assert.Equal([0], Told(changes, 0, 0));
        Assert.Empty(Told(new OutgoingChanges(Self, true, true), SendingPace.LongestPauseMs, 0));
    }

    private static int[] Told(OutgoingChanges changes, params int[] pauses)
    {
        List<byte[]> messages = [];
        foreach (var pause in pauses) changes.TellPatience(new SendingPace(pause, 0), messages);
        return [.. messages.Select(message => Assert.IsType<ControlFrame.Patience>(ControlFrameCodec.Decode(message, FrameLimits.Default)).Milliseconds)];
    }

    private double[] Stores(params double[] positions) =>
        [.. positions.SelectMany(position => Confirmed(_drive.Data(Transaction(Peer, position, position - 1, position: position)).Applied(1, confirmed: position)))];

    private static double[] Confirmed(ReceivingDrive drive) =>
        [.. drive.Last.OfType<ReceivingEffect.Send>().Select(send => send.Frame).OfType<ControlFrame.CommittedUpdate>().Select(update => update.Position)];
}
