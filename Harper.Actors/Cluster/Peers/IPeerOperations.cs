using Harper.Core.Identity;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Peers;

/// <summary>Runs the operations that peers send over their connections. They may come on any socket, at any moment.</summary>
public interface IPeerOperations
{
    /// <summary>
    /// Runs an operation and returns its answer. When the operation is refused or unknown, the answer holds an error: the peer is never left without an answer,
    /// and no exception is thrown.
    /// </summary>
    /// <param name="peer">The peer that asks, as its connection was identified.</param>
    Task<ControlFrame.OperationResponse> RunAsync(NodeName peer, ControlFrame.OperationRequest request, CancellationToken cancellation);
}
