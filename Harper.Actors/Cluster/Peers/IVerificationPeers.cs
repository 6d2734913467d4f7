using System.Text.Json;
using Harper.Core.Identity;

namespace Harper.Actors.Operations.Verification;

/// <summary>The peers that a node can compare its tables with.</summary>
public interface IVerificationPeers
{
    /// <summary>The peers of this system that can be dialled, and with which the table replicates in both directions.</summary>
    /// <param name="inStep">Only connected peers, with which no changes are on their way in either direction.</param>
    IReadOnlyList<NodeName> Of(DatabaseName database, TableName table, bool inStep);

    /// <summary>The originals with which the table replicates in both directions. They have no digests.</summary>
    IReadOnlyList<NodeName> Originals(DatabaseName database, TableName table);

    /// <summary>Whether the peer is connected, and no changes are on their way in either direction.</summary>
    internal bool IsIdle(NodeName peer, DatabaseName database) => false;

    /// <summary>Whether all tables and rows of the database replicate in both directions, so that the peer must have the same declarations.</summary>
    internal bool SharesAll(NodeName peer, DatabaseName database) => false;

    /// <summary>Runs an operation on one peer.</summary>
    /// <exception cref="Harper.Core.Operations.OperationError">The peer cannot be reached or refuses.</exception>
    Task<JsonElement> CallAsync(NodeName peer, ReadOnlyMemory<byte> operation, CancellationToken cancellation);
}
