using Akka.Streams;
using Akka.Streams.Stage;
using Harper.Actors.Peers;
using Harper.Core.Sessions;

namespace Harper.Actors.Apply;

/// <summary>
/// Decides the back-pressure of a receiving connection. It counts the bytes that were read and are not durable yet, and asks for the next message only while
/// they are within the limit of the connection and of the process. One message may go beyond a limit. Both inputs pass through unchanged.
/// </summary>
internal sealed class InboundWindow(long limit, InboundBudget process) : GraphStage<FanInShape<Inbound, AppliedBatch, object>>
{
    /// <summary>How often a window looks again: it is not told when another connection gives back a part of the process's budget.</summary>
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(50);

    public override FanInShape<Inbound, AppliedBatch, object> Shape { get; } = new("window");

    protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) => new Logic(Shape, limit, process);

    private sealed class Logic : TimerGraphStageLogic
    {
        private readonly FanInShape<Inbound, AppliedBatch, object> _shape;
        private readonly long _limit;
        private readonly InboundBudget _process;
        private long _held;

        /// <summary>A further piece of a long transaction comes next. It is decoded only when all before it is durable.</summary>
        private bool _awaitsDurable;

        public Logic(FanInShape<Inbound, AppliedBatch, object> shape, long limit, InboundBudget process) : base(shape)
        {
            (_shape, _limit, _process) = (shape, limit, process);

            // The session ends the connection when the socket has ended. Until then it hears what becomes durable.
            SetHandler(shape.In0, OnRead, onUpstreamFinish: () => { });
            SetHandler(shape.In1, OnApplied);
            SetHandler(shape.Out, EagerTerminateOutput);
        }

        public override void PreStart()
        {
            Pull(_shape.In0);
            Pull(_shape.In1);
        }

        public override void PostStop() => _process.Return(_held);

        protected override void OnTimer(object timerKey) => ReadOn();

        private void OnRead()
        {
            var inbound = Grab(_shape.In0);
            (_held, _awaitsDurable) = (_held + inbound.Bytes, inbound.HasRest);
            _process.Take(inbound.Bytes);
            Emit(_shape.Out, inbound.Message);
            ReadOn();
        }

        private void OnApplied()
        {
            var applied = Grab(_shape.In1);
            _held -= applied.Bytes;
            _process.Return(applied.Bytes);
            Emit(_shape.Out, new ApplyProtocol.Applied(applied));
            Pull(_shape.In1);
            ReadOn();
        }

        private void ReadOn()
        {
            if (IsClosed(_shape.In0) || HasBeenPulled(_shape.In0)) return;
            var hasRoom = !_awaitsDurable && _held < _limit;

            // A connection that holds nothing is let through. Otherwise all readers of the process could wait, and none would go on.
            if (_held == 0 || (hasRoom && !_process.IsUsedUp)) Pull(_shape.In0);
            else if (hasRoom) ScheduleOnce(nameof(LookAgain), LookAgain);
        }
    }
}
