using Harper.Actors.Admin;
using Harper.Core.Identity;

namespace Harper.Actors.ControlPlane;

/// <summary>Shows what the actors of another node of this system are doing.</summary>
public interface IRemoteView
{
    /// <summary>Like <see cref="IAdminView.FindAsync"/>, but for another node; null when that node has no such actor.</summary>
    /// <exception cref="Harper.Core.Operations.OperationError">The node cannot be asked; the message says why.</exception>
    Task<ActorTree?> FindAsync(NodeName node, string path, TimeSpan deadline, CancellationToken cancellation);
}
