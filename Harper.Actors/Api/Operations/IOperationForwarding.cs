using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Operations;

/// <summary>Sends an operation to every other node, over the sockets between nodes, and gathers the answers (<c>replicated: true</c>).</summary>
public interface IOperationForwarding
{
    /// <summary>The name of this node, for rows that stand beside those of others.</summary>
    internal string Self => "";

    /// <summary>The names of the nodes to which an operation would be sent.</summary>
    internal IReadOnlyList<string> Others => [];

    /// <summary>
    /// Returns one result per known peer. If a peer fails or cannot be reached in time, its result holds the error; the method does not throw.
    /// </summary>
    Task<IReadOnlyList<ForwardedResult>> ForwardAsync(OperationFields fields, string? user, CancellationToken cancellation);
}

/// <param name="Answer">The peer's answer as an object, request id included; or <c>{"status":"failed","reason":...}</c>.</param>
public sealed record ForwardedResult(NodeName Node, JsonElement Answer);
