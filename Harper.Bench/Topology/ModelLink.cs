using Harper.Actors.Peers;
using Harper.Actors.Subscriptions;
using Harper.Core.Membership;
using Harper.Core.Sessions;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;
using Harper.Core.Wire.Dictionaries;

namespace Harper.Bench.Topology;

/// <summary>A socket without delay or faults between the real sessions of two nodes. It counts the messages of both directions.</summary>
internal sealed class ModelLink(ModelNode receiver, ModelNode sender)
{
    private readonly Queue<Action> _due = new();
    private readonly IncomingChanges _incoming = new(FrameLimits.Default);
    private readonly OutgoingChanges _outgoing = new(sender.Self, true, true);
    private ReceivingState _receiving = ReceivingState.Start(
        new ReceivingContext(receiver.Self, Guid.NewGuid(), sender.Self, receiver.Name, TableFilter.All, null, new SessionDeadlines()));
    private SendingState _sending = SendingState.Start(
        new SendingContext(sender.Self, Guid.NewGuid(), receiver.Self, sender.Name, true, true, TableFilter.All));
    private SubscriptionPump? _pump;
    private double _readTo;

    public long Bytes { get; set; }

    public long Messages { get; set; }

    public bool IsConfirmed => _sending.Confirmed >= sender.Engine.Positions.Head;

    public void Open()
    {
        Tell(new ReceivingEvent.MembersChanged(receiver.Dialled));
        Tell(new ReceivingEvent.DirectChanged(receiver.HeardBeside(sender.Self)));
        Tell(ReceivingEvent.Opened.Instance);
    }

    /// <param name="isQuiet">The time is up after which a stream states its position, so it reads although the log has not moved.</param>
    /// <returns>Whether anything happened.</returns>
    public bool Move(bool isQuiet)
    {
        if (_pump is not null && (isQuiet || _readTo < sender.Engine.Positions.Head))
        {
            var batch = _pump.Read();
            _readTo = batch.Position ?? _readTo;
            foreach (var message in batch.Messages) ToReceiver(message);
        }

        var moved = _due.Count > 0;
        while (_due.TryDequeue(out var next)) next();
        return moved;
    }

    private byte[] Counted(byte[] message)
    {
        (Bytes, Messages) = (Bytes + message.Length, Messages + 1);
        return message;
    }

    private void ToReceiver(byte[] message)
    {
        if (ControlFrameCodec.IsControl(Counted(message)))
        {
            var frame = ControlFrameCodec.Decode(message, FrameLimits.Default);
            _incoming.Learn(frame);
            Tell(new ReceivingEvent.FrameReceived(frame));
            return;
        }

        var transactions = new List<ReceivedTransaction>();
        _incoming.Read(message, transactions);
        Tell(new ReceivingEvent.DataReceived([.. transactions], message.Length));
    }

    private void Tell(ReceivingEvent happened) => _due.Enqueue(() =>
    {
        (_receiving, var effects) = _receiving.On(happened, receiver.Moment);
        foreach (var effect in effects) Run(effect);
    });

    private void Tell(SendingEvent happened) => _due.Enqueue(() =>
    {
        (_sending, var effects) = _sending.On(happened, sender.Moment, sender.Now);
        foreach (var effect in effects) Run(effect);
    });

    private void Run(ReceivingEffect effect)
    {
        switch (effect)
        {
            case ReceivingEffect.Send send:
                Tell(new SendingEvent.FrameReceived(ControlFrameCodec.Decode(Counted(ControlFrameCodec.Encode(send.Frame)), FrameLimits.Default)));
                break;
            case ReceivingEffect.Apply apply:
                if (apply.Request is { } request) receiver.Commit(request);
                Tell(new ReceivingEvent.Applied(new AppliedBatch(1, apply.Bytes, apply.Position, false, null)));
                break;
            case ReceivingEffect.AskTurn { Copy: false }: Tell(new ReceivingEvent.TurnGiven(false)); break;
            default: throw new BenchFailure($"{receiver.Self} does not just stream from {sender.Self}: {effect}");
        }
    }

    private void Run(SendingEffect effect)
    {
        switch (effect)
        {
            case SendingEffect.Send send: ToReceiver(ControlFrameCodec.Encode(send.Frame)); break;
            case SendingEffect.SendOriginMap map:
                _outgoing.Offer(map.Agreed, sender.Engine.Positions, sender.Engine.Catalog);
                ToReceiver(_outgoing.OriginMap(sender.Engine.Positions.Through.Keys, map.Subscribed));
                break;
            case SendingEffect.Stream stream:
                _outgoing.BeginStream();
                var source = new SubscriptionSource(sender.Self, sender, _outgoing, ConnectionSettings.Default, () => (long)sender.Now)
                {
                    Peer = receiver.Self,
                    IsSettled = () => true,
                };
                (_pump, _readTo) = (new SubscriptionPump(source, new SubscriptionWork(stream.Plan, null, _sending.Kind, _sending.Named)), 0);
                break;
            case SendingEffect.Commit commit: sender.Commit(commit.Request); break;
            case SendingEffect.Claim claim: Tell(SendingEvent.ClaimJudged.Of(claim.Reason, sender.Commit(claim.Request))); break;
            case SendingEffect.Note { IsAlarm: false }: break;
            default: throw new BenchFailure($"{sender.Self} does not just stream to {receiver.Self}: {effect}");
        }
    }
}
