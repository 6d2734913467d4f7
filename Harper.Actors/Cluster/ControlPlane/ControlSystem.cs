using System.Collections.Immutable;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster;
using Akka.Configuration;
using Harper.Actors.Admin;
using Harper.Actors.Dispatch;
using Harper.Core.Identity;
using AkkaCluster = Akka.Cluster.Cluster;

namespace Harper.Actors.ControlPlane;

/// <summary>
/// One life of the control plane: an actor system with Akka.Cluster over our own sockets. It is separate from the node's actor system, so that no other node
/// can reach an actor that handles data, and so that it costs nothing while there is no other node. It is thrown away and made anew rather than repaired, since
/// clusters that formed apart never merge.
/// </summary>
internal sealed class ControlSystem
{
    private static readonly TimeSpan LeaveDeadline = TimeSpan.FromSeconds(3);

    /// <summary>No longer than the interval of heartbeats in harper.hocon, or members would take each other for unreachable.</summary>
    private static readonly TimeSpan RestingInterval = TimeSpan.FromSeconds(15);

    private readonly ActorSystem _system;
    private readonly AkkaCluster _cluster;
    private readonly Func<Address, NodeName?> _nameOf;

    private ControlSystem(ActorSystem system, Func<Address, NodeName?> nameOf)
    {
        _system = system;
        _nameOf = nameOf;
        _cluster = AkkaCluster.Get(system);
    }

    /// <summary>The members that are up or weakly up, reachable or not. Empty before this node joined.</summary>
    public ImmutableArray<NodeName> Members => IsMember
        ? [.. _cluster.State.Members.Where(Counts).Select(member => _nameOf(member.Address)).OfType<NodeName>()]
        : [];

    /// <summary>The members in Akka.Cluster's order of age, by which its singletons are placed too. All members see the same order.</summary>
    public ImmutableArray<NodeName> OldestFirst =>
        [.. _cluster.State.Members.Where(Counts).Order(Member.AgeOrdering).Select(member => _nameOf(member.Address)).OfType<NodeName>()];

    /// <summary>Another object whenever a member has come, gone or changed its status.</summary>
    public object Roll => _cluster.State.Members;

    /// <summary>No member is on its way in or out.</summary>
    public bool IsSettled => IsMember && _cluster.State.Members.All(Counts);

    public bool IsMember => Counts(_cluster.SelfMember);

    public static ControlSystem Start(ControlSettings settings, ControlTransportSetup setup, IAdminView view, Func<Address, NodeName?> nameOf)
    {
        var address = ConfigurationFactory.ParseString($$"""
            akka.remote.harper.hostname = "{{setup.Self.Host}}"
            akka.remote.harper.port = {{setup.Self.Port}}
            """);
        var system = ActorSystem.Create(
            ControlAddress.SystemName, ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(address.WithFallback(settings.System)), setup));
        system.ActorOf(InspectionActor.Props(view), "inspection");
        return new ControlSystem(system, nameOf);
    }

    public void Join(IEnumerable<ControlAddress> seeds) => _cluster.JoinSeedNodes(seeds.Select(seed => seed.Akka));

    /// <summary>Akka.Cluster gossips and looks each second, whether there is news or not. At rest it does so rarely, and still answers at once.</summary>
    public void Rest(bool rests) => (_system.Scheduler as SleepingScheduler)?.Stretch(rests ? RestingInterval : TimeSpan.Zero);

    public void Down(ControlAddress member) => _cluster.Down(member.Akka);

    public ActorSelection Inspection(ControlAddress node) => _system.ActorSelection(new RootActorPath(node.Akka) / "user" / "inspection");

    /// <summary>Leaves the cluster if asked to and possible, then ends the actor system. Never throws.</summary>
    /// <param name="leave">False when the node itself stops: the other members notice that soon enough.</param>
    public async Task StopAsync(bool leave)
    {
        Rest(false);
        if (leave && IsMember) await _cluster.LeaveAsync().WaitAsync(LeaveDeadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _system.Terminate().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static bool Counts(Member member) => member.Status is MemberStatus.Up or MemberStatus.WeaklyUp;
}
