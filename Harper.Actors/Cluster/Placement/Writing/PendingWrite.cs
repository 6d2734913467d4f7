using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Operations.Writes;

namespace Harper.Actors.Writing;

/// <summary>A client's transaction, or a part of one, on its way through the <see cref="WritePipeline"/>.</summary>
internal sealed record PendingWrite(IDatabaseHandle Database, WriteList Writes, string? User, ConfirmationWish Wish, CancellationToken Cancellation)
{
    /// <summary>Enough for a chain of attached nodes. It ends a circle of nodes that take each other for the hub.</summary>
    public const byte MostHops = 8;

    /// <summary>The peer that has passed the write on; null: a client of this node has sent it.</summary>
    public NodeName? Sender { get; init; }

    /// <inheritdoc cref="PassedWrite.Hops"/>
    public byte Hops { get; init; } = MostHops;

    /// <summary>An earlier plan has turned out wrong, so what this node has of the records may be outdated.</summary>
    public bool HasMoved { get; init; }
}
