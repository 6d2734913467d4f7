using Akka.Actor;

namespace Harper.Actors.Node;

/// <summary>
/// How the node makes the actors of the features that are optional, in the order in which it starts them. Null: the node runs without that feature, as in specs
/// of a single part.
/// </summary>
public sealed record NodeChildren
{
    public static readonly NodeChildren None = new();

    public Func<NodeServices, Props>? Certificates { get; init; }

    public Func<NodeServices, Props>? Membership { get; init; }

    /// <summary>Second argument: the membership actor, which decides whom to dial.</summary>
    public Func<NodeServices, IActorRef, Props>? Peers { get; init; }

    internal Func<NodeServices, Props>? Life { get; init; }

    public Func<NodeServices, Props>? Control { get; init; }

    public Func<NodeServices, Props>? Analytics { get; init; }

    public Func<NodeServices, Props>? Backups { get; init; }

    /// <inheritdoc cref="NodeServices.Placement"/>
    internal Func<Core.Identity.DatabaseName, Core.Schema.TableDefinition, Props?>? Placement { get; init; }
}
