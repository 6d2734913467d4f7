using System.Collections.Immutable;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Stage;
using Harper.Actors.Databases;
using Harper.Actors.Routing;
using Harper.Core;
using Harper.Core.Commit;
using Harper.Core.Sessions;
using Harper.Core.Snapshots;

namespace Harper.Actors.Apply;

/// <summary>
/// Step ⑧ of the way of a write (ARCHITECTURE.md): hands the requests of one session to the writer of its database, in order and with a bounded number in
/// flight. It emits their results in order, many at once. <see cref="InboundWindow"/> bounds what waits here. After a refusal the writer takes nothing more.
/// </summary>
/// <param name="session">Is told <see cref="ApplyProtocol.Ready"/> before anything else of the stream.</param>
internal sealed class ApplyStage(IDatabaseHandle database, int maxInFlight, long maxBytes, IActorRef session, EdgeLoans? loans)
    : GraphStage<SourceShape<AppliedBatch>>
{
    public override SourceShape<AppliedBatch> Shape { get; } = new(new Outlet<AppliedBatch>("apply.out"));

    protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) =>
        new Logic(Shape, database, maxInFlight, maxBytes, session) { Loans = loans };

    private sealed class Logic : GraphStageLogic
    {
        private readonly Outlet<AppliedBatch> _out;
        private readonly IDatabaseHandle _database;
        private readonly int _maxInFlight;
        private readonly long _maxBytes;
        private readonly IActorRef _session;
        private readonly Action<Task> _answered;
        private readonly Queue<ReceivingEffect.Apply> _waiting = new();
        private readonly Queue<(Task<CommitResult>? Answer, ReceivingEffect.Apply Item)> _inFlight = new();
        private readonly RequestChain _chain = new();
        private readonly CancellationTokenSource _stopped = new();
        private long _inFlightBytes;
        private bool _failed, _isBorrowing;

        public Logic(SourceShape<AppliedBatch> shape, IDatabaseHandle database, int maxInFlight, long maxBytes, IActorRef session) : base(shape)
        {
            (_out, _database, _maxInFlight, _maxBytes, _session) = (shape.Outlet, database, maxInFlight, maxBytes, session);
            _answered = GetAsyncCallback<Task>(_ => OnAnswered());
            SetHandler(_out, EagerTerminateOutput);
        }

        public EdgeLoans? Loans { get; init; }

        public override void PreStart() =>
            _session.Tell(new ApplyProtocol.Ready(GetAsyncCallback<ImmutableArray<ReceivingEffect.Apply>>(OnApply)), ActorRefs.NoSender);

        public override void PostStop() => _stopped.Cancel();

        private static CommitResult.Rejected? FailureOf(Task<CommitResult>? answer) => answer switch
        {
            null => null,
            { IsCompletedSuccessfully: true } => answer.Result as CommitResult.Rejected,
            _ => new CommitResult.Rejected(CommitRejection.StoreFailed, answer.Exception?.GetBaseException().Message ?? "the commit was cancelled"),
        };

        private void OnApply(ImmutableArray<ReceivingEffect.Apply> items)
        {
            foreach (var item in items) _waiting.Enqueue(item);
            var armed = _inFlight.Count > 0;
            Start();
            if (!armed) Arm();
        }

        private void Start()
        {
            while (!_failed && _waiting.Count > 0 && !Threshold.TransactionsInFlight.IsReached(_inFlight.Count, _maxInFlight)
                && (_inFlightBytes < _maxBytes || _inFlight.Count == 0))
            {
                if (AwaitsLoan()) return;

                // The install needs the definitions and the cursor that went to the writer before it.
                if (_waiting.Peek().Request is SnapshotStep.Install && _inFlight.Count > 0) return;
                var item = _waiting.Dequeue();
                var request = item.Request is { } own ? (Loans?.Complete(own) ?? own) with { Chain = _chain } : null;
                _inFlight.Enqueue((request is null ? null : RunAsync(request), item));
                _inFlightBytes += item.Bytes;
            }
        }

        private Task<CommitResult> RunAsync(CommitRequest request)
        {
            if (request is not SnapshotStep step) return _database.CommitForWritersTurnAsync(request);
            return _database.RefusesWrites is { } reason
                ? Task.FromResult<CommitResult>(new CommitResult.Rejected(CommitRejection.NoRoom, $"Database '{_database.Name}' takes no writes: {reason}"))
                : _database.Snapshots!.RunAsync(step, _stopped.Token);
        }

        private bool AwaitsLoan()
        {
            if (_isBorrowing || Loans?.Borrow(_waiting.Select(item => item.Request)) is not { } borrowing) return _isBorrowing;
            borrowing.ContinueWith(GetAsyncCallback<Task>(OnBorrowed), TaskScheduler.Default);
            return _isBorrowing = true;
        }

        private void OnBorrowed(Task borrowing)
        {
            _isBorrowing = false;
            OnApply([]);
        }

        /// <summary>Wakes the stage once when the oldest request is answered. That turn covers all requests that are answered by then.</summary>
        private void Arm()
        {
            if (_failed || !_inFlight.TryPeek(out var oldest)) return;
            if (oldest.Answer is not { IsCompleted: false } answer) _answered(Task.CompletedTask);
            else answer.ContinueWith(_answered, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        }

        private void OnAnswered()
        {
            var (count, bytes, copyCompleted) = (0, 0L, false);
            double? confirmed = null;
            CommitResult.Rejected? failure = null;
            while (!_failed && _inFlight.TryPeek(out var oldest) && (oldest.Answer is null || oldest.Answer.IsCompleted))
            {
                _inFlight.Dequeue();
                _inFlightBytes -= oldest.Item.Bytes;
                count++;
                bytes += oldest.Item.Bytes;
                failure = FailureOf(oldest.Answer);
                _failed = failure is not null;
                if (_failed) break;
                copyCompleted |= oldest.Item.Request is CommitRequest.CopyComplete;
                if (oldest.Item.Position is { } position && !(position <= confirmed)) confirmed = position;
            }

            Start();
            Arm();
            if (count > 0) Emit(_out, new AppliedBatch(count, bytes, confirmed, copyCompleted, failure));
        }
    }
}
