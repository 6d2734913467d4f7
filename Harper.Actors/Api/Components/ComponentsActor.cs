using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Supervision;
using Harper.Core.Components;
using Harper.Core.Operations;

namespace Harper.Actors.Components;

/// <summary>
/// Gives the changes of this node's components their turns, one at a time. Child of NodeActor, parent of <see cref="CatchUpActor"/>. The work of a turn runs on
/// the thread pool, and its failure is its caller's.
/// <code>idle ◄──► changing ──Close──► closed</code>
/// </summary>
internal sealed class ComponentsActor : DescribedActor
{
    private const int MaxWaiting = 32;

    private readonly Func<IReadOnlyList<ComponentReport>> _report;
    private readonly List<ComponentTurn> _waiting = [];
    private ComponentTurn? _running;
    private TaskCompletionSource? _closed;
    private long _turns;

    public ComponentsActor(Func<IReadOnlyList<ComponentReport>> report, Props catchUp)
    {
        _report = report;
        Context.ActorOf(catchUp, NodePaths.CatchUp);
        Receive<ComponentTurn>(OnTurn);
        Receive<Ended>(_ => OnEnded());
        Receive<Close>(OnClose);
    }

    private static OperationError Stopping => new(503, "The node is stopping: try again when it is back") { RetryAfterSeconds = 5 };

    /// <param name="report">Must answer at once.</param>
    public static Props Props(Func<IReadOnlyList<ComponentReport>> report, Props catchUp) =>
        ActorProps.Of(() => new ComponentsActor(report, catchUp)).WithDeploy(Deploy.Local);

    protected override SupervisorStrategy SupervisorStrategy() => SupervisionPolicies.Components();

    protected override void PostStop() => RefuseWaiting();

    protected override string DescribeState() => _running?.Doing ?? (_closed is null ? "idle" : "closed");

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures()
    {
        var reports = _report();
        return
        [
            Figure("running", reports.Count(report => report.Version is not null)),
            Figure("failing", reports.Count(report => report.Problem is not null)),
            Figure("component", _running?.Component),
            Figure("waiting", _waiting.Count(turn => turn.IsWaiting)),
            Figure("turns", _turns),
        ];
    }

    private void OnTurn(ComponentTurn turn)
    {
        _waiting.RemoveAll(waiting => !waiting.IsWaiting);
        if (_closed is not null) turn.Refuse(Stopping);
        else if (_waiting.Count < MaxWaiting) _waiting.Add(turn);
        else turn.Refuse(new OperationError(503, $"{MaxWaiting} changes of components are waiting already") { RetryAfterSeconds = 5 });
        BeginNext();
    }

    private void OnEnded()
    {
        _running = null;
        _closed?.TrySetResult();
        BeginNext();
    }

    private void OnClose(Close message)
    {
        _closed = message.Closed;
        foreach (var child in Context.GetChildren()) Context.Stop(child);
        RefuseWaiting();
        if (_running is null) _closed.TrySetResult();
    }

    private void BeginNext()
    {
        while (_running is null && _waiting is [var turn, ..])
        {
            _waiting.RemoveAt(0);
            if (turn.Begin() is not { } work) continue;
            (_running, _turns) = (turn, _turns + 1);
            work.PipeTo(Self, success: () => new Ended());
        }
    }

    private void RefuseWaiting()
    {
        foreach (var turn in _waiting) turn.Refuse(Stopping);
        _waiting.Clear();
    }

    /// <summary>Allows no further turn.</summary>
    /// <param name="Closed">Completed when no turn runs.</param>
    public sealed record Close(TaskCompletionSource Closed) : IDeadLetterSuppression;

    private sealed record Ended : IDeadLetterSuppression;
}
