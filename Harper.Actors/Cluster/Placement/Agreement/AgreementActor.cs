using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Supervision;
using Harper.Core.Identity;

namespace Harper.Actors.Agreement;

/// <summary>Has a child for each database that has had agreed tables since the start. Parent: NodeActor.</summary>
internal sealed class AgreementActor : DescribedActor
{
    private readonly AgreedDatabases _all;
    private readonly Dictionary<DatabaseName, IActorRef> _children = [];

    public AgreementActor(AgreedDatabases all)
    {
        _all = all;
        Receive<Wake>(wake => ChildOf(wake.Database).Forward(wake));
    }

    public static Props Props(AgreedDatabases all) => ActorProps.Of(() => new AgreementActor(all)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => "running";

    protected override SupervisorStrategy SupervisorStrategy() => SupervisionPolicies.Agreement();

    protected override void PreStart()
    {
        _all.Started(Self);
        foreach (var name in _all.Due.Keys) ChildOf(name);
    }

    private IActorRef ChildOf(DatabaseName name) =>
        _children.GetValueOrDefault(name) ?? (_children[name] = Context.ActorOf(AgreedDatabaseActor.Props(_all, name), Uri.EscapeDataString(name.Value)));

    internal sealed record Wake(DatabaseName Database) : IDeadLetterSuppression, INoSerializationVerificationNeeded;
}
