using Akka.Actor;
using Harper.Actors.Commit;
using Harper.Actors.Node;

namespace Harper.Actors.Supervision;

/// <summary>What happens when an actor fails: one line per kind of actor, with the reason.</summary>
internal static class SupervisionPolicies
{
    /// <summary>Below NodeActor.</summary>
    /// <param name="failed">Called first at every failure, so that the node remembers why it lost a child.</param>
    public static SupervisorStrategy Node(Action<IActorRef, Exception> failed) => new KindStrategy((child, failure) =>
    {
        failed(child, failure);
        return (child.Path.Name, failure) switch
        {
            // A store that failed cannot be trusted with another write. The node stops; its peers and the next start repair the data.
            (_, StoreLostException) => Directive.Stop,
            // Without DatabasesActor, no database has a writer.
            (NodePaths.Databases, _) => Directive.Stop,
            // A new actor would not know of the change or the rolling restart under way, and would let a second one begin.
            (NodePaths.Components or NodePaths.Restarts, not ActorInitializationException) => Directive.Resume,
            // A restart would end the connections of all clients.
            (NodePaths.Mqtt or NodePaths.Postgres, not ActorInitializationException) => Directive.Resume,
            // The node must not end for its bucket, and the next round begins from what is stored.
            (NodePaths.Bucket, not ActorInitializationException) => Directive.Resume,

            // A restart would close the log for good.
            (NodePaths.Consensus, not ActorInitializationException) => Directive.Resume,
            // All other children read their state from the databases again when they start.
            _ => Directive.Restart,
        };
    });

    /// <summary>Below DatabasesActor: a database that fails counts as a lost store.</summary>
    public static SupervisorStrategy Databases() => new KindStrategy((_, _) => Directive.Escalate);

    /// <summary>Below DatabaseActor.</summary>
    public static SupervisorStrategy Database() => new KindStrategy((child, failure) => (child.Path.Name, failure) switch
    {
        (_, StoreLostException) => Directive.Escalate,
        // The writer's state may disagree with the disk, and no other actor may write in its place.
        (NodePaths.Commit, _) => Directive.Escalate,
        // The log's actor and the tables keep no state that the engine lacks, so they can restart.
        _ => Directive.Restart,
    });

    /// <summary>Below TablesActor and TableActor: neither a table nor its placement keeps a state of its own.</summary>
    public static SupervisorStrategy Tables() => new KindStrategy((_, failure) => failure is StoreLostException ? Directive.Escalate : Directive.Restart);

    /// <summary>Below PlacementActor: the next turn begins the cleaning anew, and the next subscriber the feed.</summary>
    public static SupervisorStrategy Placement() => new KindStrategy((_, _) => Directive.Stop);

    /// <summary>Below ComponentsActor: the catch-up learns all that it knows by asking the peers again.</summary>
    public static SupervisorStrategy Components() => new KindStrategy((_, _) => Directive.Restart);

    /// <summary>Below AgreementActor: waiting writes and decisions lie outside of the actor, so the next one goes on with them.</summary>
    public static SupervisorStrategy Agreement() => new KindStrategy((_, _) => Directive.Restart);

    /// <summary>Below JobsActor: failed work is not repeated. The job's row says what happened.</summary>
    public static SupervisorStrategy Jobs() => new KindStrategy((_, _) => Directive.Stop);

    /// <summary>Below SubscribersActor and MqttActor: the subscription ends with its actor, and its reader goes on after its last event.</summary>
    public static SupervisorStrategy Subscribers() => new KindStrategy((_, _) => Directive.Stop);

    /// <summary>Below CallsActor, ResidencyActor and ControlPlaneActor: the socket closes with its actor, and the next question dials again.</summary>
    public static SupervisorStrategy Sockets() => new KindStrategy((_, _) => Directive.Stop);

    /// <summary>Below AdminActor: a failed question is not asked again, and the stream of a failed reader ends.</summary>
    public static SupervisorStrategy Admin() => new KindStrategy((_, _) => Directive.Stop);
}
