using Harper.Actors.Databases;
using Harper.Actors.Peers;
using Harper.Actors.Routing;
using Harper.Actors.Subscriptions;
using Harper.Core.Commit;
using Harper.Core.Membership;
using Harper.Core.Routing;
using Harper.Core.Sessions;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Dictionaries;

namespace Harper.Tests.Simulation;

/// <summary>Runs the real state machine and the real pump of a socket that was dialled to one of ours, as their actors do.</summary>
internal sealed class OurSendingEnd(SimulatedSession session, SimulatedNode node) : ISendingEnd
{
    private readonly bool _toOurs = session.Receiver.Kind == PeerKind.Ours;
    private readonly OutgoingChanges _outgoing = new(
        node.Self, session.Receiver.Kind == PeerKind.Ours, session.Receiver.Kind == PeerKind.Ours,
        held: MayHaveQuarantine(session))
    { SkipsMessages = session.Receiver is SimulatedNode { KnowsMessages: false }, CarriesPatience = node.PutsOffSyncs, CarriesEmptyTables = true };
    private readonly SubscriptionProgress _progress = new();
    private readonly Queue<byte[]> _unsent = new();
    private readonly SuppliedTables? _supplied = session.Network.SuppliedTo(session.Receiver, node);
    private SubscriptionPump? _pump;
    private V5Rounds? _rounds;
    private DirectStream? _direct;
    private IDisposable? _hold;
    private bool _endsCopy;
    private double? _readTo;
    private double _chunkReadAt;

    /// <summary>The node's count of commits when the pump last found nothing to do.</summary>
    private long _idleAt = -1;

    public SendingState? State { get; private set; }

    /// <summary>How many streams it has started.</summary>
    public int Streams { get; private set; }

    public bool IsIdle => _unsent.Count == 0 && ((_toOurs && session.Rows is null) || State is { Phase: SendingPhase.Streaming });

    public override string ToString() => State?.Phase.ToString() ?? "?";

    public void Tick() => On(SendingEvent.Tick.Instance);

    public void Closed() => _hold?.Dispose();

    public void Receive(ControlFrame frame)
    {
        if (frame is not ControlFrame.PeerName name)
        {
            // An original asks without waiting for the answer to its name, and the actor reads on only after the writer's turn.
            if (State is { Phase: SendingPhase.Naming }) node.CommitSome(int.MaxValue);
            if (frame is ControlFrame.CommittedUpdate committed)
            {
                _progress.Heard(committed.Position, node.Now);
                _direct?.Run = committed.Run;
            }

            On(new SendingEvent.FrameReceived(frame));
            return;
        }

        var (network, filter) = (session.Network, session.Network.Flows?.AtSender(session.Receiver, node) ?? TableFilter.All);
        var rows = session.Rows;
        State = SendingState.Start(new SendingContext(node.Self, Guid.Empty, session.Receiver.Self, name.Database, true, true, filter) { Rows = rows });
        On(new SendingEvent.SourcesChanged(node.Coordination.Sources));
        if (!network.Members.IsEmpty) On(network.ReachOf(node));
        var agreed = new PositionUpdate.FiltersRows(session.Receiver.Self, rows);
        node.Enqueue(new CommitRequest.Positions([agreed]), result =>
        {
            if (result is CommitResult.Rejected rejected) session.Close(rejected.Message);
            else On(new SendingEvent.FrameReceived(frame));
        });
    }

    public void On(SendingEvent happened)
    {
        if (session.IsClosed || State is not { Phase: not SendingPhase.Ended } before) return;
        if (before.Context.Removed != session.Network.Removed) before = before with { Context = before.Context with { Removed = session.Network.Removed } };
        var step = before.On(happened, node.Moment(), node.Now);
        SendingChecks.After(session, node, before, step);
        State = step.State;
        if (State.Confirmed != before.Confirmed && State.Confirmed is { } confirmed)
        {
            _progress.Confirmed(confirmed);
            _direct?.To = confirmed;
        }

        foreach (var effect in step.Effects) Run(effect);
    }

    public bool Pump()
    {
        if (_pump is null || (_unsent.Count == 0 && !Read())) return false;
        for (var most = session.Network.SendsSingly ? 1 : _unsent.Count; most > 0 && _unsent.TryDequeue(out var next); most--) session.ToReceiver.Enqueue(next);
        if (!_endsCopy || _unsent.Count > 0) return true;
        _endsCopy = false;
        _hold?.Dispose();
        _hold = null;
        On(SendingEvent.CopySent.Instance);
        return true;
    }

    /// <summary>Only edges and wrong clocks fill the quarantine, so other copies save the step that sends it.</summary>
    private static bool MayHaveQuarantine(SimulatedSession session) =>
        session.Rows is not null || (session.Receiver.Kind == PeerKind.Ours && session.Network.Setup.Has(Feature.ClockJumps));

