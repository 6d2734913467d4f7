using Harper.Actors.Operations.Status;
using Harper.Host.Configuration;

namespace Harper.Host.Composition;

/// <summary>How the parts of this node are doing: its listeners, its connections to peers, its databases.</summary>
internal static class PartsOfNode
{
    public static NodeParts Of(HarperConfig config, NodeComposition node)
    {
        var parts = new NodeParts();
        parts.Add(() => Listeners(config));
        parts.Add(() => [Replication(node), Storage(node)]);
        node.Monitoring.Watch(node, parts);
        return parts;
    }

    /// <summary>Listeners that cannot open stop the start, so those that are configured are there.</summary>
    private static IEnumerable<PartStatus> Listeners(HarperConfig config)
    {
        if (config.Http.Port is not null || config.Http.SecurePort is not null) yield return new PartStatus("http");
        yield return new PartStatus("operationsApi");
        yield return new PartStatus("authentication");
    }

    private static PartStatus Replication(NodeComposition node)
    {
        var away = node.Cluster.Board.All.Where(peer => !peer.IsReachable).Select(peer => peer.Peer.Value).ToList();
        return away.Count == 0 ? new PartStatus("replication") : new PartStatus("replication", PartStatus.Warning, $"Not connected to {string.Join(", ", away)}");
    }

    private static PartStatus Storage(NodeComposition node)
    {
        var refusals = node.Running.Databases.All.Where(database => database.RefusesWrites is not null).Select(database => $"{database.Name} takes no writes: {database.RefusesWrites}").ToList();
        return refusals.Count == 0 ? new PartStatus("storage") : new PartStatus("storage", PartStatus.Error, string.Join("; ", refusals));
    }
}
