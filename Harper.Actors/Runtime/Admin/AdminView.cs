using System.Runtime.CompilerServices;
using Akka.Actor;
using Harper.Actors.ControlPlane;
using Harper.Actors.Node;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Admin;

/// <summary>The view into the actors that the host's endpoints use: sends questions to AdminActor, each with a deadline.</summary>
internal sealed class AdminView(ActorSelection admin, AdminSettings settings, IRemoteView? others) : IAdminView
{
    /// <summary>Time for the question itself to travel, beyond the deadline of the actors that are asked.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(1);

    /// <summary>Long enough for a busy node, whose events are wanted most.</summary>
    private static readonly TimeSpan ListenDeadline = TimeSpan.FromSeconds(10);

    public async Task<ActorTree> TreeAsync(TimeSpan deadline, CancellationToken cancellation) =>
        await FindAsync(NodePaths.Node, deadline, cancellation).ConfigureAwait(false)
        ?? throw new OperationError(503, "The node did not answer in time.");

    public async Task<ActorTree?> FindAsync(string path, TimeSpan deadline, CancellationToken cancellation)
    {
        (path, var depth) = TreeDepth.Split(path);
        // Callers may send names plain, or escaped as the tree shows them.
        var elements = path.Trim('/').Split('/').Select(element => NodePaths.Escape(NodePaths.Unescape(element))).ToList();
        if (elements.Any(element => element is "" or "." or "..")) return null;
        var seen = await AskAsync<AdminProtocol.TreeSeen>(new AdminProtocol.See(string.Join('/', elements), deadline, depth), deadline + Margin, cancellation).ConfigureAwait(false);
        return seen.Tree;
    }

    public Task<ActorTree?> FindOnAsync(NodeName node, string path, TimeSpan deadline, CancellationToken cancellation) =>
        others?.FindAsync(node, path, deadline, cancellation)
        ?? throw new OperationError(503, "This node has no control plane: it has no replication port, or harper.control.enabled is off.");

    public async IAsyncEnumerable<AdminEvent> EventsAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var reader = new EventReader(settings.EventBuffer);
        try
        {
            var listening = await AskAsync<AdminProtocol.Listening>(new AdminProtocol.Listen(reader), ListenDeadline, cancellation).ConfigureAwait(false);
            if (!listening.Accepted) throw new OperationError(503, $"{settings.MaxReaders} readers of events are connected already.");
            await foreach (var happened in reader.ReadAsync(cancellation).ConfigureAwait(false)) yield return happened;
        }
        finally
        {
            admin.Tell(new AdminProtocol.Unlisten(reader));
        }
    }

    private async Task<T> AskAsync<T>(object question, TimeSpan deadline, CancellationToken cancellation)
    {
        try
        {
            return await admin.Ask<T>(question, deadline, cancellation).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            throw new OperationError(503, "The view into the actors did not answer in time; it may be restarting.");
        }
    }
}
