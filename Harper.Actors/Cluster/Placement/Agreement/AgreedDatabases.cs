using System.Collections.Concurrent;
using Akka.Actor;
using Harper.Actors.Consensus;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Node;
using Harper.Core.Identity;

namespace Harper.Actors.Agreement;

/// <summary>The way to the actors of the agreed databases, which start with the first of them. Any thread may use it.</summary>
/// <param name="adopt">Starts an actor below the node.</param>
internal sealed class AgreedDatabases(IConsensus consensus, IDatabaseDirectory databases, MembershipView view, Func<Props, string, Task> adopt)
{
    private volatile IActorRef? _parent;
    private int _isStarted;

    public IConsensus Consensus => consensus;

    public IDatabaseDirectory Databases => databases;

    public MembershipView View => view;

    /// <summary>Set while the node is put together.</summary>
    public AgreementParts Parts { get; set; } = null!;

    /// <summary>Set while the node is put together.</summary>
    public ReadLeases? Leases { get; set; }

    /// <summary>Set while the node is put together.</summary>
    public LocalSequences? Sequences { get; set; }

    /// <summary>That of the log which is open now; null: this node has none.</summary>
    public TablesMachine? Machine { get; set; }

    /// <summary>The databases that need an actor. They lie here and not in a mailbox, so that they outlast the start of the parent.</summary>
    public ConcurrentDictionary<DatabaseName, bool> Due { get; } = new();

    public void Started(IActorRef parent) => Interlocked.Exchange(ref _parent, parent);

    /// <summary>Has the actor of a database look for work.</summary>
    public void Wake(DatabaseName name)
    {
        Due.TryAdd(name, true);
        if (Interlocked.Exchange(ref _isStarted, 1) == 0) _ = adopt(AgreementActor.Props(this), NodePaths.Agreement);
        _parent?.Tell(new AgreementActor.Wake(name), ActorRefs.NoSender);
    }
}
