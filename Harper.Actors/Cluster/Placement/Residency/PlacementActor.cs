using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Routing;
using Harper.Actors.Supervision;
using Harper.Core.Identity;

namespace Harper.Actors.Residency;

/// <summary>
/// Owns all that runs for one spread table: the choice of its layout, the moves of its rows, and as children its cleaning and its feed. Parent: TableActor.
/// It takes its turns from ResidencyActor, so that a node has one timer for all tables. After a failure it is restarted, and the steps go on where they were.
/// </summary>
internal sealed class PlacementActor : DescribedActor
{
    private const string Cleaning = "cleaning";

    private readonly PlacementActors _all;
    private readonly (DatabaseName, Guid) _id;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Dictionary<NodeName, Need> _versions = [];
    private Turn? _turn;
    private Need _steering, _moving;
    private long _works;

    public PlacementActor(PlacementActors all, (DatabaseName, Guid) id)
    {
        (_all, _id) = (all, id);
        Receive<Turn>(OnTurn);
        Receive<WorkDue>(due => StartWork(due.Table));
        Receive<Steered>(OnSteered);
        Receive<Moved>(OnMoved);
        Receive<VersionWanted>(OnVersionWanted);
        Receive<VersionAsked>(OnVersionAsked);
    }

    private enum Need { None, Running, RunsAgain }

    public static Props Props(PlacementActors all, (DatabaseName, Guid) id) => ActorProps.Of(() => new PlacementActor(all, id)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => _turn?.Table switch
    {
        null => "starting",
        { Status.Halted: not null } or { Routed.Steering.Halted: not null } => "halted",
        { Status: { IsChecking: true } or { Waiting: > 0 } } => "moving",
        _ => "keeping",
    };

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => _turn?.Table is not { Status: var status } table ? [] :
    [
        Figure("layout", table.Routed.Routing?.Layout.ToString()), Figure("checked", status.Checked), Figure("fetched", status.Fetched),
        Figure("handed", status.Handed), Figure("released", status.Released), Figure("waiting", status.Waiting),
        Figure("haltedBecause", status.Halted ?? table.Routed.Steering.Halted),
    ];

    protected override SupervisorStrategy SupervisorStrategy() => SupervisionPolicies.Placement();

    protected override void PreStart() => _all.Enter(_id, Self);

    protected override void PostStop()
    {
        _all.Leave(_id, Self);
        _stopping.Cancel();
    }

    private void OnTurn(Turn turn)
    {
        _turn = turn;
        StartWork(turn.Table);
        if (_steering == Need.None) Steer(turn);
        else _steering = Need.RunsAgain;
        if (_moving == Need.None) Move(turn);
        else if (turn.HasNews) _moving = Need.RunsAgain;
    }

    private void StartWork(SpreadTable table)
    {
        foreach (var work in _all.TakeWork(table)) Context.ActorOf(TableWorkActor.Props(work), $"{work.Name}-{++_works}");
    }

    /// <summary>Layouts are decided beside the moves, whose steps may wait long for a silent node.</summary>
    private void Steer(Turn turn)
    {
        var (routed, life) = (turn.Table.Routed, this);
        _steering = Need.Running;
        Task.WhenAll(routed.Steering.StepAsync(), routed.Deliveries.TendAsync())
            .PipeTo(Self, success: () => new Steered(life, null), failure: error => new Steered(life, error));
    }

    private void OnSteered(Steered steered)
    {
        if (steered.By != this) return;
        Warn(steered.Failure);
        if (_turn!.Table.Routed.Witness.TakeNewLife())
            Context.GetLogger().Warning("Spread table [{0}]: this node has lost writes of which a peer has proof, so it gets its share again", _turn.Table);
        _turn.Giver.Tell(steered);
        if (_steering == Need.RunsAgain) Steer(_turn);
        else _steering = Need.None;
    }

    private void Move(Turn turn)
    {
        var (life, scrub) = (this, turn.Table.Scrub);
        _moving = Need.Running;
        if (turn.Table.Definition is { IsStrict: true, IsRouted: true } strict && Context.Child(Cleaning).IsNobody() && scrub.MayBegin(strict))
            Context.ActorOf(TableWorkActor.Props(new TableWork(Cleaning, () => scrub.Progress, end => scrub.RunAsync(strict, end))), Cleaning);
        Task.Run(() => MoveAsync(turn)).PipeTo(Self, success: more => new Moved(life, more, null), failure: error => new Moved(life, false, error));
    }

    private async Task<bool> MoveAsync(Turn turn)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token, turn.Stopping);
        return await _all.MoveAsync(turn.Table, end.Token).ConfigureAwait(false);
    }

    private void OnMoved(Moved moved)
    {
        if (moved.By != this) return;
        Warn(moved.Failure);
        if (moved.HasMore || _moving == Need.RunsAgain) Move(_turn!);
        else _moving = Need.None;
    }

    private void OnVersionWanted(VersionWanted wanted)
    {
        var asked = new VersionAsked(wanted);
        if (!_versions.TryAdd(wanted.Origin, Need.Running)) _versions[wanted.Origin] = Need.RunsAgain;
        else LateVersions.AskAsync(wanted.Table, wanted.Origin, _stopping.Token).PipeTo(Self, success: () => asked, failure: _ => asked);
    }

    private void OnVersionAsked(VersionAsked asked)
    {
        if (_versions.Remove(asked.Wanted.Origin, out var need) && need == Need.RunsAgain) OnVersionWanted(asked.Wanted);
    }

    /// <summary>A restart would end the feed of the table's subscribers, and the next turn repeats the step anyway.</summary>
    private void Warn(Exception? failure)
    {
        if (failure is not null && _turn is { Stopping.IsCancellationRequested: false, Table.Definition: not null })
            Context.GetLogger().Warning(failure, "Spread table [{0}] could not be looked after; trying again", _turn.Table);
    }

    /// <param name="HasNews">A step that is under way may have missed what this turn is for.</param>
    /// <param name="Stopping">Ends with the sockets to other nodes.</param>
    internal sealed record Turn(SpreadTable Table, IActorRef Giver, bool HasNews, CancellationToken Stopping)
        : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    internal sealed record WorkDue(SpreadTable Table) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <param name="By">The instance that began the step, which a restart replaces.</param>
    internal sealed record Steered(PlacementActor By, Exception? Failure) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    internal sealed record VersionWanted(RoutedTable Table, NodeName Origin) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record VersionAsked(VersionWanted Wanted) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Moved(PlacementActor By, bool HasMore, Exception? Failure) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}
