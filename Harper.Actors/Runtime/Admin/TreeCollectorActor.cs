using Akka.Actor;
using Akka.Event;
using Harper.Actors.Node;
using Harper.Actors.Describe;

namespace Harper.Actors.Admin;

/// <summary>
/// Answers one question about the tree: asks an actor, then each child that an answer names, until all have answered or the deadline has passed. Then it
/// answers and stops. Child of AdminActor, without a name, so that the view does not show it. If it fails, the asker runs into its deadline.
/// </summary>
internal sealed class TreeCollectorActor : ReceiveActor, IWithTimers
{
    private readonly string _path;
    private readonly TimeSpan _deadline;
    private readonly int _depth;
    private readonly IActorRef _replyTo;
    private readonly HashSet<IActorRef> _pending = [];
    private readonly Dictionary<IActorRef, ActorDescription> _answers = [];
    private IActorRef? _root;

    public TreeCollectorActor(string path, TimeSpan deadline, int depth, IActorRef replyTo)
    {
        _path = path;
        _deadline = deadline;
        _depth = depth;
        _replyTo = replyTo;
        Receive<ActorDescription>(OnDescription);
        Receive<Terminated>(message => OnGone(message.ActorRef));
        Receive<DeadlinePassed>(_ => Finish());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(string path, TimeSpan deadline, int depth, IActorRef replyTo) =>
        ActorProps.Of(() => new TreeCollectorActor(path, deadline, depth, replyTo)).WithDeploy(Deploy.Local);

    protected override void PreStart()
    {
        Timers.StartSingleTimer(nameof(DeadlinePassed), DeadlinePassed.Instance, _deadline);
        _root = Find();
        if (_root is null) Finish();
        else Ask(_root);
    }

    // Looks the path up from parent to child instead of asking the actor to identify itself: so an actor that is too busy to answer is found too.
    private IActorRef? Find()
    {
        var provider = ((ExtendedActorSystem)Context.System).Provider;
        var found = provider.ResolveActorRef(provider.RootPath / "user" / _path.Split('/'));
        return found is EmptyLocalActorRef || found.IsNobody() ? null : found;
    }

    private void OnDescription(ActorDescription message)
    {
        if (!_pending.Remove(Sender)) return;
        Context.Unwatch(Sender);
        _answers[Sender] = message;
        if (!IsLastLevel(Sender)) foreach (var child in message.Children) Ask(child);
        if (_pending.Count == 0) Finish();
    }

    // The actor stopped before it answered, so it is no longer part of the tree.
    private void OnGone(IActorRef actor)
    {
        _pending.Remove(actor);
        if (actor.Equals(_root)) _root = null;
        if (_pending.Count == 0) Finish();
    }

    private bool IsLastLevel(IActorRef actor) => actor.Path.Elements.Count - _root?.Path.Elements.Count >= _depth;

    private void Ask(IActorRef actor)
    {
        if (!_pending.Add(actor)) return;
        Context.Watch(actor);
        actor.Tell(Describe.Describe.Instance);
    }

    private void Finish()
    {
        _replyTo.Tell(new AdminProtocol.TreeSeen(_root is null ? null : Seen(_root)));
        Context.Stop(Self);
    }

    private ActorTree Seen(IActorRef actor)
    {
        if (!_answers.TryGetValue(actor, out var answer))
            return new ActorTree(string.Join('/', actor.Path.Elements.Skip(1)), "", "did not answer", [], [], 0, 0, TimeSpan.Zero, Answered: false);
        var children = answer.Children.Where(child => _answers.ContainsKey(child) || _pending.Contains(child)).Select(Seen);
        var figures = IsLastLevel(actor) && answer.Children.Length > 0 ? answer.Figures.Add(new("childrenLeftOut", answer.Children.Length)) : answer.Figures;
        return new ActorTree(
            answer.Path, answer.Kind, answer.State, figures, [.. children.OrderBy(child => child.Path, StringComparer.Ordinal)],
            answer.Restarts, answer.Queued, answer.Age, Answered: true);
    }

    private sealed record DeadlinePassed : INotInfluenceReceiveTimeout, IDeadLetterSuppression
    {
        public static readonly DeadlinePassed Instance = new();
    }
}