    /// <summary>False: the pump would still wait for the log.</summary>
    private bool Read()
    {
        if (_idleAt == node.Commits && _supplied is null && _rounds?.Patience != TimeSpan.Zero) return false;
        if (State is { Phase: SendingPhase.Copying })
        {
            if (session.Network.Time < _chunkReadAt + session.Network.CopyPauseMs) return false;
            _chunkReadAt = session.Network.Time;
        }

        if (_rounds is { Crossed: null } && node.HasCommits)
        {
            node.CommitSome(int.MaxValue);
            return true;
        }

        try
        {
            if (!_toOurs && _supplied is null) node.WithoutWaiting(() => _pump!.ReadyAsync(CancellationToken.None));
            node.Disk.MayFailReads = _supplied is null;
            var batch = _pump!.Read();
            if (_supplied is not null && batch is { Messages.IsEmpty: true, CopyEnds: false } && batch.Position == _readTo) return false;
            foreach (var message in batch.Messages) _unsent.Enqueue(message);
            _idleAt = batch is { Messages.IsEmpty: true, Position: not null } && batch.Position == _readTo ? node.Commits : -1;
            (_endsCopy, _readTo) = (batch.CopyEnds, batch.Position);
        }
        catch (StreamOutdatedException returned)
        {
            _pump = null;
            On(new SendingEvent.StreamBroken(returned.Message));
        }
        catch (LogGapException gap)
        {
            session.Network.Reach(Branch.GapInLog);
            _pump = null;
            On(new SendingEvent.StreamBroken(gap.Message, gap.OwnSeen) { IsGap = true });
        }
        catch (Harper.Core.Storage.StoreException failure) when (node.Disk.ReadsUntilError == 0)
        {
            session.Close(failure.Message);
        }
        finally
        {
            node.Disk.MayFailReads = false;
        }

        return true;
    }

    private void Run(SendingEffect effect)
    {
        switch (effect)
        {
            case SendingEffect.Send { Frame: ControlFrame.DbSchema schema } when _supplied is not null:
                session.ToReceiver.Enqueue(ControlFrameCodec.Encode(_supplied.Announced(schema, node.Engine.Catalog)));
                break;
            case SendingEffect.Send { Frame: ControlFrame.PeerName { Announcement: { } said } name } when !node.KnowsMessages:
                var older = said with { Capabilities = said.Capabilities.Remove(WireCapabilities.Messages).Remove(WireCapabilities.Narrows) };
                session.ToReceiver.Enqueue(ControlFrameCodec.Encode(name with { Announcement = older }));
                break;
            case SendingEffect.Send send: session.ToReceiver.Enqueue(ControlFrameCodec.Encode(send.Frame)); break;
            case SendingEffect.SendOriginMap map:
                var positions = node.Engine.Positions;
                _outgoing.Offer(map.Agreed, positions, node.Engine.Catalog);
                var origins = positions.Through.Keys.Concat(positions.Floor.Keys).Concat(positions.Cursors.Keys).Distinct();
                session.ToReceiver.Enqueue(_outgoing.OriginMap(origins, map.Subscribed));
                break;
            case SendingEffect.Stream stream: Start(stream.Plan, null); break;
            case SendingEffect.Copy copy:
                _hold = node.HoldLog(copy.Plan.KeepAfter);
                Start(copy.Plan.Then, copy.Plan);
                break;
            case SendingEffect.StopStream:
                _hold?.Dispose();
                _unsent.Clear();
                (_pump, _hold, _endsCopy) = (null, null, false);
                break;
            case SendingEffect.AskConfirmation ask: session.ToReceiver.Enqueue(OutgoingChanges.PositionOnly(ask.Position)); break;
            case SendingEffect.Commit commit: node.Enqueue(commit.Request, _ => { }); break;
            case SendingEffect.Claim claim: node.Enqueue(claim.Request, result => On(SendingEvent.ClaimJudged.Of(claim.Reason, result))); break;
            case SendingEffect.Note { IsAlarm: true } note: node.Warn($"{session}: {note.Text}"); break;
            case SendingEffect.Note note: session.Network.Note($"{session}: {note.Text}"); break;
            case SendingEffect.Close close: session.Close($"sender: {close.Reason.Reason}"); break;
        }
    }

    private void Start(SendPlan plan, CopyPlan? copy)
    {
        Streams++;
        if (session.Network.Trace is not null) session.Network.Note($"{session} is sent {TracedState.Text((object?)copy ?? plan)}");
        _outgoing.BeginStream();
        var work = new SubscriptionWork(plan, copy, State!.Kind, State.Named);
        var source = new SubscriptionSource(node.Self, node, _outgoing, session.Network.Connections, Ticks)
        {
            Peer = session.Receiver.Self,
            Supplied = _supplied,
            AwayUntil = () => State.AwayUntil,
            Serving = () => State.Serving,
            LastHeard = _progress.LastHeard,
        };
        _direct = node.Streams.Begin(session.Receiver.Self, plan, node.Self, copy);
        _pump = new SubscriptionPump(source, work);
        _rounds = (_pump.Dialect as StreamToV5)?.Rounds;
        (_idleAt, _readTo) = (-1, null);
    }

    private long Ticks() => (long)session.Network.Time;
}
