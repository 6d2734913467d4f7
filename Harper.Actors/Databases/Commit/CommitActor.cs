using Akka.Actor;
using Akka.Event;
using Harper.Actors.Databases;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.TransactionLog;
using Harper.Core.Commit;
using Harper.Core.Storage;

namespace Harper.Actors.Commit;

/// <summary>
/// ③ Owns the only writer of a database, and runs it on a thread of its own. While one group is written the next one fills. The thread of a
/// client or a peer may run the idle writer for one group; failures come here all the same. Child of DatabaseActor. After a failed write that the engine can recover
/// from, the database refuses writes until the store can write again. Any other failure goes up to the node and stops it: a lost store is a lost node.
/// </summary>
internal sealed class CommitActor : DescribedActor, IWithTimers
{
    /// <summary>How often the actor tries a store again that could not write.</summary>
    private static readonly TimeSpan TryInterval = TimeSpan.FromSeconds(1);

    private readonly CommitQueue _queue;
    private readonly GroupWriter _writer;
    private readonly WriteRefusal _refusal;
    private bool _draining;

    public CommitActor(IDatabaseEngine engine, CommitQueue queue, LogTail tail, DatabaseHandle handle, NodeServices services)
    {
        _refusal = handle.Refusal;
        _queue = queue;
        _writer = new GroupWriter(engine, queue, tail, handle, services, Context.GetLogger());
        handle.Snapshots?.BetweenCommits = _writer.Install;
        Receive<CommitProtocol.Wake>(_ => WriteOneGroup(Self));
        Receive<CommitProtocol.Drain>(_ => OnDrain());
        Receive<Failed>(failed => OnFailed(failed.Failure));
        Receive<TryAgain>(_ =>
        {
            if (_writer.TryRecover()) Timers.Cancel(nameof(TryAgain));
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IDatabaseEngine engine, CommitQueue queue, LogTail tail, DatabaseHandle handle, NodeServices services) =>
        ActorProps.Of(() => new CommitActor(engine, queue, tail, handle, services))
            .OnDispatcher("harper.dispatchers.commit");

    protected override void PreStart()
    {
        var self = Self;
        _queue.Attach(() => self.Tell(CommitProtocol.Wake.Instance), () => WriteOneGroup(self));
    }

    protected override void PostStop() => _writer.End(GroupWriter.Stopping);

    protected override string DescribeState() => _draining ? "draining" : _refusal.Reason is { } reason ? $"refuses writes: {reason}" : _queue.IsEmpty ? "idle" : "committing";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures()
    {
        var counts = _writer.Counts;
        return
        [
            Figure("groups", counts.Groups), Figure("transactions", counts.Transactions), Figure("records", counts.Records),
            Figure("waitingLocal", _queue.WaitingLocal), Figure("waitingLocalBytes", _queue.WaitingLocalBytes),
            Figure("waitingRemote", _queue.WaitingRemote), Figure("waitingRemoteBytes", _queue.WaitingRemoteBytes),
            Figure("refused", _queue.Refused), Figure("lastGroupMs", Math.Round(counts.Last.TotalMilliseconds, 2)),
            Figure("longestGroupMs", Math.Round(counts.Longest.TotalMilliseconds, 2)),
        ];
    }

    /// <summary>Safe on any thread. Further groups are left to a message, so that the actor answers in between, and a client waits for its own group only.</summary>
    private void WriteOneGroup(IActorRef self)
    {
        if (_writer.Write() is { } failure) self.Tell(new Failed(failure));
        if (!_queue.Rest()) self.Tell(CommitProtocol.Wake.Instance);
    }

    private void OnDrain()
    {
        _draining = true;
        _queue.Close(GroupWriter.Stopping);

        // Also with an empty queue, since groups may wait for their sync.
        do
        {
            if (_writer.Write() is { } failure) OnFailed(failure);
        }
        while (!_queue.IsEmpty);
        Context.Stop(Self);
    }

    /// <summary>Tries the store again every second, since a full disk may get room. Damaged files do not mend themselves, so after damage it does not.</summary>
    private void OnFailed(Exception failure)
    {
        if (failure is not StoreException broken) throw failure;
        if (broken.Fault != StoreFault.Corrupt) Timers.StartPeriodicTimer(nameof(TryAgain), TryAgain.Instance, TryInterval);
    }

    private sealed record Failed(Exception Failure) : INoSerializationVerificationNeeded;

    private sealed record TryAgain : INotInfluenceReceiveTimeout
    {
        public static readonly TryAgain Instance = new();
    }
}
