using Akka.Actor;
using Harper.Actors.Admin;
using Harper.Actors.Databases;
using Harper.Actors.Jobs;

namespace Harper.Actors.Node;

/// <summary>A node that runs in an actor system, as the host uses it.</summary>
public sealed class RunningNode
{
    private readonly IActorRef _root;

    private RunningNode(NodeServices services, IActorRef root, IActorRefFactory system)
    {
        Services = services;
        _root = root;
        Admin = new AdminView(system.ActorSelection(root.Path / NodePaths.Admin), services.Settings.Admin, services.Others);
        Jobs = new JobStarter(system.ActorSelection(root.Path / NodePaths.Jobs));
    }

    public NodeServices Services { get; }

    /// <summary>/user/node.</summary>
    public IActorRef Root => _root;

    public IDatabaseDirectory Databases => Services.Databases;

    public IAdminView Admin { get; }

    public IJobs Jobs { get; }

    /// <summary>Starts the tree; completes when every database is open. Throws with the reason when one cannot be opened.</summary>
    public static async Task<RunningNode> StartAsync(ActorSystem system, NodeServices services, NodeChildren children, CancellationToken cancellation)
    {
        services = services with { AsksPeers = children.Peers is not null, Placement = children.Placement };
        var root = system.ActorOf(NodeActor.Props(services, children), NodePaths.Node);
        var answer = await root.Ask<NodeProtocol.IEvent>(NodeProtocol.AwaitReady.Instance, services.Settings.Life.StartTimeout, cancellation).ConfigureAwait(false);
        if (answer is NodeProtocol.Failed failed) throw new NodeStartException(failed.Reason);
        return new RunningNode(services, root, system);
    }

    /// <summary>Starts a further child of the root, which stops with the node's features.</summary>
    internal Task<IActorRef> AdoptAsync(Props props, string name) => _root.Ask<IActorRef>(new NodeProtocol.Adopt(props, name), Services.Settings.Life.StartTimeout);

    /// <summary>Whether the root of the tree takes a message, which it cannot when the threads of the actors hang.</summary>
    public async Task<bool> AnswersWithinAsync(TimeSpan deadline)
    {
        var answer = _root.Ask<ActorIdentity>(new Identify(null), deadline);
        await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return answer is { IsCompletedSuccessfully: true, Result.Subject: not null };
    }

    /// <summary>
    /// Stops the tree in order, without losing an accepted write; completes when the stores are closed. False when that took longer than the deadline.
    /// </summary>
    public async Task<bool> DrainAsync(TimeSpan deadline)
    {
        try
        {
            await _root.Ask<NodeProtocol.Drained>(NodeProtocol.Drain.Instance, deadline).ConfigureAwait(false);
            return true;
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }
}
