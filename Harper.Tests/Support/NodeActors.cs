using Akka.Actor;

namespace Harper.Tests.Support;

/// <summary>Finds actors of a node by the view that operators have. Paths begin with <c>node/</c>.</summary>
internal static class NodeActors
{
    public static async Task<string[]> ChildrenAsync(this ClusterNode node, string path) =>
        [.. (await node.Running.Admin.FindAsync(path, Wait.Deadline, default))?.Children.Select(child => child.Path) ?? []];

    /// <summary>Waits for a child whose name begins so, and returns its path.</summary>
    public static async Task<string> ChildAsync(this ClusterNode node, string parent, string name, string? except = null)
    {
        string? found = null;
        await Wait.UntilAsync(
            async () => (found = Array.Find(await node.ChildrenAsync(parent), IsWanted)) is not null, $"{name} stands below {parent}");
        return found!;

        bool IsWanted(string path) => path != except && path.StartsWith($"{parent}/{name}", StringComparison.Ordinal);
    }

    public static void Kill(this ClusterNode node, string path) =>
        new ActorSelection(node.Running.Root, path["node/".Length..]).Tell(Akka.Actor.Kill.Instance);
}
